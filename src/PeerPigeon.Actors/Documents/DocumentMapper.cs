using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Converts stored entries to the public <see cref="Document"/> model.</summary>
internal static class DocumentMapper
{
    /// <summary>Creates a document from an entry and its decrypted content.</summary>
    public static Document Of(NetworkName network, EntryHead head, ProvenEntry held, OpenedEntry opened)
    {
        DocumentEntry entry = held.Entry;
        LegacyDocument? legacy = LegacyDocument.TryRead(opened.Value, out LegacyDocument? read) ? read : null;
        return new(
            DocumentEncryption.DisplayName(entry.Key, opened.Label), legacy?.Value ?? RawTokens.Of(opened.Value),
            SpaceOf(head), entry.Writer, entry.Time, head.Version, network, held.Proof.Level == ProofLevel.Verified)
        {
            Readers = [.. opened.Grants?.Keys.Keys.Select(reader => reader.Id) ?? []],
            Metadata = legacy?.Metadata,
            History = entry.Past,
            Expires = entry.Causality is { Expires: > 0 } ? entry.Causality.Expires : null,
            IsProvisional = entry.Causality?.IsProvisional == true,
        };
    }

    /// <summary>Returns the space of an entry, which determines who may read and write it.</summary>
    public static DocumentSpace SpaceOf(EntryHead head) => head switch
    {
        { IsFrozen: true } => DocumentSpace.Frozen,
        { IsPrivate: true } => DocumentSpace.Private,
        { IsOwned: true } => DocumentSpace.Public,
        _ => DocumentSpace.Shared,
    };
}
