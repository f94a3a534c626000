using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// The history of recent broadcasts, from which neighbours' requests are served. Application messages and native protocol frames have separate
/// limits.
/// </summary>
internal sealed class KeptFrames(GossipRules rules, GossipCounters counts)
{
    public FrameHistory Messages { get; } = new(rules.HistoryFrames, rules.HistoryBytes, rules.HistoryAge);

    public FrameHistory Services { get; } = new(rules.ServiceFrames, rules.HistoryBytes, rules.ServiceAge);

    public KeptFrame? Find(FrameId id) => Messages.Find(id) ?? Services.Find(id);

    public void Add(KeptFrame kept)
    {
        FrameHistory history = Subtypes.CapabilityFor(kept.Subtype) is null ? Messages : Services;
        long forgotten = history.ForgottenEarly;
        history.Add(kept);
        counts.CountForgotten(history.ForgottenEarly - forgotten);
    }

    public void Expire(DateTimeOffset now)
    {
        Messages.Expire(now);
        Services.Expire(now);
    }

    /// <summary>Clears the state of a closed link's slot.</summary>
    public void Forget(int slot)
    {
        Messages.Forget(slot);
        Services.Forget(slot);
    }
}
