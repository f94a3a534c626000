using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Transport;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class PrivateNetworkTests : IDisposable
{
    private static readonly string[] Secrets = ["family", "psst to all", "psst to one", "psst diary", "psst value"];

    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-private").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("direct")]
    [InlineData("webrtc")]
    public async Task Members_exchange_data_that_outsiders_the_hub_and_the_disk_cannot_read(string link)
    {
        string key = Path.Combine(_directory, "family.key");
        await File.WriteAllTextAsync(key, NetworkKey.Create().ToText());
        await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0");
        Uri open = new((string)hub.Events[0]["listen"]![0]!);
        await using RecordingRelay relay = new(open.Port);
        string hidden = $"http://127.0.0.1:{relay.Port}";
        await using PigeonProcess one = await Join(hidden, link, "one", "family", "--network-key-file", key);
        await using PigeonProcess two = await Join(hidden, link, "two", "family", "--network-key-file", key);
        await one.LinkedAsync(1);
        string seen = relay.Seen;
        string wireName = seen[seen.IndexOf("pk1-", StringComparison.Ordinal)..][..36];
        await using PigeonProcess outsider = await Join(open.OriginalString, link, "three", "family");
        await using PigeonProcess spy = await Join(open.OriginalString, link, "four", wireName);

        Assert.True((bool)(await one.CommandAsync("send", ("content", Secrets[1])))["ok"]!);
        Assert.True((bool)(await one.CommandAsync("dm", ("to", two.PeerId), ("content", Secrets[2])))["result"]!["acknowledged"]!);
        Assert.True((bool)(await one.CommandAsync("dhtPut", ("key", Secrets[3]), ("value", Secrets[4])))["ok"]!);
        JObject read = await two.CommandAsync("dhtGet", ("key", Secrets[3]));
        JObject unread = await spy.CommandAsync("dhtGet", ("key", Secrets[3]));

        JToken found = read["result"]!;
        Assert.Equal((Secrets[3], Secrets[4], "family"), ((string?)found["key"], (string?)found["value"], (string?)found["networkName"]));
        // Message events are not ordered with the replies to commands.
        await two.EventAsync("message", line => (string?)line["content"] == Secrets[1]);
        await two.EventAsync("message", line => (string?)line["content"] == Secrets[2]);
        IEnumerable<JObject> received = two.Events.Where(line => (string?)line["event"] == "message");
        Assert.Equal([Secrets[1], Secrets[2]], received.Select(line => (string?)line["content"]).Order());
        Assert.NotEqual(JTokenType.Object, unread["result"]?.Type);
        foreach (PigeonProcess outside in (PigeonProcess[])[outsider, spy])
            Assert.DoesNotContain(outside.Events, line => (string?)line["event"] is "message" or "peer-connected" or "member-joined");
        foreach (string secret in Secrets)
        {
            Assert.DoesNotContain(secret, relay.Seen, StringComparison.Ordinal);
            Assert.All(StateFiles("one").Concat(StateFiles("two")), file => Assert.False(Holds(file, secret), $"{file} holds '{secret}'"));
        }
    }

    private Task<PigeonProcess> Join(string hub, string link, string state, string network, params string[] more) => PigeonProcess.ReadyAsync(
        ["join", hub, "--network", network, "--link", link, "--no-fallback", "--state", Path.Combine(_directory, state), .. more]);

    // The lock file is empty, and cannot be read while the peer runs.
    private IEnumerable<string> StateFiles(string peer) =>
        Directory.GetFiles(Path.Combine(_directory, peer)).Where(file => Path.GetFileName(file) != "lock");

    // The peer has the file open.
    private static bool Holds(string path, string text)
    {
        using FileStream file = new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using MemoryStream bytes = new();
        file.CopyTo(bytes);
        return bytes.ToArray().AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0;
    }
}
