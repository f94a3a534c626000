using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The access mode of a document, which determines who can read and write it.</summary>
public enum DocumentSpace
{
    /// <summary>Only the owner can write it. The owner and the peers that it has granted access can read it.</summary>
    Private,

    /// <summary>Only the owner can write it. Every member can read it.</summary>
    Public,

    /// <summary>Every member can read and write it.</summary>
    Shared,

    /// <summary>Every member can read it, and it cannot be changed. The owner can delete it.</summary>
    Frozen,
}

/// <summary>Options for writing a document.</summary>
public sealed record StoreOptions
{
    /// <summary>The default options: an existing document keeps its space, and a new document is private.</summary>
    public static StoreOptions Default { get; } = new();

    /// <inheritdoc cref="Documents.VersionRequest.AsOf" />
    internal long? AsOf { get; init; }

    /// <summary>The versions of the conflicts that the caller has seen. The write fails if there is another one. Null accepts any.</summary>
    internal IReadOnlyList<string>? SeenConflicts { get; init; }

    /// <summary>Whether the document keeps its expiry if there is no <see cref="TimeToLive"/>.</summary>
    internal bool KeepsExpiry { get; init; }

    /// <summary>The access mode. If null, an existing document keeps its space, and a new document is private.</summary>
    public DocumentSpace? Space { get; init; }

    /// <summary>
    /// Makes the write conditional on the current <see cref="Document.Version"/>. An empty string requires that the document does not exist. If null,
    /// the write is unconditional.
    /// </summary>
    /// <remarks>The condition is checked against the local replica. A create-only write stays <see cref="Document.IsProvisional"/>.</remarks>
    public string? IfVersion { get; init; }

    /// <summary>
    /// The time after which the document is deleted unless it is written again. If null, it never expires. Each write sets it again, but
    /// an update without one keeps the expiry. A frozen document cannot expire.
    /// </summary>
    /// <value>More than zero, and at most 100 years.</value>
    public TimeSpan? TimeToLive
    {
        get;
        init => field = value is null || (value > TimeSpan.Zero && value <= TimeSpan.FromDays(36_500))
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "a time to live must be more than zero, and at most 100 years");
    }
}

/// <summary>Options that identify a document to read or delete.</summary>
public sealed record DocumentOptions
{
    /// <summary>The default options: a document of this peer, or otherwise a shared one.</summary>
    public static DocumentOptions Default { get; } = new();

    /// <summary>The owner of the document. Null for a document of this peer or a shared one.</summary>
    public PeerId? Owner { get; init; }

    /// <summary>The space to look in, or null for any space. Use it when a shared document has the same name as a document of this peer.</summary>
    public DocumentSpace? Space { get; init; }

    /// <summary>Makes a deletion conditional on the current version. If null, the deletion is unconditional.</summary>
    public string? IfVersion { get; init; }

    /// <inheritdoc cref="StoreOptions.SeenConflicts" />
    internal IReadOnlyList<string>? SeenConflicts { get; init; }
}

