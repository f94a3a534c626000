using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>Decides on the addressee's side whether a message has expired, by the sender's clock if the sender is there to report it.</summary>
internal sealed class SenderClock(QueueContext context, PeerId sender)
{
    // Milliseconds. Smaller offsets may be transit time.
    private const long MinOffset = 30_000, ReportTimeout = 30_000, ReportLifetime = 600_000;

    private long _offset, _reportedAt, _askedAt;

    public bool IsSenderPresent => context.Memory.IsHolder(sender);

    /// <summary>Whether the sender has reported its clock recently.</summary>
    public bool IsReported => IsWithin(_reportedAt, ReportLifetime);

    public void OnReport(long time)
    {
        _reportedAt = context.Now;
        _offset = Math.Abs((double)time - _reportedAt) < MinOffset ? 0 : time - _reportedAt;
    }

    /// <summary>When a message expires on this peer's clock.</summary>
    public long ExpiryOf(DurableId id) => id.Expires - (IsReported ? _offset : 0);

    /// <returns>Null if the caller should compare documents with the sender, which reports its clock, and then ask again.</returns>
    public bool? HasExpired(DurableId id)
    {
        bool hasExpired = context.Now >= ExpiryOf(id);
        if (!hasExpired || !IsSenderPresent || IsReported)
            return hasExpired;
        if (!IsWithin(_askedAt, ReportLifetime))
            _askedAt = context.Now;
        return IsWithin(_askedAt, ReportTimeout) ? null : true;
    }

    private bool IsWithin(long time, long span) => Math.Abs(context.Now - time) < span;
}
