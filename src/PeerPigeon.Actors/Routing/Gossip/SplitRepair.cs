using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Recovers the broadcasts that were sent while the overlay was split, if a newcomer has joined its parts.</summary>
/// <remarks>
/// That is usual in a deployment: a replica that stops can be the only path between others, and its successor links to both sides. It gets nothing
/// from before it joined, so it cannot pass those broadcasts on. It only names them, and a neighbour that lacks one links to the origin, where it
/// catches up as on any new link.
/// </remarks>
/// <param name="network">The network actor, which opens the link.</param>
internal sealed class SplitRepair(GossipRules rules, Neighbours neighbours, MissedBroadcasts missed, IActorRef network, IActorClock clock)
{
    // A link to any member of the other part fills all gaps. The others are kept in case their origin has left.
    private const int MaxGaps = 16;

    // Long enough for an ordinary pull to fill the gap, and short enough for several attempts before the gap is reported.
    private static readonly TimeSpan RepairDelay = TimeSpan.FromSeconds(2);

    private readonly Queue<Gap> _gaps = [];
    private NumberedBroadcast[] _passedOn = [];

    /// <summary>The broadcasts to name in a sync request: those from before the neighbour joined, and those that others named to this peer.</summary>
    public ImmutableArray<EarlierBroadcast> EarlierFor(Neighbour link)
    {
        if (link.Role != LinkRole.Peer)
            return [];
        MonotonicTime now = clock.Now;
        IEnumerable<NumberedBroadcast> received = missed.FirstAndLatest.Where(broadcast => broadcast.SentAt < link.Since);
        return [.. SelectLatest(received.Concat(_passedOn)).Select(Name)];

        EarlierBroadcast Name(NumberedBroadcast broadcast) =>
            new(broadcast.Origin, broadcast.Number, (int)(now - broadcast.SentAt).TotalMilliseconds);
    }

    /// <summary>Records the broadcasts that a neighbour's sync request names.</summary>
    /// <returns>Whether there are new ones to name to the other neighbours.</returns>
    public bool OnEarlier(Neighbour link, ImmutableArray<EarlierBroadcast> earlier)
    {
        if (link.Role != LinkRole.Peer || earlier.IsEmpty)
            return false;
        List<NumberedBroadcast> added = [];
        foreach (EarlierBroadcast named in earlier)
        {
            NumberedBroadcast broadcast = new(named.Origin, named.Number, clock.Now - TimeSpan.FromMilliseconds(named.Age));

            // A member that received the broadcast late reports too low an age. Keep the earlier result that it predates this peer.
            if (Array.Exists(_passedOn, broadcast.IsUpTo))
                continue;
            if (missed.TryExpect(broadcast))
                OnGap(link, broadcast.Origin, broadcast.Number, broadcast.SentAt);
            else
                added.Add(broadcast);
        }

        _passedOn = SelectLatest(_passedOn.Concat(added));
        return added.Intersect(_passedOn).Any();
    }

    /// <summary>Records that a neighbour has revealed a broadcast that this peer may lack.</summary>
    /// <param name="sentAfter">The earliest time at which the gap can have begun.</param>
    public void OnGap(Neighbour via, PeerId origin, long number, MonotonicTime sentAfter)
    {
        Gap gap = new(via, origin, number, sentAfter, DueAt: clock.Now + RepairDelay);
        if (_gaps.Count >= MaxGaps || !NeedsLink(gap) || _gaps.Any(other => other.Origin == origin && other.Number == number))
            return;
        _gaps.Enqueue(gap);
        if (!clock.IsRunning("split"))
            clock.Once("split", RepairDelay, RepairNext);
    }

    private NumberedBroadcast[] SelectLatest(IEnumerable<NumberedBroadcast> broadcasts) =>
    [
        .. broadcasts
            .Where(broadcast => clock.Now - broadcast.SentAt < rules.HistoryAge)
            .OrderByDescending(broadcast => broadcast.SentAt)
            .DistinctBy(broadcast => broadcast.Origin)
            .Take(LinkControl.Sync.MaxEarlier),
    ];

    // Behind a slow link, broadcasts are late or skipped on purpose, and a further link would only add to the load.
    private bool NeedsLink(Gap gap) =>
        gap.Via.Role == LinkRole.Peer
        && gap.Via.Since + MissedBroadcasts.Margin > gap.SentAfter
        && !gap.Via.WasSlow(clock.Now)
        && neighbours.Find(gap.Origin) is null
        && missed.Lacks(gap.Origin, gap.Number);

    private void RepairNext()
    {
        while (_gaps.TryPeek(out Gap? gap) && gap.DueAt <= clock.Now)
        {
            _gaps.Dequeue();
            if (!NeedsLink(gap))
                continue;
            network.Tell(new NetworkRouterProtocol.CatchUpWanted(gap.Origin));

            // The origin may have no free slot now. The attempts end when the gap is reported.
            _gaps.Enqueue(gap with { DueAt = clock.Now + RepairDelay });
            break;
        }

        if (_gaps.Count > 0)
            clock.Once("split", RepairDelay, RepairNext);
    }

    private sealed record Gap(Neighbour Via, PeerId Origin, long Number, MonotonicTime SentAfter, MonotonicTime DueAt);
}
