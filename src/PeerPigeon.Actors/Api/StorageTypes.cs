using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Who reads and writes a document.</summary>
public enum DocumentSpace
{
    /// <summary>Its owner writes it, and reads it with whom it grants that.</summary>
    Private,

    /// <summary>Everybody in the network reads it, its owner writes it.</summary>
    Public,

    /// <summary>Everybody in the network reads and writes it.</summary>
    Shared,

    /// <summary>Everybody in the network reads it, and nobody changes it. Its owner can delete it.</summary>
    Frozen,
}

/// <summary>How a document is written.</summary>
public sealed record StoreOptions
{
    /// <summary>As it was, or private.</summary>
    public static StoreOptions Default { get; } = new();

    /// <summary>Who reads and writes it; null: as the document that is there, and private if there is none.</summary>
    public DocumentSpace? Space { get; init; }

    /// <summary>
    /// Write only if this version is there (<see cref="Document.Version"/>); empty: only if there is none. Null: whatever is there.
    /// </summary>
    /// <remarks>It is checked against what this peer has. See <see cref="Document.IsProvisional"/> for a peer that has not caught up.</remarks>
    public string? IfVersion { get; init; }

    /// <summary>After so long the document is deleted, unless it is written again; null: never. Each write sets it again.</summary>
    /// <value>More than zero, and at most 100 years.</value>
    public TimeSpan? TimeToLive
    {
        get;
        init => field = value is null || (value > TimeSpan.Zero && value <= TimeSpan.FromDays(36_500))
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "a time to live must be more than zero, and at most 100 years");
    }
}

/// <summary>Which document is meant.</summary>
public sealed record DocumentOptions
{
    /// <summary>One of this peer, or a shared one.</summary>
    public static DocumentOptions Default { get; } = new();

    /// <summary>Whose document it is; null: this peer's, or a shared one.</summary>
    public PeerId? Owner { get; init; }

    /// <summary>In which space it is; null: in whichever there is one. A shared document may have the name of one of this peer's own.</summary>
    public DocumentSpace? Space { get; init; }

    /// <summary>For a deletion: only if this version is there. Null: whatever is there.</summary>
    public string? IfVersion { get; init; }
}

/// <summary>A document.</summary>
/// <param name="Name">The name in full: with its owner, if it has one. Reads it from everywhere.</param>
/// <param name="Value">The value.</param>
/// <param name="Space">Who reads and writes it.</param>
/// <param name="Writer">Who wrote this version; proven only if <paramref name="Verified"/>.</param>
/// <param name="Timestamp">When, by the writer's clock: milliseconds since 1970.</param>
/// <param name="Version">Names this version; the same at every member.</param>
/// <param name="NetworkName">The network in which it is.</param>
/// <param name="Verified">Whether a valid signature by the key behind <paramref name="Writer"/> covers it.</param>
public sealed record Document(
    string Name, [property: JsonConverter(typeof(ContentConverter))] JToken Value, DocumentSpace Space, PeerId Writer, long Timestamp,
    string Version, NetworkName NetworkName, bool Verified)
{
    /// <summary>Of a document that a tab of PeerPigeon 1.1.3 stored: what the tab says about it, unproven. Else null.</summary>
    [JsonConverter(typeof(ContentConverter))]
    public JToken? Metadata { get; init; }

    /// <summary>Who wrote the versions before this one, the last one first, at most 8; as their writers say.</summary>
    public ImmutableArray<PastVersion> History { get; init; } = [];

    /// <summary>Of a private document: who can read it.</summary>
    public ImmutableArray<PeerId> Readers { get; init; } = [];

    /// <summary>Other values that were written without knowing of this one, and lose to it. The next write replaces them all.</summary>
    public ImmutableArray<Document> Conflicts { get; init; } = [];

    /// <summary>When its time to live ends, in milliseconds since 1970; null: never.</summary>
    public long? Expires { get; init; }

    /// <summary>
    /// Whether it was created on condition that there is none, before its writer had compared with a member. It loses to any that exists elsewhere.
    /// </summary>
    public bool IsProvisional { get; init; }

    /// <summary>The value as a type of your own, read by Newtonsoft.Json.</summary>
    /// <exception cref="Newtonsoft.Json.JsonException">It is something else.</exception>
    public T? GetValue<T>() => ExactTokenReader.Read<T>(Value);
}

/// <summary>What became of an update.</summary>
/// <param name="Document">The document as it is now; null: there is none.</param>
/// <param name="IsConflict">Whether somebody else wrote it meanwhile, and the change was not written.</param>
public sealed record DocumentUpdate(Document? Document, bool IsConflict);

/// <summary>Which documents are listed.</summary>
public sealed record DocumentQuery
{
    /// <summary>What the names begin with, owners left out.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>Whose documents; null: everybody's, and the shared ones.</summary>
    public PeerId? Owner { get; init; }

    /// <summary>Only those of this space; null: of all.</summary>
    public DocumentSpace? Space { get; init; }

    /// <summary>Where the last page ended: its <see cref="DocumentPage.Next"/>. Null: the first page.</summary>
    public string? After { get; init; }

    /// <summary>How many at most, 1 to 1,000.</summary>
    public int Limit { get; init; } = 100;
}

/// <summary>A listed document, without its value.</summary>
/// <param name="Name">The name in full.</param>
/// <param name="Space">Who reads and writes it.</param>
/// <param name="Writer">Who wrote this version.</param>
/// <param name="Timestamp">When: milliseconds since 1970.</param>
/// <param name="Version">Names this version.</param>
/// <param name="Bytes">Of the value as JSON, encrypted where it is.</param>
/// <param name="IsReadable">Whether this peer can read it.</param>
public sealed record DocumentInfo(
    string Name, DocumentSpace Space, PeerId Writer, long Timestamp, string Version, long Bytes, bool IsReadable)
{
    /// <summary>How many of the bytes are here. Fewer than all: the others are on their way, and then the document can be read.</summary>
    public long Arrived { get; init; } = Bytes;
}

/// <summary>A page of a list.</summary>
/// <param name="Documents">By name, owners left out.</param>
/// <param name="Next">What the next query says as <see cref="DocumentQuery.After"/>; null: this was the last page.</param>
public sealed record DocumentPage(ImmutableArray<DocumentInfo> Documents, string? Next)
{
    /// <summary>Documents that no list has, because their names are encrypted with a network key that this peer lacks.</summary>
    public int Unreadable { get; init; }
}

/// <summary>A document has changed.</summary>
/// <param name="Name">The name in full.</param>
/// <param name="Document">As it is now; null: it was deleted, or this peer cannot read it.</param>
/// <param name="IsDeleted">Whether it was deleted.</param>
public sealed record DocumentChange(string Name, Document? Document, bool IsDeleted);
