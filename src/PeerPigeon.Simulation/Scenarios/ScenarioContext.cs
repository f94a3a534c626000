using Akka.Configuration;
using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>The context of a running scenario: a world with the standard checkers, and helpers to add peers, advance time and assert.</summary>
internal sealed class ScenarioContext : IDisposable
{
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(1);
    private const int LargeRunPeers = 300;
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Time within which a network must be connected again after the last fault or departure.</summary>
    public static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(30);

    private readonly ScenarioArguments _arguments;
    private readonly SimulationTrace _trace;
    private readonly DateTimeOffset _start;
    private readonly DeliveredOnce _delivered;
    private readonly CountsTruthful _counts;
    private readonly FallbackReturned _returned;
    private readonly Departures _departures;

    public ScenarioContext(ScenarioArguments arguments, SimulationTrace trace, Config? config = null, int shards = 0)
    {
        _arguments = arguments;
        _trace = trace;
        World = new(arguments.Seed, trace, config: config, shards: shards, threads: arguments.Threads);
        _start = World.Now;
        Findings = new(World);
        Ledger = new(World);
        MeshSettings settings = MeshSettings.Parse(World.System.Settings.Config, new());
        Rules = settings.Fallback.Rules;
        _delivered = Watch(new DeliveredOnce(World, Findings, Ledger));
        _counts = Watch(new CountsTruthful(World, Findings));
        _returned = Watch(new FallbackReturned(World, Findings, Rules));
        _departures = Watch(new Departures(World));
        Watch(new NoCrossNetworkLeak(World, Findings));
        Watch(new NeverBothNetworks(World, Findings, Ledger));
        Watch(new NoLossWhileSwitching(World, Findings, Ledger, Rules, settings.Router.OutboxAge));
        Watch(new FallbackEntered(World, Findings, Rules));
        Watch(new StatusTruthful(World, Findings));
        Refused = Watch(new HonestNotRefused(World, Findings));
        Watch(new NothingForeign(World, Findings));
        Watch(new CallsAnswered(World, Findings));
        Watch(new NoFaults(World, Findings));
        Members = Watch(new MembersTruthful(World, Findings, settings.Members));
    }

    public SimulatedWorld World { get; }

    public Findings Findings { get; }

    public MessageLedger Ledger { get; }

    /// <summary>Counts the links that were closed for misbehaviour.</summary>
    public HonestNotRefused Refused { get; }

    public MembersTruthful Members { get; }

    public FallbackRules Rules { get; }

    /// <summary>Probability of a broadcast in each step of background traffic.</summary>
    public double BroadcastProbability { get; init; } = 1;

    // In large worlds the checkers sample less often. They still see every frame.
    private TimeSpan SampleInterval => World.Everybody.Count < LargeRunPeers ? Slice : 5 * Slice;

    public Random Random => World.Random;

    public int Nodes => _arguments.Nodes;

    public TimeSpan Elapsed => World.Now - _start;

    public long Fallbacks => _returned.Fallbacks;

    public long Returns => _returned.Returns;

    /// <summary>Adds a peer that joins after a random delay. Network names other than global get <see cref="Wire.NetworkPrefix"/>.</summary>
    public SimulatedPeer AddPeer(
        string network, TimeSpan within, SimulatedHub? hub = null, bool strict = false, SimulatedPeer? former = null,
        Action<MeshOptions>? configure = null)
    {
        var options = new MeshOptions
        {
            NetworkName = Name(network),
            AllowGlobalFallback = !strict,
            Unlisted = strict,
            MaxPeers = _arguments.MaxPeers,
            MinPeers = Math.Min(2, _arguments.MaxPeers),
        };
        configure?.Invoke(options);
        return World.Add(options, RandomDelay(within), hub, former);
    }

    /// <summary>Adds several peers with <see cref="AddPeer"/>.</summary>
    public SimulatedPeer[] AddPeers(int count, string network, TimeSpan within, SimulatedHub? hub = null, bool strict = false) =>
        [.. Enumerable.Range(0, count).Select(_ => AddPeer(network, within, hub, strict))];

    /// <summary>Adds a legacy peer that joins after a random delay.</summary>
    public LegacyPeer AddLegacyPeer(string network, TimeSpan within, SimulatedHub? hub = null) =>
        World.AddLegacyPeer(NetworkName.Parse(Name(network)), RandomDelay(within), hub);

    public static string Name(string network) =>
        network == NetworkName.Global.Value || network.StartsWith(Wire.NetworkPrefix, StringComparison.Ordinal)
            ? network
            : Wire.NetworkPrefix + network;

    /// <summary>A random duration of up to <paramref name="most"/>.</summary>
    public TimeSpan RandomDelay(TimeSpan most) => TimeSpan.FromMilliseconds(Random.Next((int)most.TotalMilliseconds + 1));

    public TimeSpan RandomSeconds(double least, double most) => TimeSpan.FromMilliseconds(Random.Next((int)(least * 1000), (int)(most * 1000) + 1));

    public T Pick<T>(IReadOnlyList<T> among) => among[Random.Next(among.Count)];

    /// <summary>Repeats an action until <paramref name="end"/>, at random intervals that average <paramref name="period"/>.</summary>
    public void Every(DateTimeOffset end, TimeSpan period, Action action) => World.Later(period * (0.5 + Random.NextDouble()), () =>
    {
        if (World.Now >= end)
            return;
        action();
        Every(end, period, action);
    });

