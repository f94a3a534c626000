namespace PeerPigeon.WebRtc;

/// <summary>Fills a span with cryptographically secure random bytes, or with seeded ones in a simulation.</summary>
/// <remarks>It must be thread-safe: it is called on the endpoint's thread and on threads that create or negotiate connections.</remarks>
public delegate void RandomFill(Span<byte> bytes);
