using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A document entry with the result of its signature check.</summary>
/// <param name="Entry">The entry.</param>
/// <param name="Proof">What its signature proves.</param>
public sealed record ProvenEntry(DocumentEntry Entry, RecordProof Proof);
