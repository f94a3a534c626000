using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The validation and write-permission rules for a network's documents. Deterministic, so all peers reach the same verdict.</summary>
/// <param name="Network">The network whose documents these are.</param>
internal sealed record DocumentRules(NetworkName Network)
{
    /// <summary>The maximum size of a value, in bytes.</summary>
    /// <value>Bytes of JSON text.</value>
    public int MaxValueBytes { get; init; } = 65_536;

    /// <summary>How far a time may be ahead of our clock.</summary>
    public TimeSpan MaxAhead { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Validates <paramref name="incoming"/> and compares it with the stored entry, <paramref name="held"/>.</summary>
    public RecordVerdict Judge(ProvenEntry incoming, DocumentEntry? held, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(incoming);
        DocumentEntry entry = incoming.Entry;
        if (entry.Key.Network != Network)
            return RecordVerdict.ForeignNetwork;
        if (entry.Value.Utf8.Length > MaxValueBytes)
            return RecordVerdict.TooLarge;
        if (incoming.Proof.Level == ProofLevel.Forged)
            return RecordVerdict.Forged;
        if (entry.Key.Owner is { } owner && incoming.Proof.Signer?.SameBytes(owner) != true)
            return RecordVerdict.NotOwner;
        // Other peers can delete a peer's counter sum but cannot change it.
        if (entry is { Kind: DocumentKind.Counter, IsDeleted: false } && !IsOwnSum(entry, incoming.Proof))
            return RecordVerdict.NotOwner;
        if (entry.Time > now.ToUnixTimeMilliseconds() + (long)MaxAhead.TotalMilliseconds)
            return RecordVerdict.TooFarAhead;
        return held is null ? RecordVerdict.Accept : CompareWithStored(entry, held);
    }

    private static bool IsOwnSum(DocumentEntry entry, RecordProof proof) =>
        proof.Signer is { } signer && entry.Item.StartsWith(signer.ToString(), StringComparison.OrdinalIgnoreCase);

    private static RecordVerdict CompareWithStored(DocumentEntry entry, DocumentEntry held)
    {
        int order = DocumentOrder.Compare(entry, held);
        return order > 0 ? RecordVerdict.Accept
            : order == 0 ? RecordVerdict.Same
            : held.IsDeleted ? RecordVerdict.Tombstoned
            : held.Key.IsFrozen ? RecordVerdict.Frozen
            : RecordVerdict.Older;
    }
}
