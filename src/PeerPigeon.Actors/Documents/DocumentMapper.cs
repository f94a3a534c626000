using System.Globalization;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Converts stored entries to the public <see cref="Document"/> model.</summary>
internal static class DocumentMapper
{
    /// <summary>Creates a document from an entry and its decrypted content.</summary>
    public static Document Of(NetworkName network, ProvenEntry held, OpenedEntry opened)
    {
        DocumentEntry entry = held.Entry;
        LegacyDocument? legacy = LegacyDocument.TryRead(opened.Value, out LegacyDocument? read) ? read : null;
        return new(
            DocumentEncryption.DisplayName(entry.Key, opened.Label), legacy?.Value ?? RawTokens.Of(opened.Value),
            SpaceOf(entry.Key.IsFrozen, entry.IsPrivate, entry.Key.IsOwned), entry.Writer, entry.Time,
            entry.Fingerprint.ToString("x16", CultureInfo.InvariantCulture), network, held.Proof.Level == ProofLevel.Verified)
        {
            Readers = [.. opened.Grants?.Keys.Keys.Select(reader => reader.Id) ?? []],
            Metadata = legacy?.Metadata,
            History = entry.Past,
            Expires = entry.Causality is { Expires: > 0 } ? entry.Causality.Expires : null,
            IsProvisional = entry.Causality?.IsProvisional == true,
        };
    }

    /// <summary>Returns the space of an entry, which determines who may read and write it.</summary>
    public static DocumentSpace SpaceOf(EntryHead head) => SpaceOf(head.IsFrozen, head.IsPrivate, head.IsOwned);

    private static DocumentSpace SpaceOf(bool isFrozen, bool isPrivate, bool isOwned)
    {
        if (isFrozen)
            return DocumentSpace.Frozen;
        if (isPrivate)
            return DocumentSpace.Private;
        return isOwned ? DocumentSpace.Public : DocumentSpace.Shared;
    }
}
