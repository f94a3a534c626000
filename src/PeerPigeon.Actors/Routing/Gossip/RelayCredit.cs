using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Counts the frames that each neighbour forwards, and reports them to the network actor for peer scoring.</summary>
/// <param name="rules">Whether links are scored by what they forward.</param>
/// <param name="neighbours">The router's open links.</param>
internal sealed class RelayCredit(TopologyRules rules, Neighbours neighbours, IActorRef network)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(2);
    private const int CreditBatchSize = 50;

    private readonly SortedSet<PeerId> _relaying = [];
    private readonly SortedDictionary<PeerId, int> _own = [];
    private int _passed;
    private MonotonicTime _reportedAt;

    /// <summary>Records that a neighbour sent or advertised a frame. Its own frames do not count as forwarding.</summary>
    public void RecordRelaying(PeerId neighbour, PeerId origin, string subtype)
    {
        if (rules.RequiresRelaying && origin != neighbour && GossipRelay.Carries(subtype))
            _relaying.Add(neighbour);
    }

    public void RecordFirstDelivery(PeerId neighbour, GossipFrame frame, MonotonicTime now)
    {
        if (neighbours.Find(neighbour) is { } link)
        {
            link.FirstDeliveries++;
            if (link.FirstDeliveries >= CreditBatchSize)
            {
                network.Tell(new ScoringProtocol.DeservedWell(neighbour, link.FirstDeliveries));
                link.FirstDeliveries = 0;
            }
        }

        // Beacons do not count, because a peer could forward only those to appear useful.
        if (!rules.RequiresRelaying || !GossipRelay.Carries(frame.Subtype))
            return;
        _passed++;
        if (frame.From == neighbour)
            _own[neighbour] = _own.GetValueOrDefault(neighbour) + 1;
        RecordRelaying(neighbour, frame.From, frame.Subtype);
        if (now - _reportedAt < ReportInterval)
            return;
        network.Tell(new ScoringProtocol.Yield(_passed, [.. _relaying], _own.ToImmutableSortedDictionary()));
        _reportedAt = now;
        _passed = 0;
        _relaying.Clear();
        _own.Clear();
    }

    public void Forget(PeerId neighbour)
    {
        _relaying.Remove(neighbour);
        _own.Remove(neighbour);
    }
}
