using System.Globalization;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>What an entry of a document means to the application.</summary>
internal static class DocumentFacts
{
    /// <summary>The document, with what of it can be read here.</summary>
    public static Document Of(NetworkName network, ProvenEntry held, OpenedEntry opened)
    {
        BrowserDocument? browsers = BrowserDocument.TryRead(opened.Value, out BrowserDocument? read) ? read : null;
        return new(
            DocumentSecrecy.Show(held.Entry.Key, opened.Label), browsers?.Value ?? opened.Value.ToToken(), SpaceOf(held.Entry), held.Entry.Writer,
            held.Entry.Time, VersionOf(held.Entry), network, held.Proof.Level == ProofLevel.Verified)
        {
            Readers = [.. opened.Readers?.Keys.Select(reader => reader.Id) ?? []],
            Metadata = browsers?.Metadata,
            History = held.Entry.Past,
        };
    }

    /// <summary>Names a version.</summary>
    public static string VersionOf(DocumentEntry entry) => entry.Fingerprint.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>Who reads and writes an entry.</summary>
    public static DocumentSpace SpaceOf(DocumentEntry entry) => entry switch
    {
        { Key.IsFrozen: true } => DocumentSpace.Frozen,
        { IsPrivate: true } => DocumentSpace.Private,
        { Key.IsOwned: true } => DocumentSpace.Public,
        _ => DocumentSpace.Shared,
    };
}
