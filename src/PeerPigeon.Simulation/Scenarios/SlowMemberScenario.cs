using System.Collections.Immutable;
using PeerPigeon.Hocon;

namespace PeerPigeon.Simulation;

/// <summary>Scenario in which two members broadcast faster than the bandwidth or the read rate of some other members allows.</summary>
internal static class SlowMemberScenario
{
    private const int Padding = 1_000;
    private const int PerSecond = 100;
    private const int SlowRate = 50_000;      // about a third of what is sent

    // Lets a short burst outlast the history, as a long one does with the defaults.
    private const string ShortHistory = "gossip.history-frames = 256";

    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Burst = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan UsualDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Drain = TimeSpan.FromSeconds(120);

    private static readonly ImmutableArray<Plan> All =
    [
        new("line", member => member.World.Links.LimitBandwidth(member.Id, SlowRate, SlowRate)),
        new("reader", member => member.LimitReading(SlowRate)),
        new("overflow", member => member.World.Links.LimitBandwidth(member.Id, SlowRate, SlowRate))
        {
            Settings = $"link {{ backlog-bytes = 64 KiB, pace-publishers = off }}, {ShortHistory}",
            MayLose = true,
        },
        new("stopped", member => member.LimitReading(bytesPerSecond: 0)) { Settings = ShortHistory, MayLose = true },
    ];

    public static ImmutableArray<string> Plans { get; } = [.. All.Select(plan => plan.Name)];

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace) =>
        ScenarioResults.Combine([.. All.Where(plan => (arguments.Plan ?? plan.Name) == plan.Name).Select(plan => RunPlan(plan, arguments, trace))]);

    private static ScenarioResult RunPlan(Plan plan, ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace, HoconConfig.Parse($"peerpigeon {{ {plan.Settings} }}"));
        DeliveredOrReported accounts = scenario.Watch(new DeliveredOrReported(scenario.World, scenario.Findings));
        FastMembersNotDelayed delays = scenario.Watch(new FastMembersNotDelayed(scenario.World, scenario.Findings, scenario.Ledger));
        SimulatedPeer[] members = scenario.AddPeers(Math.Max(3, arguments.Nodes), "gaming", JoinWithin, strict: true);
        scenario.Advance(JoinWithin + ScenarioContext.RecoveryTime);

        scenario.Random.Shuffle(members);
        int slowCount = Math.Max(1, members.Length / 6);
        SimulatedPeer[] slow = members[..slowCount], fast = members[slowCount..];
        // A member can count what it misses of an origin once it has received one of its broadcasts.
        List<TrackedBroadcast> sent = [scenario.Ledger.Broadcast(fast[0]), scenario.Ledger.Broadcast(fast[1])];
        scenario.Advance(TimeSpan.FromSeconds(1));
        Array.ForEach(slow, plan.SlowDown);
        for (var i = 0; i < PerSecond * Burst.TotalSeconds; i++)
        {
            sent.Add(scenario.Ledger.Broadcast(fast[i % 2], padding: Padding));
            delays.Watch(sent[^1], fast);
            scenario.Advance(TimeSpan.FromSeconds(1.0 / PerSecond));
        }

        long behind = slow.Sum(member => sent.Count(message => !message.Reached.Contains(member.Id)));
        scenario.Expect("Totals", behind >= slowCount * sent.Count / 4, $"the slow members were only {behind} broadcasts behind");
        scenario.Advance(Drain);
        foreach (SimulatedPeer member in slow)
        {
            member.LimitReading(bytesPerSecond: null);
            scenario.World.Links.LimitBandwidth(member.Id, upBytesPerSecond: null, downBytesPerSecond: null);
        }

        scenario.Advance(ScenarioContext.RecoveryTime);
        scenario.CheckRecovery();
        long lost = accounts.Check(sent, members);
        scenario.Expect(nameof(DeliveredOrReported), plan.MayLose || lost == 0, $"{lost} deliveries are missing although the backlog had room");
        TimeSpan[] sorted = [.. delays.Delays.DefaultIfEmpty().Order()];
        TimeSpan median = sorted[sorted.Length / 2];
        scenario.Expect(nameof(FastMembersNotDelayed), median <= UsualDelay, $"fast members waited {(int)median.TotalMilliseconds} ms at the median");
        return scenario.Result(
            ($"{plan.Name}.behind", behind),
            ($"{plan.Name}.lost", lost),
            ($"{plan.Name}.reported", accounts.Reported),
            ($"{plan.Name}.fastMedianMs", median.TotalMilliseconds),
            ($"{plan.Name}.fastMaxMs", sorted[^1].TotalMilliseconds));
    }

    private sealed record Plan(string Name, Action<SimulatedPeer> SlowDown)
    {
        public string Settings { get; init; } = "";

        /// <summary>Whether slow members may miss broadcasts, provided that they are notified.</summary>
        public bool MayLose { get; init; }
    }
}
