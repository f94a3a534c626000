using System.Globalization;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>Injects every kind of fault at random, overlapping times during a soak run, and heals all of them at the end.</summary>
internal sealed class SoakFaults
{
    // Actor paths relative to the mesh actor. # is replaced by a random hex digit, which selects some of the neighbours.
    private static readonly string[] Parts =
    [
        "", "/signaling", "/fallback", "/global-router", "/networks", "/networks/*", "/networks/*/router", "/networks/*/members", "/networks/*/dht",
        "/networks/*/dht/*", "/networks/*/#*",
    ];

    private readonly ScenarioContext _scenario;
    private readonly SoakParticipants _participants;
    private readonly (string Kind, Action<TimeSpan> Inject)[] _kinds;
    private readonly long[] _totals;
    private readonly TimedFaults _active;
    private DateTimeOffset _end;
    private bool _isOver;

    public SoakFaults(ScenarioContext scenario, SoakParticipants participants)
    {
        _scenario = scenario;
        _participants = participants;
        _active = new(scenario.World.Later);
        _kinds =
        [
            ("loss", Loss), ("delay", Delay), ("duplication", Duplication), ("reordering", Reordering),
            ("partition", length => Partition(length, oneWay: false)),
            ("oneWayPartition", length => Partition(length, oneWay: true)), ("hubCrash", length => HubCrash(length, World.Hub)), ("slowHub", SlowHub),
            ("foreignHubCrash", length => HubCrash(length, participants.LegacyHub)), ("peerCrash", length => PeerCrash(length, noticed: true)),
            ("peerVanished", length => PeerCrash(length, noticed: false)), ("leave", Leave), ("clockSkew", ClockSkew), ("flapping", Flapping),
            ("unlinkablePair", UnlinkablePair), ("cutConnection", CutConnection), ("refusedConnection", RefusedConnections), ("disallow", Disallow),
            ("javaScriptPeerLost", LoseLegacyPeer), ("actorFault", FailActors),
        ];
        _totals = new long[_kinds.Length];
    }

    public IEnumerable<(string Kind, long Count)> Totals => _kinds.Select((kind, index) => (kind.Kind, _totals[index]));

    private SimulatedWorld World => _scenario.World;

    public void Schedule(DateTimeOffset end)
    {
        _end = end;
        // Each kind once, plus some at random. In addition, one peer of each pair leaves and rejoins twice.
        foreach (int kind in _kinds.Select((_, index) => index).Concat(
            Enumerable.Range(0, _kinds.Length / 2).Select(_ => _scenario.Random.Next(_kinds.Length))))
            World.Later(_scenario.RandomSeconds(1, (end - World.Now).TotalSeconds - 45), () => Inject(kind));
        foreach (SimulatedPeer leaver in _participants.Pairs.Leavers.Concat(_participants.LegacyHubPairs.Leavers))
        {
            double begin = 1;
            for (var trip = 0; trip < 2; trip++)
            {
                double gone = begin + (_scenario.Random.NextDouble() * 20), back = gone + 70 + (trip * 50) + (_scenario.Random.NextDouble() * 20);
                World.Later(TimeSpan.FromSeconds(gone), leaver.Leave);
                World.Later(TimeSpan.FromSeconds(back), leaver.Join);
                begin = back + 60;
            }
        }
    }

    /// <summary>Heals all faults and reconnects all peers.</summary>
    public void End()
    {
        _isOver = true;
        _active.EndAll();
        foreach (SimulatedPeer peer in World.Peers)
            peer.Join();
        foreach (LegacyPeer legacyPeer in _participants.LegacyPeers)
            legacyPeer.Join();
    }

    private void Inject(int kind)
    {
        _totals[kind]++;
        TimeSpan length = _scenario.RandomSeconds(5, 40), left = _end - World.Now;
        _kinds[kind].Inject(length < left ? length : left);
    }

    private void Until(TimeSpan length, Action end) => _active.EndAfter(length, end);

    private void Change(
        TimeSpan length, Func<InMemoryNetworkOptions, InMemoryNetworkOptions> change, Func<InMemoryNetworkOptions, InMemoryNetworkOptions> back)
    {
        World.Links.Options = change(World.Links.Options);
        Until(length, () => World.Links.Options = back(World.Links.Options));
    }

    private void Loss(TimeSpan length)
    {
        World.Loss = 0.02 + (_scenario.Random.NextDouble() * 0.25);
        Until(length, () => World.Loss = 0);
    }

