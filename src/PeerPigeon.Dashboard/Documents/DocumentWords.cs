using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Documents;

/// <summary>Documents as a person reads them.</summary>
internal static class DocumentWords
{
    /// <summary>The name of a space.</summary>
    public static string Of(DocumentSpace space) => space.ToString().ToLowerInvariant();

    /// <summary>Who reads and writes the documents of a space that this peer makes.</summary>
    public static string Meaning(DocumentSpace space) => space switch
    {
        DocumentSpace.Private => "this peer alone reads and writes it",
        DocumentSpace.Public => "everybody reads it, this peer writes it",
        DocumentSpace.Shared => "everybody reads and writes it",
        _ => "everybody reads it, nobody changes it",
    };

    /// <summary>A value as JSON of many lines. What cannot be seen in it is written out, and reads as the same value.</summary>
    public static string Of(JToken value) => JsonText.Of(value, Formatting.Indented);

    /// <summary>A name without its owner, and the owner; null: everybody may write it.</summary>
    public static (string Label, PeerId? Owner) Split(NetworkName network, string name) =>
        DhtKey.TryName(network, name, out DhtKey? key, out _) ? (key.Label, key.Owner) : (name, null);

    /// <summary>Whether a peer may delete a document, and write it unless it is frozen. Who has an owned one written is its owner.</summary>
    public static bool IsFor(PeerId peer, Document document) =>
        Split(document.NetworkName, document.Name).Owner is null || document.Writer.SameBytes(peer);
}
