using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Documents;

/// <summary>Formats document names, spaces and values for display.</summary>
internal static class DocumentText
{
    public const string DefaultBucket = "default";

    /// <summary>The storage of a bucket. A custom implementation of the mesh may have only the default one.</summary>
    /// <exception cref="MeshException">The name is invalid.</exception>
    public static IMeshStorage StorageOf(IPeerPigeonMesh mesh, string bucket) => bucket == DefaultBucket ? mesh.Storage : mesh.Storage.Bucket(bucket);

    /// <summary>The name of a space.</summary>
    public static string Of(DocumentSpace space) => space.ToString().ToLowerInvariant();

    /// <summary>Describes who can read and write a document that this peer creates in a space.</summary>
    public static string Meaning(DocumentSpace space) => space switch
    {
        DocumentSpace.Private => "only this peer can read and write",
        DocumentSpace.Public => "members can read, this peer can write",
        DocumentSpace.Shared => "members can read and write",
        _ => "members can read, written only once",
    };

    /// <summary>A value as indented JSON. Control and text direction characters are escaped, which does not change the value.</summary>
    public static string Of(JToken value) => JsonText.Of(value, Formatting.Indented);

    /// <summary>Splits a name into its label and its owner. The owner is null if every member may write the document.</summary>
    public static (string Label, PeerId? Owner) Split(NetworkName network, string name) =>
        DhtKey.TryName(network, name, out DhtKey? key, out _) ? (key.Label, key.Owner) : (name, null);

    /// <summary>Whether a peer may delete a document, and write it unless it is frozen. The writer of an owned document is its owner.</summary>
    public static bool IsFor(PeerId peer, Document document) =>
        Split(document.NetworkName, document.Name).Owner is null || document.Writer.SameBytes(peer);
}