    /// <summary>Advances time, letting the checkers sample at regular intervals.</summary>
    public void Advance(TimeSpan time)
    {
        DateTimeOffset end = World.Now + time;
        while (World.Now < end)
        {
            TimeSpan left = end - World.Now;
            TimeSpan step = left < SampleInterval ? left : SampleInterval;
            World.Advance(step);
            World.Observers.Sample(World.Now);
            _arguments.Passed?.Invoke(step);
        }
    }

    /// <summary>Advances time until a condition holds, optionally with background broadcasts; false on timeout.</summary>
    public bool AdvanceUntil(Func<bool> condition, TimeSpan within, IReadOnlyList<Participant>? senders = null)
    {
        DateTimeOffset end = World.Now + within;
        while (!condition())
        {
            if (World.Now >= end)
                return false;
            if (senders is { Count: > 0 } && Random.NextDouble() < BroadcastProbability)
                BroadcastFromAny(senders);
            Advance(SampleInterval);
        }

        return true;
    }

    /// <summary>Advances time while random senders broadcast.</summary>
    public void AdvanceWithTraffic(TimeSpan time, IReadOnlyList<Participant> senders)
    {
        DateTimeOffset end = World.Now + time;
        AdvanceUntil(() => World.Now >= end, time + Slice, senders);
    }

    public void BroadcastFromAny(IReadOnlyList<Participant> senders)
    {
        Participant sender = Pick(senders);
        if (sender.IsUp)
            Ledger.Broadcast(sender, carry: Random.Next(3) == 0);
    }

    /// <summary>Reports a violation unless the condition holds.</summary>
    public void Expect(string checker, bool holds, string detail)
    {
        if (!holds)
            Findings.Add(checker, detail, detail);
    }

    /// <summary>Advances time until every peer that is alone has fallen back, and reports a violation on timeout.</summary>
    public void ExpectAway(Pairs pairs, TimeSpan within, IReadOnlyList<Participant> senders, bool both = false)
    {
        bool away = AdvanceUntil(() => pairs.AllAway && (!both || pairs.Leavers.All(leaver => leaver.Mesh.IsUsingGlobalFallback)), within, senders);
        Expect(nameof(FallbackEntered), away, $"a peer that is alone did not fall back within {within.TotalSeconds} s");
    }

    /// <summary>Advances time until every peer of the pairs is home and has a link there, and reports a violation on timeout.</summary>
    public void ExpectHome(Pairs pairs, TimeSpan within, IReadOnlyList<Participant> senders)
    {
        bool home = AdvanceUntil(() => pairs.AllHome, within, senders);
        Expect(nameof(FallbackReturned), home, $"a peer did not return within {within.TotalSeconds} s after another member became reachable");
    }

    /// <summary>Requires a minimum number of completed fallbacks and returns, so that a scenario cannot pass vacuously.</summary>
    public void ExpectRoundTrips(int least)
    {
        Expect("Totals", Fallbacks >= least, $"{Fallbacks} fallbacks completed; expected at least {least}");
        Expect("Totals", Returns >= least, $"{Returns} returns completed; expected at least {least}");
    }

    /// <summary>Requires that each counted event occurred, so that a scenario cannot pass vacuously.</summary>
    public void ExpectNonZero(ReadOnlySpan<(string Name, double Value)> totals)
    {
        foreach ((string name, double value) in totals)
            Expect("Totals", value > 0, $"the count '{name}' is 0 for the whole run");
    }

    /// <summary>Checks recovery after the last fault: every network becomes connected, and broadcasts reach every member exactly once.</summary>
    public void CheckRecovery()
    {
        Advance(RecoveryTime);
        AdvanceUntil(() => !Connectivity.Groups(World)
            .Any(group => _departures.IsRecent(group[0], RecoveryTime) && Connectivity.Unreachable(group).Length > 0), RecoveryTime);
        Connectivity.CheckNobodyIsolated(World, Findings);
        Connectivity.CheckOneComponent(World, Findings);
        List<TrackedBroadcast> broadcasts = [];
        foreach (Participant[] group in Connectivity.Groups(World).ToArray())
        {
            for (var i = 0; i < Math.Min(2, group.Length); i++)
            {
                TrackedBroadcast broadcast = Ledger.Broadcast(Pick(group));
                broadcast.Audience.AddRange(
                    Connectivity.ReachedFrom(broadcast.Sender, group).Where(peer => peer != broadcast.Sender)
                        .Select(peer => (peer, peer.Incarnation)));
                broadcasts.Add(broadcast);
            }
        }

        Advance(DeliveryTimeout);
        _delivered.CheckReached(broadcasts);
        foreach (ShippedHub hub in World.Hubs.OfType<ShippedHub>().Where(hub => hub.IsUp && World.Now >= hub.UncertainUntil))
            _counts.CheckListing(hub, World.Runtime.Run(hub.Gate.GetSnapshotAsync, DeliveryTimeout));
    }

    public ScenarioResult Result(params ReadOnlySpan<(string Name, double Value)> measures) => new(
        Findings.All.DrainToImmutable(),
        World.Peers.Sum(peer => peer.DeliveredBefore + peer.Counters.Delivered),
        Elapsed.TotalSeconds,
        World.Steps,
        _trace.Digest,
        [.. measures],
        Fallbacks,
        Returns,
        Findings.Before);

    public void Dispose()
    {
        World.Dispose();
    }

    /// <summary>Registers an observer with the world, and returns it.</summary>
    public T Watch<T>(T checker)
        where T : WorldObserver
    {
        World.Observers.Add(checker);
        return checker;
    }
}
