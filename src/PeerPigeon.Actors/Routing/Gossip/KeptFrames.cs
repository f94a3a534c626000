using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>
/// The history of recent broadcasts, from which neighbours' requests are served. Application messages and native protocol frames have separate
/// limits.
/// </summary>
/// <remarks>
/// In a burst, the history covers less time than the repair of a tree takes. So an evicted message is retained until every neighbour has confirmed
/// it, up to four times as many frames as the history has.
/// </remarks>
internal sealed class KeptFrames
{
    private readonly Neighbours _neighbours;
    private readonly GossipCounters _counts;
    private readonly FrameHistory _unconfirmed;

    public KeptFrames(MeshSettings settings, Neighbours neighbours, GossipCounters counts, RoomMemory? memory)
    {
        GossipRules rules = settings.Gossip;
        _neighbours = neighbours;
        _counts = counts;
        _unconfirmed = new(4 * Math.Min(rules.HistoryFrames, int.MaxValue / 4), settings.Link.BacklogBytes, rules.HistoryAge);
        Messages = new(rules.HistoryFrames, rules.HistoryBytes, rules.HistoryAge)
        {
            Evicted = RetainIfUnconfirmed, MustShrink = memory is null ? null : memory.MustShrink,
        };
        Services = new(rules.ServiceFrames, rules.HistoryBytes, rules.ServiceAge);
    }

    public FrameHistory Messages { get; }

    public FrameHistory Services { get; }

    /// <summary>The protocol frames, and then the messages, each oldest first.</summary>
    public IEnumerable<KeptFrame> Oldest => Messages.Newest.Concat(_unconfirmed.Newest).Concat(Services.Newest).Reverse();

    public KeptFrame? Find(FrameId id) => Messages.Find(id) ?? Services.Find(id) ?? _unconfirmed.Find(id);

    public void Add(KeptFrame kept)
    {
        FrameHistory history = Subtypes.CapabilityFor(kept.Subtype) is null ? Messages : Services;
        long forgotten = history.ForgottenEarly;
        history.Add(kept);
        _counts.CountForgotten(history.ForgottenEarly - forgotten);
    }

    public void Expire(MonotonicTime now)
    {
        Messages.Expire(now);
        Services.Expire(now);
        _unconfirmed.Expire(now);
    }

    /// <summary>Releases the retained messages that no neighbour needs any more.</summary>
    /// <returns>Whether any remain.</returns>
    public bool ReleaseConfirmed(MonotonicTime now)
    {
        _unconfirmed.Expire(now);
        _unconfirmed.RemoveAll(frame => !IsUnconfirmed(frame));
        return _unconfirmed.Count > 0;
    }

    /// <summary>Clears the state of a closed link's slot.</summary>
    public void Forget(int slot)
    {
        Messages.Forget(slot);
        Services.Forget(slot);
        _unconfirmed.Forget(slot);
    }

    private void RetainIfUnconfirmed(KeptFrame frame)
    {
        if (IsUnconfirmed(frame))
            _unconfirmed.Add(frame);
    }

    private bool IsUnconfirmed(KeptFrame frame)
    {
        foreach (Neighbour link in _neighbours.All)
        {
            if (link.Lacks(frame))
                return true;
        }

        return false;
    }
}
