using Newtonsoft.Json.Linq;

namespace PeerPigeon.Interop.Tests;

/// <summary>The peers and steps of a fallback and a return, with the time of each step in Unix milliseconds.</summary>
internal sealed class FallbackRun : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("pigeon-fallback-").FullName;
    private readonly List<PigeonProcess> _processes = [];
    private string _hub = "";

    private FallbackRun()
    {
    }

    /// <summary>The peer that falls back and returns.</summary>
    public PigeonProcess A { get; private set; } = null!;

    public PigeonProcess KilledB { get; private set; } = null!;

    /// <summary>The peer that restarts with the same key.</summary>
    public PigeonProcess B { get; private set; } = null!;

    public PigeonProcess C { get; private set; } = null!;

    public PigeonProcess D { get; private set; } = null!;

    public long KilledAt { get; private set; }

    public long InGlobalAt { get; private set; }

    public long BackAt { get; private set; }

    public long HomeAgainAt { get; private set; }

    /// <summary>Every line that A sent.</summary>
    public List<PeriodicSender.SentLine> SentLines { get; private set; } = [];

    /// <summary>Starts two pairs of linked peers.</summary>
    /// <param name="hub">The hub's URL, or null to start a native hub.</param>
    /// <param name="link">The kind of their links.</param>
    /// <param name="carryOver">Whether queued messages are carried over to the other network.</param>
    public static async Task<FallbackRun> BeginAsync(Uri? hub, string link, bool carryOver)
    {
        FallbackRun scenario = new();
        // Not "--link webrtc": that switches to a direct link after a failed handshake, and a move between networks can interrupt one.
        await File.WriteAllTextAsync(
            scenario.Config,
            $"peerpigeon.links = [{link}]\n"
            + $"peerpigeon.fallback {{ delay = 2s, return-dwell = 1s, flap-window = 0, carry-over = {(carryOver ? "on" : "off")} }}");
        try
        {
            if (hub is null)
            {
                PigeonProcess native = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0");
                scenario._processes.Add(native);
                scenario._hub = (string)native.Events[0]["listen"]![0]!;
            }
            else
                scenario._hub = hub.AbsoluteUri;
            string[] homes = ["gaming", "gaming", "global", "global"];
            Task<PigeonProcess>[] joining = [.. homes.Zip("abcd", (home, name) => scenario.JoinAsync(home, $"{name}"))];
            scenario._processes.AddRange(await Task.WhenAll(joining));
            (scenario.A, scenario.KilledB, scenario.C, scenario.D) = (await joining[0], await joining[1], await joining[2], await joining[3]);
            // On a busy machine one of them may start so late that the other falls back, and comes home again.
            await Task.WhenAll(joining.Zip(homes, async (peer, home) => await LinkedAtHomeAsync(await peer, home)));
            return scenario;
        }
        catch
        {
            await scenario.DisposeAsync();
            throw;
        }
    }

    public async Task PlayAsync()
    {
        await using PeriodicSender sender = new(A);
        await KilledB.EventAsync("message", message => (string?)message["content"] == "line 0010");
        int events = A.Events.Count;
        KilledAt = PeriodicSender.Now;
        KilledB.ForceKill();
        InGlobalAt = await ArrivalAsync("global", events);
        foreach (PigeonProcess peer in (PigeonProcess[])[C, D])
        {
            await peer.EventAsync("message", message => (string?)message["from"] == A.PeerId);
            Assert.True((bool)(await peer.CommandAsync("send", ("content", "welcome")))["ok"]!);
            await A.EventAsync("message", message => ((string?)message["from"], (string?)message["networkName"]) == (peer.PeerId, "global"));
        }

        await ReceivesMoreAsync(C);
        events = A.Events.Count;
        B = await JoinAsync("gaming", "b");
        _processes.Add(B);
        BackAt = (long)B.Events.First(line => (string?)line["event"] == "ready")["timestamp"]!;
        HomeAgainAt = await ArrivalAsync("gaming", events);
        await ReceivesMoreAsync(B);
        SentLines = await sender.EndAsync();

        // All messages have arrived one hop after the last reply. No event shows that a message will not arrive, so this has to wait.
        string last = SentLines.Last(line => line.NetworkName == "gaming").Content;
        await B.EventAsync("message", message => (string?)message["content"] == last);
        string lastInGlobal = SentLines.Last(line => line.NetworkName == "global").Content;
        foreach (PigeonProcess peer in (PigeonProcess[])[C, D])
            await peer.EventAsync("message", message => (string?)message["content"] == lastInGlobal);
        await Task.Delay(TimeSpan.FromSeconds(1));
    }

    /// <summary>How often a peer received a line.</summary>
    public static int TimesReceived(PigeonProcess peer, PeriodicSender.SentLine line) =>
        peer.Events.Count(received => (string?)received["event"] == "message" && JToken.DeepEquals(received["content"], line.Content));

    public async ValueTask DisposeAsync()
    {
        foreach (PigeonProcess process in _processes)
            await process.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private string Config => Path.Combine(_folder, "node.conf");

    private Task<PigeonProcess> JoinAsync(string network, string name) =>
        PigeonProcess.ReadyAsync("join", _hub, "--network", network, "--config", Config, "--state", Path.Combine(_folder, name));

    private static Task LinkedAtHomeAsync(PigeonProcess peer, string home) => peer.UntilAsync(
        $"link in {home}",
        events => events.LastOrDefault(line => (string?)line["event"] == "status")?["status"] is { } status
            && ((string?)status["networkName"], (int)status["connectedCount"]! > 0) == (home, true),
        TestTimeouts.Mesh);

    // Waits until A has sent twenty more lines, which takes two seconds.
    private async Task ReceivesMoreAsync(PigeonProcess peer)
    {
        int before = Lines(peer.Events);
        await peer.UntilAsync("twenty lines more of A", events => Lines(events) >= before + 20, TestTimeouts.Mesh);

        int Lines(IEnumerable<JObject> events) => events.Count(line => ((string?)line["event"], (string?)line["from"]) == ("message", A.PeerId));
    }

    private async Task<long> ArrivalAsync(string network, int after)
    {
        JObject? arrived = null;
        await A.UntilAsync(
            $"arrival in {network}",
            events => (arrived = events.Skip(after).LastOrDefault(line => ((string?)line["event"], (string?)line["networkName"]) == ("network", network))) is not null,
            TestTimeouts.Mesh);
        return (long)arrived!["timestamp"]!;
    }
}