    private void Delay(TimeSpan length) => Change(length, o => o with { MaxLatency = TimeSpan.FromMilliseconds(400) }, o => o with
    {
        MaxLatency = new InMemoryNetworkOptions().MaxLatency
    });

    private void Duplication(TimeSpan length) => Change(length, o => o with { Duplication = 0.2 }, o => o with { Duplication = 0 });

    private void Reordering(TimeSpan length) => Change(length, o => o with { Reordering = 0.2 }, o => o with { Reordering = 0 });

    private void Partition(TimeSpan length, bool oneWay)
    {
        Participant[] island = [.. World.Everybody.Where(_ => _scenario.Random.Next(3) == 0)];
        IDisposable cut = World.Partition(island, oneWay: oneWay);
        Until(length, cut.Dispose);
    }

    private void HubCrash(TimeSpan length, SimulatedHub hub)
    {
        hub.Crash();
        Until(length, hub.Start);
    }

    private void SlowHub(TimeSpan length)
    {
        World.Hub.Slow(_scenario.RandomSeconds(0.3, 2));
        Until(length, () => World.Hub.Slow(null));
    }

    private void PeerCrash(TimeSpan length, bool noticed)
    {
        SimulatedPeer peer = _scenario.Pick(noticed ? _participants.All : _participants.Team);
        peer.Crash(noticed);
        Until(length, peer.Join);
    }

    private void Leave(TimeSpan length)
    {
        SimulatedPeer peer = _scenario.Pick(_participants.All);
        peer.Leave();
        Until(length, peer.Join);
    }

    private void ClockSkew(TimeSpan length)
    {
        SimulatedPeer peer = _scenario.Pick(_participants.All);
        peer.ClockSkew = TimeSpan.FromSeconds(_scenario.Random.Next(-600, 601));
        Until(length, () => peer.ClockSkew = TimeSpan.Zero);
    }

    private void Flapping(TimeSpan length)
    {
        SimulatedPeer peer = _scenario.Pick(_participants.All);
        void Beat()
        {
            if (_isOver)
                return;
            if (peer.IsUp)
                peer.Leave();
            else
                peer.Join();
        }

        for (double at = 0; at < length.TotalSeconds; at += 1 + (_scenario.Random.NextDouble() * 6))
            World.Later(TimeSpan.FromSeconds(at), Beat);
    }

    private void UnlinkablePair(TimeSpan length)
    {
        for (var i = 0; i < 3; i++)
        {
            (SimulatedPeer one, SimulatedPeer other) = i == 0
                ? (_participants.Team[0], _participants.Team[1])
                : _scenario.Pick(_participants.Pairs.All);
            World.Forbid(one, other);
            Until(length, () => World.Permit(one, other));
        }
    }

    private void CutConnection(TimeSpan length)
    {
        _scenario.Pick(_participants.All).CutHub();
        World.Later(length / 2, _scenario.Pick(_participants.All).CutHub);
    }

    private void RefusedConnections(TimeSpan length)
    {
        InMemorySignaling signaling = World.Hub.Signaling;
        signaling.Options = signaling.Options with { Refusal = 0.5 };
        _scenario.Pick(_participants.Team).CutHub();
        Until(length, () => signaling.Options = signaling.Options with { Refusal = 0 });
    }

    private void Disallow(TimeSpan length)
    {
        SimulatedPeer peer = _scenario.Pick(_participants.Pairs.Stayers);
        peer.AllowFallback(false);
        Until(length, () => peer.AllowFallback(true));
    }

    private void FailActors(TimeSpan length)
    {
        for (var i = 0; i < 5; i++)
        {
            SimulatedPeer peer = _scenario.Pick(_participants.All);
            string part = _scenario.Pick(Parts).Replace(
                "#", _scenario.Random.Next(16).ToString("x", CultureInfo.InvariantCulture), StringComparison.Ordinal);
            World.Later(_scenario.RandomDelay(length), () => peer.Fail(part));
        }
    }

    private void LoseLegacyPeer(TimeSpan length)
    {
        LegacyPeer legacyPeer = _scenario.Pick(_participants.LegacyPeers);
        if (_scenario.Random.Next(2) == 0)
            legacyPeer.Leave();
        else
            legacyPeer.Crash();
        Until(length, legacyPeer.Join);
    }
}
