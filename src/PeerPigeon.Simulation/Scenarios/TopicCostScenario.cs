using System.Text;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Scenario that compares the bytes on all links for a topic message with five subscribers and for a broadcast of the same text.</summary>
internal static class TopicCostScenario
{
    private const int Subscribers = 5, PayloadBytes = 256, Messages = 60, WarmUpMessages = 15;
    private const string Topic = "telemetry.edge-1";
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(10), Drain = TimeSpan.FromSeconds(3);

    // Messages per second. At the lower rate each message has its own acknowledgement, which is the worst case for a topic.
    private static readonly int[] Rates = [1, 5];

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        ByteMeter meter = scenario.Watch(new ByteMeter());
        SimulatedPeer[] members = scenario.AddPeers(Math.Max(Subscribers + 1, arguments.Nodes), "team", JoinWithin);
        IPeerPigeonMesh publisher = members[^1].Mesh;
        var received = 0;
        foreach (SimulatedPeer member in members[..Subscribers])
            scenario.World.After(TimeSpan.Zero, () => _ = CountAsync(member.Mesh));
        scenario.Advance(JoinWithin + (2 * ScenarioContext.RecoveryTime));

        string text = new('x', PayloadBytes);
        List<(string Name, double Value)> measures = [];
        foreach (int rate in Rates)
        {
            double broadcast = Measure(() => publisher.SendMessageAsync(text), rate);
            double topic = Measure(() => publisher.PublishAsync(Topic, text), rate);
            double idle = Measure(() => Task.CompletedTask, rate);
            measures.AddRange(
                ($"topicBytesAt{rate}Hz", topic - idle), ($"broadcastBytesAt{rate}Hz", broadcast - idle),
                ($"ratioAt{rate}Hz", (topic - idle) / (broadcast - idle)));
        }

        int expected = Rates.Length * Subscribers * (WarmUpMessages + Messages);
        scenario.Expect("Totals", received == expected, $"the subscribers received {received} of {expected} messages");
        return scenario.Result([.. measures]);

        async Task CountAsync(IPeerPigeonMesh mesh)
        {
            await foreach (TopicMessage<string> _ in mesh.SubscribeAsync<string>(Topic))
                received++;
        }

        // The warm-up opens the sessions, and lets the broadcast tree settle.
        double Measure(Func<Task> send, int rate)
        {
            Send(send, rate, WarmUpMessages);
            long before = meter.Bytes;
            Send(send, rate, Messages);
            return (double)(meter.Bytes - before) / Messages;
        }

        void Send(Func<Task> send, int rate, int count)
        {
            for (var i = 0; i < count; i++)
            {
                scenario.World.Begin(send);
                scenario.Advance(TimeSpan.FromSeconds(1) / rate);
            }

            scenario.Advance(Drain);
        }
    }

    // Membership announcements are left out, because their variation from one minute to the next would hide the cost of the topic.
    private sealed class ByteMeter : WorldObserver
    {
        private static readonly byte[] Announcement = Encoding.UTF8.GetBytes($"\"subtype\":\"{Subtypes.Member}\"");

        public long Bytes { get; private set; }

        public override void LinkSent(in ObservedFrame observed)
        {
            if (observed.Payload.Span.IndexOf(Announcement) < 0)
                Bytes += observed.Payload.Length;
        }
    }
}
