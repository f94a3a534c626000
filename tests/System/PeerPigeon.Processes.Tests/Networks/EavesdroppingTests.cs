using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.Processes.Tests;

/// <summary>Records every byte of a link between two peers of an open network, and searches it for their messages.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class EavesdroppingTests : IDisposable
{
    private const string Marker = "confidential-";

    // Much longer than any handshake, so the size of a recording shows that the messages passed through it.
    private static readonly string Message = string.Concat(Enumerable.Repeat(Marker, 8_000));

    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("pigeon-eavesdropping-");

    public void Dispose() => _files.Delete(recursive: true);

    [Fact]
    public async Task Hub_cannot_read_a_link_that_it_relays()
    {
        string config = Path.Combine(_files.FullName, "relay.conf");
        await File.WriteAllTextAsync(config, """peerpigeon.webrtc { relay = always, bind = "127.0.0.1" }""");
        await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0");
        await using RecordingRelay tap = new(new Uri((string)hub.Events[0]["listen"]![0]!).Port);
        string[] join = ["join", $"ws://127.0.0.1:{tap.Port}", "--network", "open-team", "--no-fallback", "--link", "webrtc", "--config", config];
        await using PigeonProcess one = await PigeonProcess.ReadyAsync(join);
        await using PigeonProcess two = await PigeonProcess.ReadyAsync(join);

        await ExchangeAsync(one, two);

        Assert.Contains("open-team", tap.Seen, StringComparison.Ordinal);
        AssertRecorded(tap.Seen, isReadable: false);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Direct_link_is_readable_in_transit_only_if_a_peer_has_no_key(bool hasKey)
    {
        await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0");
        var url = (string)hub.Events[0]["listen"]![0]!;
        int firstPort = FreePort();
        await using RecordingRelay firstTap = new(firstPort);
        await using PigeonProcess one = await JoinAsync(url, firstPort, firstTap);
        int secondPort = FreePort();
        await using RecordingRelay secondTap = new(secondPort);
        await using PigeonProcess two = await JoinAsync(url, secondPort, secondTap, hasKey ? [] : ["--peer-id", new string('7', 40)]);

        await ExchangeAsync(one, two);

        AssertRecorded(firstTap.Seen + secondTap.Seen, isReadable: !hasKey);
    }

    private static Task<PigeonProcess> JoinAsync(string hub, int port, RecordingRelay tap, params string[] more) => PigeonProcess.ReadyAsync(
    [
        "join", hub, "--network", "open-team", "--no-fallback", "--link", "direct",
        "--direct-listen", $"127.0.0.1:{port}", "--direct-advertise", $"ws://127.0.0.1:{tap.Port}", .. more,
    ]);

    // Both directions, because a WebSocket client masks what it sends, which would hide even plain text from the search.
    private static async Task ExchangeAsync(PigeonProcess one, PigeonProcess two)
    {
        foreach ((PigeonProcess sender, PigeonProcess receiver) in ((PigeonProcess, PigeonProcess)[])[(one, two), (two, one)])
        {
            await sender.LinkedAsync(1);
            await sender.CommandAsync("send", ("content", Message));
            await receiver.EventAsync("message", line => (string?)line["content"] == Message);
        }
    }

    private static void AssertRecorded(string recording, bool isReadable)
    {
        Assert.InRange(recording.Length, 2 * Message.Length, int.MaxValue);
        Assert.Equal(isReadable, recording.Contains(Marker, StringComparison.Ordinal));
    }

    private static int FreePort()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
