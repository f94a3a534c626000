namespace PeerPigeon.Interop.Tests.Members;

/// <summary>A message that a member received from another member.</summary>
/// <param name="From">The sender.</param>
/// <param name="Content">The text, or the JSON of any other content.</param>
/// <param name="Direct">Whether it was a direct message.</param>
internal sealed record ReceivedText(string From, string Content, bool Direct);

/// <summary>A received binary message.</summary>
internal sealed record ReceivedBinary(string From, int Size, string Sha256);

/// <summary>A received stream that has ended.</summary>
/// <param name="From">The sender.</param>
/// <param name="Size">The number of bytes received.</param>
/// <param name="Sha256">Their hash, or null if the stream was aborted.</param>
internal sealed record ReceivedStream(string From, long Size, string? Sha256);
