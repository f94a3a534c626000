using Akka.Configuration;
using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>The context of a running scenario: a world with the standard checkers, and helpers to add peers, advance time and assert.</summary>
internal sealed class Story : IDisposable
{
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(1);
    private const int Crowd = 300;
    private static readonly TimeSpan Deliver = TimeSpan.FromSeconds(10);

    /// <summary>Time within which a network must be connected again after the last fault or departure.</summary>
    public static readonly TimeSpan Settle = TimeSpan.FromSeconds(30);

    private readonly ScenarioArguments _arguments;
    private readonly SimulationTrace _trace;
    private readonly DateTimeOffset _start;
    private readonly DeliveredOnce _delivered;
    private readonly CountsTruthful _counts;
    private readonly FallbackReturned _returned;
    private readonly Departures _departures;

    public Story(ScenarioArguments arguments, SimulationTrace trace, Config? config = null, int shards = 0)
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
    public double Pace { get; init; } = 1;

    // In large worlds the checkers sample less often. They still see every frame.
    private TimeSpan Look => World.Everybody.Count < Crowd ? Slice : 5 * Slice;

    public Random Chance => World.Chance;

    public int Nodes => _arguments.Nodes;

    public TimeSpan Elapsed => World.Now - _start;

    public long Falls => _returned.Falls;

    public long Returns => _returned.Returns;

    /// <summary>Adds a peer that joins after a random delay. Network names other than global get <see cref="Wire.NetworkPrefix"/>.</summary>
    public SimulatedPeer Peer(string network, TimeSpan within, SimulatedHub? hub = null, bool strict = false, SimulatedPeer? former = null) =>
        World.Add(
        new MeshOptions
        {
            NetworkName = Name(network),
            AllowGlobalFallback = !strict,
            Unlisted = strict,
            MaxPeers = _arguments.MaxPeers,
            MinPeers = Math.Min(2, _arguments.MaxPeers),
        },
        Some(within),
        hub,
        former);

    /// <summary>Adds a legacy peer that joins after a random delay.</summary>
    public LegacyPeer Tab(string network, TimeSpan within, SimulatedHub? hub = null) =>
        World.AddLegacyPeer(NetworkName.Parse(Name(network)), Some(within), hub);

    public static string Name(string network) =>
        network == NetworkName.Global.Value || network.StartsWith(Wire.NetworkPrefix, StringComparison.Ordinal)
            ? network
            : Wire.NetworkPrefix + network;

    /// <summary>A random duration of up to <paramref name="most"/>.</summary>
    public TimeSpan Some(TimeSpan most) => TimeSpan.FromMilliseconds(Chance.Next((int)most.TotalMilliseconds + 1));

    public TimeSpan Between(double least, double most) => TimeSpan.FromMilliseconds(Chance.Next((int)(least * 1000), (int)(most * 1000) + 1));

    public T Pick<T>(IReadOnlyList<T> among) => among[Chance.Next(among.Count)];

    /// <summary>Advances time, letting the checkers sample at regular intervals.</summary>
    public void Pass(TimeSpan time)
    {
        DateTimeOffset end = World.Now + time;
        while (World.Now < end)
        {
            TimeSpan left = end - World.Now;
            TimeSpan step = left < Look ? left : Look;
            World.Advance(step);
            World.Observers.Sample(World.Now);
            _arguments.Passed?.Invoke(step);
        }
    }

    /// <summary>Advances time until a condition holds, optionally with background broadcasts; false on timeout.</summary>
    public bool PassUntil(Func<bool> condition, TimeSpan within, IReadOnlyList<Participant>? speakers = null)
    {
        DateTimeOffset end = World.Now + within;
        while (!condition())
        {
            if (World.Now >= end)
                return false;
            if (speakers is { Count: > 0 } && Chance.NextDouble() < Pace)
                Speak(speakers);
            Pass(Look);
        }

        return true;
    }

