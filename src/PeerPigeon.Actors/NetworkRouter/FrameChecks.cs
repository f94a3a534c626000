using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Whether a frame is taken: it is new, may go on, and is what it says, as far as there is time to find out (<c>scoring.checks-per-second</c>).
/// </summary>
internal sealed class FrameChecks(MeshContext mesh, NetworkMemory memory, KnownRoutes routes)
{
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(10);

    private readonly CheckBudget _budget = new(mesh.Settings.Scoring.ChecksPerSecond, mesh.Settings.Scoring.ChecksInTotal);

    /// <summary>Why the frame is not taken; null: it is, and has to be remembered.</summary>
    public DropReason? Refuse(GossipFrame frame, SignatureCheck signature, PeerId via, DateTimeOffset now)
    {
        if (memory.Frames.Contains(frame.Id))
            return DropReason.Duplicate;
        if (frame.Ttl <= 0)
            return DropReason.TtlSpent;
        if (frame.Path.Contains(mesh.Self) || frame.From.SameBytes(mesh.Self))
            return DropReason.PathLoop;
        if (frame.IsSigned && IsReplay(frame, now))
            return DropReason.Replayed;

        // What fails from here on is not remembered: the true one may still come.
        if (IsForged(signature, via, now))
            return DropReason.ForgedSignature;
        return signature.Known == FrameStanding.NotSigned && routes.MustSign(frame.From) ? DropReason.SignatureMissing : null;
    }

    /// <summary>Whether a frame that is not taken anyway is forged, too.</summary>
    public bool IsForged(GossipFrame frame, PeerId via, DateTimeOffset now) =>
        !memory.Frames.Contains(frame.Id) && IsForged(new SignatureCheck(frame, mesh.Ports.Verifier), via, now);

    /// <summary>The frame was taken.</summary>
    public void Remember(GossipFrame frame, FrameStanding standing, DateTimeOffset now)
    {
        memory.Remember(frame.Id, mesh.Counters.Gossip, now);
        if (standing == FrameStanding.Verified)
            memory.Frames.Mark(frame.From, frame.Timestamp);
    }

    public void Forget(PeerId neighbour) => _budget.Forget(neighbour);

    // Beyond the budget the signature stays unchecked until somebody has to know.
    private bool IsForged(SignatureCheck signature, PeerId via, DateTimeOffset now)
    {
        if (signature.Known != FrameStanding.Unchecked)
            return false;
        bool within = _budget.TryTake(via, now);
        mesh.Counters.CountCheck(within);
        return within && signature.Settle() == FrameStanding.Forged;
    }

    // A frame of a time of which its origin's ids are forgotten. Fresh by our own clock,
    // it is none: the origin's clock was ahead and was mended since.
    private bool IsReplay(GossipFrame frame, DateTimeOffset now) =>
        memory.Frames.IsForgotten(frame.From, frame.Timestamp) && mesh.Stamp(now) - frame.Timestamp > Fresh.TotalMilliseconds;
}
