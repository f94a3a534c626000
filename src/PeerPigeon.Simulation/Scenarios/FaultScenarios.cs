namespace PeerPigeon.Simulation;

/// <summary>Scenarios that each inject one kind of fault and check that the networks recover.</summary>
internal static class FaultScenarios
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    /// <summary>
    /// One peer of each pair leaves and rejoins for five minutes. Flap damping keeps its partner from switching networks every time.
    /// </summary>
    public static ScenarioResult Flapping(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var story = new Story(arguments, trace);
        var pairs = new Pairs(story);
        DateTimeOffset end = story.World.Now + TimeSpan.FromMinutes(5);
        foreach (SimulatedPeer goer in pairs.Goers)
            Flap(story, goer, end);
        story.Talk(end - story.World.Now, pairs.Stayers);
        foreach (SimulatedPeer goer in pairs.Goers)
            goer.Join();
        story.ExpectHome(pairs, Patience, pairs.Stayers);
        story.Calm();
        story.ExpectTravel(1);
        return story.Result(("mostFalls", Math.Round(story.Falls / (double)pairs.All.Count, 2)));
    }

    /// <summary>
    /// The hub crashes repeatedly and restarts with a new epoch. Networks survive, and no peer mistakes a freshly started hub's low counts for an
    /// empty home.
    /// </summary>
    public static ScenarioResult HubRestart(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var story = new Story(arguments, trace);
        int crowd = Math.Max(2, story.Nodes / 3);
        SimulatedPeer[] team = [.. Enumerable.Range(0, crowd).Select(_ => story.Peer("team", TimeSpan.FromSeconds(5)))];
        var pairs = new Pairs(story, nodes: Math.Max(4, story.Nodes - crowd));
        for (var round = 0; round < 2; round++)
        {
            story.World.Hub.Crash();
            foreach (SimulatedPeer goer in pairs.Goers)
            {
                if (story.Chance.Next(2) == 0)
                    story.World.Later(story.Some(TimeSpan.FromSeconds(4)), () => goer.Crash());
            }

            story.Talk(story.Between(5, 40), [.. team, .. pairs.Stayers]);
            story.World.Hub.Start();
            foreach (SimulatedPeer goer in pairs.Goers)
                story.World.Later(story.Between(5, 25), goer.Join);
            story.Talk(TimeSpan.FromSeconds(75), [.. team, .. pairs.Stayers]);
        }

        // While the hub is down, no home is known to be empty, so the fallback delay is paused.
        foreach (SimulatedPeer goer in pairs.Goers)
            goer.Leave();
        story.Talk(story.Between(2, 6), pairs.Stayers);
        story.World.Hub.Crash();
        story.Talk(story.Between(5, 20), pairs.Stayers);
        story.World.Hub.Start();
        story.ExpectAway(pairs, Patience + Patience, pairs.Stayers);
        story.World.Hub.Crash();
        story.Talk(story.Between(5, 20), pairs.Stayers);
        story.World.Hub.Start();
        foreach (SimulatedPeer goer in pairs.Goers)
            goer.Join();
        story.ExpectHome(pairs, Patience, pairs.Stayers);
        story.Calm();
        story.ExpectTravel(1);
        return story.Result();
    }

    /// <summary>A two-way partition, then a one-way partition. After they heal, each network reconnects and the pairs return home.</summary>
    public static ScenarioResult Partition(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var story = new Story(arguments, trace);
        int crowd = Math.Max(4, story.Nodes / 2);
        SimulatedPeer[] team = [.. Enumerable.Range(0, crowd).Select(_ => story.Peer("team", TimeSpan.FromSeconds(5)))];
        var pairs = new Pairs(story, nodes: Math.Max(4, story.Nodes - crowd));
        foreach (bool oneWay in (bool[])[false, true])
        {
            Participant[] island = [.. story.World.Everybody.Where(_ => story.Chance.Next(2) == 0)];
            using (story.World.Partition(island, oneWay: oneWay))
                story.Talk(story.Between(20, 60), [.. team, .. pairs.Stayers]);
            story.Talk(TimeSpan.FromSeconds(20), [.. team, .. pairs.Stayers]);
        }

        story.Calm();
        foreach (SimulatedPeer goer in pairs.Goers)
            goer.Leave();
        story.ExpectAway(pairs, TimeSpan.FromMinutes(4), pairs.Stayers);
        foreach (SimulatedPeer goer in pairs.Goers)
            goer.Join();
        TimeSpan home = FallbackReturned.UnreachableMemory + Patience;
        story.ExpectHome(pairs, home, pairs.Stayers);
        story.Calm();
        story.ExpectTravel(1);
        return story.Result();
    }

    /// <summary>
    /// Fallback on a legacy hub with legacy peers. A switch is a goodbye, a close, a wait and a reconnect, and peers that fell back find each other
    /// only through sightings.
    /// </summary>
    public static ScenarioResult LegacyHub(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var story = new Story(arguments, trace);
        SimulatedHub hub = story.World.AddLegacyHub("foreign");
        int tabs = Math.Max(2, story.Nodes / 4);
        foreach (string network in (string[])["global", "team"])
        {
            for (var i = 0; i < tabs; i++)
                story.Tab(network, TimeSpan.FromSeconds(5), hub);
        }

        SimulatedPeer[] team = [.. Enumerable.Range(0, 2).Select(_ => story.Peer("team", TimeSpan.FromSeconds(5), hub))];
        var pairs = new Pairs(story, hub, Math.Max(4, story.Nodes - tabs));
        Participant[] speakers = [.. team, .. pairs.Stayers, .. story.World.Everybody.OfType<LegacyPeer>()];
        story.Talk(TimeSpan.FromSeconds(10), speakers);
        List<IDisposable> cuts = [.. pairs.All.Select(pair => story.World.Partition([pair.Stayer], [pair.Goer]))];
        TimeSpan patience = TimeSpan.FromSeconds(150);
        story.ExpectAway(pairs, patience, speakers, both: true);
        story.Talk(TimeSpan.FromSeconds(10), speakers);
        cuts.ForEach(cut => cut.Dispose());
        // Both peers announced themselves while they could not reach each other. A new announcement produces a sighting.
        foreach (SimulatedPeer goer in pairs.Goers)
        {
            goer.Crash();
            story.World.Later(story.Between(1, 10), goer.Join);
        }

        TimeSpan home = TimeSpan.FromMinutes(8);
        story.ExpectHome(pairs, home, speakers);
        story.Calm();
        story.ExpectTravel(pairs.All.Count);
        return story.Result();
    }

    internal static void Flap(Story story, SimulatedPeer goer, DateTimeOffset end) => story.World.Later(story.Between(2, 45), () =>
    {
        if (story.World.Now >= end)
            return;
        if (!goer.IsUp)
            goer.Join();
        else if (story.Chance.Next(2) == 0)
            goer.Leave();
        else
            goer.Crash();
        Flap(story, goer, end);
    });
}
