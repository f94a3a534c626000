using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>An entry whose signature was looked at.</summary>
/// <param name="Entry">The entry.</param>
/// <param name="Proof">What its signature proves.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ProvenEntry(DocumentEntry Entry, RecordProof Proof);
