using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario in which members of three networks edit documents with the same names under churn, crashes, partitions and fallbacks, while a malicious
/// member sends forged entries. In the end all replicas must agree and no write may be lost. A <see cref="DocumentHistory"/> runs afterwards.
/// </summary>
internal static class StorageScenario
{
    private static readonly TimeSpan Join = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Busy = TimeSpan.FromMinutes(6);
    private static readonly TimeSpan Agree = TimeSpan.FromMinutes(10);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace) =>
        ScenarioResults.Combine(RunCrowd(arguments, trace), DocumentHistory.Run(arguments, trace));

    private static ScenarioResult RunCrowd(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var story = new Story(arguments, trace) { Pace = 0 };
        var checks = new DocumentChecks(story);
        SimulatedPeer[] team = [.. Enumerable.Range(0, Math.Max(4, arguments.Nodes)).Select(_ => story.Peer("team", Join))];
        SimulatedPeer[] shop = [.. Enumerable.Range(0, 3).Select(_ => story.Peer("shop", Join))];
        SimulatedPeer[] residents = [.. Enumerable.Range(0, 2).Select(_ => story.Peer("global", Join))];
        var liar = new DocumentLiar(story, checks.Ledger, checks.Owners, story.Peer("team", Join));
        SimulatedPeer[] honest = [.. team, .. shop, .. residents];
        foreach (SimulatedPeer peer in story.World.Peers)
            peer.Disk.Latency = story.Between(0, story.Chance.Next(4) == 0 ? 1 : 0.02);
        story.Pass(Join + Story.Settle);

        DateTimeOffset end = story.World.Now + Busy;
        var editors = new DocumentEditors(story, checks, end);
        var faults = new DocumentFaults(story, team, shop);
        RecordScenario.Every(story, end, TimeSpan.FromSeconds(1), () => editors.Act(story.Pick(team)));
        RecordScenario.Every(story, end, TimeSpan.FromSeconds(5), () => editors.Act(story.Pick(shop)));
        RecordScenario.Every(story, end, TimeSpan.FromSeconds(10), () => editors.Act(story.Pick(residents)));
        RecordScenario.Every(story, end, TimeSpan.FromSeconds(5), () => liar.Offer(team));
        story.World.Later(Busy / 2, () => liar.ComeBackWithLies(team));
        faults.Schedule(end);
        story.Pass(Busy);
        faults.End();

        DateTimeOffset healed = story.World.Now;
        story.Pass(Story.Settle);
        foreach (SimulatedPeer[] members in (SimulatedPeer[][])[team, shop, residents])
            checks.Counts.Check(members[0].Home, checks.Replicas.Expect(story, members, Agree));
        double agreed = (story.World.Now - healed).TotalSeconds;
        checks.Writes.Check(honest);
        checks.Deletions.Check(honest);
        story.Calm();
        story.ExpectTravel(1);
        ReadOnlySpan<(string Name, double Value)> totals =
        [
            ("writes", checks.Ledger.Written.Count), ("deletions", checks.Ledger.Deleted.Count), ("reads", editors.Reads), ("grants", editors.Grants),
            ("additions", checks.Counts.Additions),
            ("refused", editors.Refused), ("lies", liar.Offered), .. faults.Totals,
        ];
        foreach ((string name, double value) in totals)
            story.Expect("Totals", value > 0, $"there were no {name} in the whole run");
        return story.Result([.. totals, ("documents", team[0].Disk.Entries.Count), ("secondsToAgree", agreed)]);
    }
}

/// <summary>Creates and registers all document checkers.</summary>
internal sealed class DocumentChecks
{
    public DocumentChecks(Story story)
    {
        SimulatedWorld world = story.World;
        Writes = new(world, story.Findings, Ledger);
        Deletions = new(world, story.Findings, Ledger);
        Owners = new(world, story.Findings);
        Readers = new(world, story.Findings);
        Counts = new(world, story.Findings);
        Replicas = new(world, story.Findings, Readers);
        world.Observers.Add(Ledger);
        world.Observers.Add(new PendingTruthful(world, story.Findings, Ledger));
        world.Observers.Add(Owners);
        foreach (string network in (string[])["team", "shop", "global"])
        {
            var clear = new NothingInClear(world, story.Findings, NetworkName.Parse(Story.Name(network)));
            clear.Hide(OnlyReadersRead.Private);
            world.Observers.Add(clear);
        }
    }

    public DocumentLedger Ledger { get; } = new();

    public WritesSurvive Writes { get; }

    public DeletionsHold Deletions { get; }

    public OnlyOwnersWrite Owners { get; }

    public OnlyReadersRead Readers { get; }

    public CountsAddUp Counts { get; }

    public ReplicasAgree Replicas { get; }
}