/// <summary>A stored JSON document and its metadata.</summary>
/// <param name="Name">The full name, including the owner if there is one. It identifies the document on every peer.</param>
/// <param name="Value">The value.</param>
/// <param name="Space">The access mode.</param>
/// <param name="Writer">The peer that wrote this version. It is authenticated only if <paramref name="Verified"/> is true.</param>
/// <param name="Timestamp">The time of the write by the writer's clock, in milliseconds since the Unix epoch.</param>
/// <param name="Version">The identifier of this version. It is the same on every member.</param>
/// <param name="NetworkName">The network that the document belongs to.</param>
/// <param name="Verified">Whether the document has a valid signature of <paramref name="Writer"/>.</param>
public sealed record Document(
    string Name, JToken Value, DocumentSpace Space, PeerId Writer, long Timestamp,
    string Version, NetworkName NetworkName, bool Verified)
{
    /// <summary>The value as a token tree, which is built on first use. <see cref="GetValue{T}"/> needs much less memory.</summary>
    [JsonConverter(typeof(ContentConverter))]
    public JToken Value { get => Json.Tree; init => Json = new(value); }

    // These are declared only to keep their place behind Value in serialized output.

    /// <summary>The access mode.</summary>
    public DocumentSpace Space { get; init; } = Space;

    /// <summary>The peer that wrote this version. It is authenticated only if <see cref="Verified"/> is true.</summary>
    public PeerId Writer { get; init; } = Writer;

    /// <summary>The time of the write by the writer's clock, in milliseconds since the Unix epoch.</summary>
    public long Timestamp { get; init; } = Timestamp;

    /// <summary>The identifier of this version. It is the same on every member.</summary>
    public string Version { get; init; } = Version;

    /// <summary>The network that the document belongs to.</summary>
    public NetworkName NetworkName { get; init; } = NetworkName;

    /// <summary>Whether the document has a valid signature of <see cref="Writer"/>.</summary>
    public bool Verified { get; init; } = Verified;

    internal LazyJson Json { get; private init; } = new(Value);

    /// <summary>The unverified metadata of a document that a PeerPigeon 1.1.3 peer stored; otherwise null.</summary>
    [JsonConverter(typeof(ContentConverter))]
    public JToken? Metadata { get; init; }

    /// <summary>The writers of up to 8 previous versions, newest first, as reported by the writers.</summary>
    public ImmutableArray<PastVersion> History { get; init; } = [];

    /// <summary>The peers that can read the document, if it is private.</summary>
    public ImmutableArray<PeerId> Readers { get; init; } = [];

    /// <summary>The versions that were written concurrently with this one and lost to it.</summary>
    /// <remarks>
    /// The next <c>StoreAsync</c> replaces them all. Until then, <c>UpdateAsync</c> fails. Concurrent edits of a shared document conflict even if
    /// their results are equal, because each may have added 1. A default is never listed.
    /// </remarks>
    public ImmutableArray<Document> Conflicts { get; init; } = [];

    /// <summary>The expiry time in milliseconds since the Unix epoch, or null if the document never expires.</summary>
    public long? Expires { get; init; }

    /// <summary>
    /// Whether this version is a default, or was written on condition that the document did not exist. It loses to every ordinary write that another
    /// member has made.
    /// </summary>
    public bool IsProvisional { get; init; }

    /// <summary>Deserializes the value to <typeparamref name="T"/> with the serializer of the mesh.</summary>
    /// <exception cref="Newtonsoft.Json.JsonException">The value cannot be converted to that type.</exception>
    public T? GetValue<T>() => EnumValues.ReadStored<T>(Json.Raw);
}

/// <summary>The result of updating a document.</summary>
/// <param name="Document">The current document, or null if it does not exist.</param>
/// <param name="IsConflict">Whether the caller's <see cref="StoreOptions.IfVersion"/> did not match, so that nothing was written.</param>
public sealed record DocumentUpdate(Document? Document, bool IsConflict);

/// <summary>The filter and paging options for listing documents.</summary>
public sealed record DocumentQuery
{
    /// <summary>The prefix that names must start with. The owner part of a full name is ignored.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>The owner to filter by. If null, the documents of all owners and the shared documents are listed.</summary>
    public PeerId? Owner { get; init; }

    /// <summary>The space to filter by, or null for all spaces.</summary>
    public DocumentSpace? Space { get; init; }

    /// <summary>The <see cref="DocumentPage.Next"/> value of the previous page, or null for the first page.</summary>
    public string? After { get; init; }

    /// <summary>The maximum number of documents in the page. From 1 to 1,000; the default is 100.</summary>
    public int Limit { get; init; } = 100;
}

/// <summary>The metadata of a listed document, without its value.</summary>
/// <param name="Name">The full name, including the owner if there is one.</param>
/// <param name="Space">The access mode.</param>
/// <param name="Writer">The peer that wrote this version.</param>
/// <param name="Timestamp">The time of the write, in milliseconds since the Unix epoch.</param>
/// <param name="Version">The identifier of this version.</param>
/// <param name="Bytes">The size of the value as JSON, after encryption if it is encrypted.</param>
/// <param name="IsReadable">Whether this peer can read it.</param>
public sealed record DocumentInfo(
    string Name, DocumentSpace Space, PeerId Writer, long Timestamp, string Version, long Bytes, bool IsReadable)
{
    /// <summary>The number of bytes that this peer has received. The document can be read once all bytes have arrived.</summary>
    public long Arrived { get; init; } = Bytes;
}

/// <summary>One page of a document listing.</summary>
/// <param name="Documents">The documents, ordered by name without the owner part.</param>
/// <param name="Next">The value of <see cref="DocumentQuery.After"/> for the next page, or null if this is the last page.</param>
public sealed record DocumentPage(ImmutableArray<DocumentInfo> Documents, string? Next)
{
    /// <summary>
    /// The number of documents that cannot be listed because their names are encrypted with a network key that this peer does not have.
    /// </summary>
    public int Unreadable { get; init; }

    /// <summary>Where each document is stored, so that a watch need not resolve its name again.</summary>
    internal ImmutableArray<ulong> Places { get; init; } = [];
}

/// <summary>A notification that a document was written or deleted.</summary>
/// <param name="Name">The full name, including the owner if there is one.</param>
/// <param name="Document">The current document, or null if it was deleted or this peer cannot read it.</param>
/// <param name="IsDeleted">Whether it was deleted.</param>
public sealed record DocumentChange(string Name, Document? Document, bool IsDeleted);
