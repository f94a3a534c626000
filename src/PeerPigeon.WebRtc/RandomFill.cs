namespace PeerPigeon.WebRtc;

/// <summary>Fills a span with cryptographically secure random bytes, or with seeded ones in a simulation.</summary>
/// <remarks>Called only on the endpoint's thread.</remarks>
public delegate void RandomFill(Span<byte> bytes);
