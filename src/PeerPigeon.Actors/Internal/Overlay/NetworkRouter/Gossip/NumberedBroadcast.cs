using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Overlay.NetworkRouter;

/// <summary>A broadcast that is known to exist.</summary>
/// <param name="Origin">The peer that sent it.</param>
/// <param name="Number">Its sequence number.</param>
/// <param name="SentAt">When it was sent, as far as is known.</param>
internal readonly record struct NumberedBroadcast(PeerId Origin, long Number, MonotonicTime SentAt);
