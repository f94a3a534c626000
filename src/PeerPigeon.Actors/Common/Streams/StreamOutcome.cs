namespace PeerPigeon.Actors.Common;

/// <summary>How the application's read of an incoming stream ended.</summary>
/// <param name="Size">The bytes that the application has, including a resumed part.</param>
/// <param name="Sha256">The checksum of the whole content; null if the read failed.</param>
/// <param name="Error">Why the read failed, or null.</param>
internal sealed record StreamOutcome(MeshStream Stream, long Size, string? Sha256, MeshException? Error);
