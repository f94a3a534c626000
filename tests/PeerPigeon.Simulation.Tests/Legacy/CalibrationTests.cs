using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation.Tests;

/// <summary>Compares the simulated legacy peer and hub with a recording of two unmodified 1.1.3 tabs at their own server.</summary>
public sealed class CalibrationTests
{
    private static readonly PeerId A = PeerId.Parse("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa1");
    private static readonly PeerId B = PeerId.Parse("bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb2");

    [Fact]
    public void Simulated_legacy_peers_exchange_the_same_messages_as_the_recorded_ones()
    {
        List<string> played = Play();

        foreach (string tab in (string[])["A", "B"])
        {
            // Each direction keeps its order; their interleaving depends on timing.
            Assert.Equal(Recorded(tab, "send"), played.Where(line => line.StartsWith($"{tab} send", StringComparison.Ordinal)));
            Assert.Equal(
                Recorded(tab, "recv").Order(StringComparer.Ordinal),
                played.Where(line => line.StartsWith($"{tab} recv", StringComparison.Ordinal)).Order(StringComparer.Ordinal));
        }
    }

    [Fact]
    public void Legacy_peers_link_only_through_the_offer_of_the_greater_id()
    {
        using var trace = new SimulationTrace();
        using var world = new SimulatedWorld(1, trace);
        (LegacyPeer a, LegacyPeer b) = Join(world);
        world.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(B, Assert.Single(a.Links).Remote);
        Assert.Equal(A, Assert.Single(b.Links).Remote);
    }

    private static List<string> Play()
    {
        using var trace = new SimulationTrace();
        using var world = new SimulatedWorld(1, trace);
        var tape = new SignalRecorder();
        world.Observers.Add(tape);
        (LegacyPeer a, _) = Join(world);
        world.Advance(TimeSpan.FromSeconds(18));
        a.Leave();
        world.Advance(TimeSpan.FromSeconds(1));
        return tape.Lines;
    }

    private static (LegacyPeer A, LegacyPeer B) Join(SimulatedWorld world)
    {
        SimulatedHub hub = world.AddLegacyHub("foreign");
        NetworkName network = NetworkName.Parse("capture");
        return (world.AddLegacyPeer(network, TimeSpan.Zero, hub, A), world.AddLegacyPeer(network, TimeSpan.FromMilliseconds(538), hub, B));
    }

    private static IEnumerable<string> Recorded(string tab, string direction) =>
        from text in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Legacy/Data/two-tabs.jsonl"))
        let line = JObject.Parse(text)
        where (string?)line["tab"] == tab && (string?)line["dir"] == direction
        select Describe(
            tab, direction, (string)line["type"]!, (string?)line["fromPeerId"], (string?)line["targetPeerId"], (string?)line["networkName"]);

    private static string Describe(string tab, string direction, string type, string? from, string? target, string? network) =>
        // The recording truncates session descriptions, and everything after them.
        type is "offer" or "answer"
            ? $"{tab} {direction} {type}"
            : $"{tab} {direction} {type} from {from ?? "-"} to {target ?? "-"} in {network ?? "-"}";

    private sealed class SignalRecorder : WorldObserver
    {
        public List<string> Lines { get; } = [];

        public override void HubMessage(in ObservedSignal observed)
        {
            JObject message = JObject.Parse(System.Text.Encoding.UTF8.GetString(observed.Payload.Span));
            Lines.Add(Describe(
                observed.Peer.Id == A ? "A" : "B", observed.IsUpward ? "send" : "recv", (string)message["type"]!, (string?)message["fromPeerId"],
                (string?)message["targetPeerId"],
                (string?)message["networkName"]));
        }
    }
}