    /// <summary>Advances time while random senders broadcast.</summary>
    public void Talk(TimeSpan time, IReadOnlyList<Participant> speakers)
    {
        DateTimeOffset end = World.Now + time;
        PassUntil(() => World.Now >= end, time + Slice, speakers);
    }

    public void Speak(IReadOnlyList<Participant> speakers)
    {
        Participant speaker = Pick(speakers);
        if (speaker.IsUp)
            Ledger.Say(speaker, carry: Chance.Next(3) == 0);
    }

    /// <summary>Reports a violation unless the condition holds.</summary>
    public void Expect(string checker, bool holds, string detail)
    {
        if (!holds)
            Findings.Add(checker, detail, detail);
    }

    /// <summary>Advances time until every peer that is alone has fallen back, and reports a violation on timeout.</summary>
    public void ExpectAway(Pairs pairs, TimeSpan within, IReadOnlyList<Participant> speakers, bool both = false)
    {
        bool away = PassUntil(() => pairs.AllAway && (!both || pairs.Goers.All(goer => goer.Mesh.IsUsingGlobalFallback)), within, speakers);
        Expect(nameof(FallbackEntered), away, $"not everybody who is alone is in the global network {within.TotalSeconds} s later");
    }

    /// <summary>Advances time until every peer of the pairs is home and has a link there, and reports a violation on timeout.</summary>
    public void ExpectHome(Pairs pairs, TimeSpan within, IReadOnlyList<Participant> speakers)
    {
        bool home = PassUntil(() => pairs.AllHome, within, speakers);
        Expect(nameof(FallbackReturned), home, $"not everybody is home {within.TotalSeconds} s after home had somebody again");
    }

    /// <summary>Requires a minimum number of completed fallbacks and returns, so that a scenario cannot pass vacuously.</summary>
    public void ExpectTravel(int least)
    {
        Expect("Totals", Falls >= least, $"{Falls} completed fallbacks are fewer than {least}");
        Expect("Totals", Returns >= least, $"{Returns} completed returns are fewer than {least}");
    }

    /// <summary>Checks recovery after the last fault: every network becomes connected, and broadcasts reach every member exactly once.</summary>
    public void Calm()
    {
        Pass(Settle);
        PassUntil(() => !Company.Groups(World).Any(group => _departures.IsRecent(group[0], Settle) && Company.Apart(group).Length > 0), Settle);
        Company.CheckNobodyIsolated(World, Findings);
        Company.CheckOneComponent(World, Findings);
        List<Utterance> said = [];
        foreach (Participant[] group in Company.Groups(World).ToArray())
        {
            for (var i = 0; i < Math.Min(2, group.Length); i++)
            {
                Utterance utterance = Ledger.Say(Pick(group));
                utterance.Audience.AddRange(
                    Company.ReachedFrom(utterance.Sender, group).Where(peer => peer != utterance.Sender).Select(peer => (peer, peer.Incarnation)));
                said.Add(utterance);
            }
        }

        Pass(Deliver);
        _delivered.CheckReached(said);
        foreach (ShippedHub hub in World.Hubs.OfType<ShippedHub>().Where(hub => hub.IsUp && World.Now >= hub.UncertainUntil))
            _counts.CheckListing(hub, World.Runtime.Run(hub.Gate.GetSnapshotAsync, Deliver));
    }

    public ScenarioResult Result(params ReadOnlySpan<(string Name, double Value)> measures) => new(
        Findings.All.DrainToImmutable(),
        World.Peers.Sum(peer => peer.DeliveredBefore + peer.Counters.Delivered),
        Elapsed.TotalSeconds,
        World.Steps,
        _trace.Digest,
        [.. measures],
        Falls,
        Returns,
        Findings.Before);

    public void Dispose()
    {
        World.Dispose();
    }

    private T Watch<T>(T checker)
        where T : WorldObserver
    {
        World.Observers.Add(checker);
        return checker;
    }
}
