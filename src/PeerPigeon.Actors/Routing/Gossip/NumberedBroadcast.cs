using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>A broadcast that is known to exist.</summary>
/// <param name="Origin">The peer that sent it.</param>
/// <param name="Number">Its sequence number.</param>
/// <param name="SentAt">When it was sent, as far as is known.</param>
internal readonly record struct NumberedBroadcast(PeerId Origin, long Number, MonotonicTime SentAt)
{
    /// <summary>Whether this is the other broadcast, or an earlier one from the same run of its origin.</summary>
    public bool IsUpTo(NumberedBroadcast other) =>
        Origin == other.Origin && Number >> SequenceGaps.CounterBits == other.Number >> SequenceGaps.CounterBits && Number <= other.Number;
}
