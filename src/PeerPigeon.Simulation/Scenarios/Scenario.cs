using System.Collections.Immutable;

namespace PeerPigeon.Simulation;

/// <summary>The parameters of a scenario run.</summary>
/// <param name="Nodes">Peers in the network under test.</param>
/// <param name="Seed">Determines all random choices.</param>
/// <param name="MaxPeers">Links that a peer keeps at most.</param>
/// <param name="Plan">For a scenario with several plans, the one to run; null runs all.</param>
public sealed record ScenarioArguments(int Nodes, ulong Seed, int MaxPeers = 3, string? Plan = null)
{
    /// <summary>The number of threads for a sharded run, at least 1. The outcome does not depend on it.</summary>
    public int Threads { get; init; } = 1;

    /// <summary>Progress callback. It is called on the scenario's thread with the virtual time elapsed since the previous call.</summary>
    public Action<TimeSpan>? Passed { get; init; }
}

/// <summary>The result of a scenario run.</summary>
/// <param name="Violations">The violated invariants, each with the virtual time of its detection.</param>
/// <param name="Messages">Messages delivered to applications.</param>
/// <param name="SimulatedSeconds">Virtual time that passed.</param>
/// <param name="Steps">Messages processed by actors, and other work items.</param>
/// <param name="Digest">SHA-256 of the trace.</param>
/// <param name="Measures">What the scenario measures, by name.</param>
/// <param name="Fallbacks">How often a peer switched from its home network to the global network.</param>
/// <param name="Returns">How often a peer switched back.</param>
/// <param name="Before">The last lines of the trace before the first violation; none if there is none.</param>
public sealed record ScenarioResult(
    ImmutableArray<(Violation Violation, DateTimeOffset At)> Violations,
    long Messages,
    double SimulatedSeconds,
    long Steps,
    string Digest,
    ImmutableArray<(string Name, double Value)> Measures,
    long Fallbacks,
    long Returns,
    ImmutableArray<string> Before);

/// <summary>A named simulation that runs a script and checks invariants.</summary>
/// <param name="Name">Its name on the command line.</param>
/// <param name="Summary">A one-line description.</param>
/// <param name="DefaultNodes">The default number of peers.</param>
/// <param name="Run">Runs the scenario.</param>
public sealed record Scenario(string Name, string Summary, int DefaultNodes, Func<ScenarioArguments, SimulationTrace, ScenarioResult> Run)
{
    /// <summary>The names of its variants, each of which runs in a separate world; empty if it has none.</summary>
    public ImmutableArray<string> Plans { get; init; } = [];

