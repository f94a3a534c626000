using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>
/// Validates incoming gossip frames: rejects duplicates, exhausted TTLs, loops, replays and forgeries. Signatures are verified only within a budget
/// (<c>scoring.checks-per-second</c>).
/// </summary>
internal sealed class FrameChecks(MeshContext mesh, NetworkMemory memory, KnownRoutes routes, IMeshClock clock)
{
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(10);

    private readonly CheckBudget _budget = new(mesh.Settings.Scoring.ChecksPerSecond, mesh.Settings.Scoring.ChecksInTotal);

    /// <summary>Returns the reason to drop the frame, or null if it is accepted. The caller must then record it as seen.</summary>
    public DropReason? Validate(GossipFrame frame, SignatureCheck signature, PeerId via, MonotonicTime now)
    {
        if (memory.Frames.Contains(frame.Id))
            return DropReason.Duplicate;
        if (frame.Ttl <= 0)
            return DropReason.TtlSpent;
        if (frame.Path.Contains(mesh.Self) || frame.From.SameBytes(mesh.Self))
            return DropReason.PathLoop;
        if (frame.IsSigned && IsReplay(frame, now))
            return DropReason.Replayed;

        // A frame that fails from here on is not recorded as seen, because the genuine frame may still arrive.
        if (IsForged(signature, via, now))
            return DropReason.ForgedSignature;
        return signature.Status == FrameStanding.NotSigned && routes.MustSign(frame.From) ? DropReason.SignatureMissing : null;
    }

    /// <summary>Whether a frame that is dropped anyway also has a forged signature.</summary>
    public bool IsForged(GossipFrame frame, PeerId via, MonotonicTime now) =>
        !memory.Frames.Contains(frame.Id) && IsForged(new SignatureCheck(frame, mesh.Ports.Verifier), via, now);

    /// <summary>Records an accepted frame as seen.</summary>
    public void Remember(GossipFrame frame, FrameStanding status, MonotonicTime now)
    {
        memory.Remember(frame.Id, mesh.Counters.Gossip, now);
        if (status == FrameStanding.Verified)
            memory.Frames.Mark(frame.From, frame.Timestamp);
    }

    public void Forget(PeerId neighbour) => _budget.Forget(neighbour);

    // Beyond the budget, the signature stays unchecked until a consumer needs the result.
    private bool IsForged(SignatureCheck signature, PeerId via, MonotonicTime now)
    {
        if (signature.Status != FrameStanding.Unchecked)
            return false;
        bool within = _budget.TryTake(via, now);
        mesh.Counters.CountCheck(within);
        return within && signature.Verify() == FrameStanding.Forged;
    }

    // A replay is a frame so old that its origin's ids from that time have been evicted. A frame that is recent by the local clock is not one: the
    // origin's clock was ahead and has since been corrected. In a burst, the ids of recent frames are evicted too.
    private bool IsReplay(GossipFrame frame, MonotonicTime now) =>
        memory.Frames.IsForgotten(frame.From, frame.Timestamp)
        && clock.UnixTime - frame.Timestamp > Math.Min(Fresh.TotalMilliseconds, (now - memory.Frames.CompleteSince).TotalMilliseconds)
        && !IsAnnouncement(frame);

    // Its incarnation shows whether it is new. It must get through, because it reveals that the origin has restarted with an earlier clock.
    private static bool IsAnnouncement(GossipFrame frame) => frame is { Subtype: Subtypes.Member, To: null }
        && MemberNotice.TryRead(frame.Content, out MemberNotice? notice, out _) && notice is MemberNotice.Alive;
}
