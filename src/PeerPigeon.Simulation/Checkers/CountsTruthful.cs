using PeerPigeon.Actors;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that the peer counts that a native hub reports are correct, once the hub has had time to send them.</summary>
internal sealed class CountsTruthful(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    /// <summary>Time for a change to be reported: the hub sends it at once, or with the next push within five seconds.</summary>
    public static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(8);

    private const int ExactForLeavesUpTo = 48;

    private readonly Dictionary<PeerId, NetworkCountsData> _reported = [];
    private readonly Dictionary<(SimulatedHub, NetworkName), DateTimeOffset> _changed = [];

    public override void HubMessage(in ObservedSignal observed)
    {
        if (observed is { IsUpward: false, IsLate: false, Message: { Kind: SignalKind.NetworkCounts } message }
            && NetworkCountsData.TryRead(message.Data, out NetworkCountsData? counts, out _)
            && message.Network == observed.Peer.Home)
        {
            _reported[observed.Peer.Id] = counts;
        }
    }

    public override void SessionChanged(Participant peer)
    {
        _changed[(peer.Hub, peer.Home)] = Now;
        _changed[(peer.Hub, NetworkName.Global)] = Now;
        if (peer.AnnouncedSince is null)
            _reported.Remove(peer.Id);
    }

    public override void Sample(DateTimeOffset now)
    {
        Dictionary<(SimulatedHub, NetworkName), NetworkListing> counted = [];
        foreach (SimulatedPeer peer in World.Peers)
        {
            bool isHubReliable = peer.Hub.IsOurs && peer.Hub.IsUp && !(now < peer.Hub.UncertainUntil);
            bool isCounted = peer.AnnouncedSince is not null && peer.Home != NetworkName.Global;
            if (!isHubReliable || !isCounted || now - _changed.GetValueOrDefault((peer.Hub, peer.Home)) < ReportDelay)
            {
                continue;
            }

            if (!counted.TryGetValue((peer.Hub, peer.Home), out NetworkListing? actual))
                counted.Add((peer.Hub, peer.Home), actual = ActualListing(peer.Hub, peer.Home));
            if (!_reported.TryGetValue(peer.Id, out NetworkCountsData? counts))
                Report($"silent {peer.Id}", $"{peer.Id} received no counts for '{peer.Home}'");
            else if (!IsAccurate(counts, actual, peer.Status.NodeType))
                Report(
                    $"wrong {peer.Id} {counts.Active} {counts.Away}",
                    $"{peer.Id} received the counts {counts.Active} active and {counts.Away} away for '{peer.Home}', but the actual counts are {actual.Active} and {actual.Fallback}");
        }
    }

    /// <summary>Checks the hub's network listing.</summary>
    public void CheckListing(ShippedHub hub, HubSnapshot snapshot)
    {
        foreach (NetworkListing listed in snapshot.Listed)
        {
            NetworkListing actual = ActualListing(hub, listed.Name);
            if (listed != actual)
                Report($"listing {hub.Address} {listed.Name}", $"{hub.Address} lists {listed}, but the actual state is {actual}");
            if (listed.Name != NetworkName.Global
                && World.MembersOf(listed.Name).Any(member => member.Hub == hub && member is SimulatedPeer { IsStrict: true }))
                Report($"unlisted {listed.Name}", $"{hub.Address} lists '{listed.Name}', the home of a strict peer");
        }
    }

    // In a large network a leaf is sent new counts only when they have changed by an eighth.
    private static bool IsAccurate(NetworkCountsData counts, NetworkListing actual, NodeType type)
    {
        int drift = Math.Max(Math.Abs(counts.Active - actual.Active), Math.Abs(counts.Away - actual.Fallback));
        return drift == 0
            || (type == NodeType.Leaf && Math.Min(counts.Active, actual.Active) > ExactForLeavesUpTo && drift * 8 < counts.Active + counts.Away);
    }

    private NetworkListing ActualListing(SimulatedHub hub, NetworkName network)
    {
        int peers = 0, active = 0, away = 0;
        if (network == NetworkName.Global)
        {
            foreach (Participant peer in World.Everybody)
            {
                if (peer.Hub == hub && peer.Announced == network)
                    active++;
                if (peer.Hub == hub && peer.Announced is not null && peer.Home == network)
                    peers++;
            }

            return new(network, peers, active, away);
        }

        foreach (Participant peer in World.MembersOf(network))
        {
            if (peer.Hub != hub || peer.Announced is not { } announced)
                continue;
            peers++;
            if (announced == network)
                active++;
            else
                away++;
        }

        return new(network, peers, active, away);
    }
}