    /// <summary>Every scenario.</summary>
    public static ImmutableArray<Scenario> All { get; } =
    [
        new(
            "mesh",
            "peers join two networks in a burst; each network becomes connected, and broadcasts reach each of its members once",
            20,
            MeshScenario.Run),
        new(
            "fallback", "one peer of each pair leaves and rejoins; the other falls back to the global network and returns", 20,
            FallbackScenarios.Fallback),
        new("flapping", "one peer of each pair leaves and rejoins for five minutes; flap damping limits the switches", 12, FaultScenarios.Flapping),
        new(
            "called-off", "a peer rejoins before its partner reaches the global network, which cancels the fallback", 12,
            FallbackScenarios.CalledOff),
        new("both-fell-back", "both peers of a partitioned pair fall back, and return when the partition heals", 12, FallbackScenarios.BothFellBack),
        new(
            "hub-restart", "the hub restarts with a new epoch; links survive, and no peer falls back early", 18,
            FaultScenarios.HubRestart),
        new("partition", "partitions, including a one-way partition; every network reconnects afterwards", 20, FaultScenarios.Partition),
        new("unreachable", "the only other home peer is unreachable; the remaining peer still falls back", 12, FallbackScenarios.Unreachable),
        new(
            "former-id", "a peer restarts with a new id while the hub still holds its old session; it does not count that session as another peer", 12,
            FormerIdScenario.Run),
        new(
            "foreign-hub", "with a 1.1.3 hub and peers: a peer in fallback detects its partner and returns", 16,
            FaultScenarios.LegacyHub),
        new("disallow", "fallback is disabled while peers are in the global network, and then enabled again", 12, FallbackScenarios.Disallow),
        new("strict", "strict peers are alone for a minute; they send nothing to the global network", 12, FallbackScenarios.Strict),
        new(
            "private",
            "a private network rotates its key while members restart; outsiders and holders of an old key receive nothing, and nothing is sent unencrypted", 8,
            PrivateScenario.Run),
        new(
            "bridge", "two networks and three bridges between them, one with forged grants; each message reaches the other network once", 12,
            BridgeScenario.Run),
        new("attack", "attacks on one network: eclipse, censorship, spam and forgery; honest peers keep working", 100, AttackScenario.Run)
        {
            Plans = [.. Attack.All.Select(attack => attack.Name)],
        },
        new(
            "gossip",
            "measures the copies and hops of broadcasts, then their delivery with 10% frame loss, 20% crashed peers or 50% legacy peers",
            200,
            GossipScenario.Run),
        new(
            "slow", "some members have a slow line, read slowly or stop reading; the others are not delayed, and every loss is reported", 12,
            SlowMemberScenario.Run)
        {
            Plans = SlowMemberScenario.Plans,
        },
        new(
            "members", "members join, are partitioned, crash, vanish and leave; all member lists converge", 30,
            MembersScenario.Run),
        new("churn", "members of many networks join and leave for ten minutes, or for an hour with 1,000 or more peers", 100, ChurnScenario.Run),
        new(
            "dm",
            "peers send direct messages to native and legacy peers, with crashes and 10% frame loss; every acknowledged message arrives",
            100,
            DirectMessageScenario.Run),
        new("dht", "members write and read records with 20% churn per hour and forged records, for up to six hours depending on the size", 100, RecordScenario.Run),
        new(
            "merge",
            "two partitions write the same keys for an hour; all members converge within ten minutes after the partition heals", 20,
            MergeScenario.Run),
        new(
            "cut-off",
            "writers are cut off for hours while others write and delete the same keys; stale values do not reappear when they reconnect", 12,
            CutOffScenario.Run),
        new(
            "storage",
            "members edit the same documents while they crash, are cut off and fall back, and a malicious peer offers forgeries; nothing is lost",
            20,
            StorageScenario.Run),
        new(
            "lifetime",
            "documents go through crowds of writers, restarts, full stores, restores and upgrades; reads match a model, and traffic stops",
            3,
            LifetimeScenario.Run)
        {
            Plans = LifetimeScenario.Plans,
        },
        new(
            "year", "devices restart daily for a year and add to five counters; the store stays within twice its size after the first week", 10,
            YearScenario.Run),
        new(
            "services", "services publish, ask and enqueue while members crash, are partitioned and fall back; no request runs twice by mistake", 12,
            ServicesScenario.Run),
        new(
            "durable", "durable messages go through crashes at every step, restored disks and full stores; none is lost, and storage is freed", 6,
            DurableScenario.Run)
        {
            Plans = DurableScenario.Plans,
        },
        new(
            "managed",
            "a managed network with two admins, partitions, restored backups, wrong clocks and stolen members that ignore the rules; removals hold", 9,
            ManagedScenario.Run),
        new("removal", "measures how long a removal takes to reach every member of a managed network, and what it costs", 100, ManagedScenario.RunRemoval),
        new(
            "fleet", "two servers and their leaves on slow lines, with churn and a restart of each server; leaves are served, and stay quiet", 50,
            FleetScenario.Run),
        new(
            "deployment",
            "every instance of a service restarts in turn, under load and in overload; each error code is true, and each lost message is reported", 3,
            DeploymentScenario.Run),
        new("topic-cost", "compares the bytes of a topic message with five subscribers to those of a broadcast", 200, TopicCostScenario.Run),
        new("soak", "injects every kind of fault in a run of at least ten minutes, with native and legacy hubs and peers", 30, SoakScenario.Run),
    ];
}
