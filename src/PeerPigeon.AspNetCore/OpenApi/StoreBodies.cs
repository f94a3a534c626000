using System.ComponentModel;
using System.Text.Json.Nodes;

namespace PeerPigeon.AspNetCore;

// The shapes of answers about maps, sets, counters and the store, for the OpenAPI document.

[Description("A map, a set or a counter.")]
internal sealed record CollectionBody(
    [property: Description("Its name.")] string Name,
    [property: Description("Of a map an object, of a set an array, of a counter a number; with `field` that field's value.")] JsonNode? Value,
    [property: Description("With `field`: concurrent values that lose to this one; left out otherwise.")] JsonNode?[]? Conflicts);

[Description("What became of a change of a map, a set or a counter.")]
internal sealed record CollectionChangedBody(
    [property: Description("False: the element that was added was there, or what was removed was not.")] bool Changed);

[Description("The store of documents.")]
internal sealed record StoreBody(
    [property: Description("The network of the documents.")] string NetworkName,
    [property: Description("pending, or why the peer counts as caught up: compared, alone or timed-out.")] string CatchUp,
    [property: Description("Changes made here that no other member is known to have.")] int Pending,
    [property: Description("Documents, parts and items.")] int Entries,
    [property: Description("storage.documents.")] int MaxEntries,
    [property: Description("What all entries take.")] long Bytes,
    [property: Description("storage.bytes.")] long MaxBytes,
    [property: Description("What takes them, the largest first.")] StoreShareBody[] Shares,
    [property: Description("Ids of the peers whose documents this one does not keep.")] string[] Blocked);

[Description("One map, set or counter; or all documents of one owner, all shared documents, or all records of deletions.")]
internal sealed record StoreShareBody(
    [property: Description("document, map, set, counter or removal.")] string Kind,
    [property: Description("Of a map, set or counter; else null, also if this peer lacks the key to read it.")] string? Name,
    [property: Description("Of owned documents; else null.")] string? Owner,
    [property: Description("Documents or items.")] int Entries,
    [property: Description("What they take.")] long Bytes);

[Description("What became of blocking an owner.")]
internal sealed record OwnerBlockedBody([property: Description("Documents that were dropped from this peer.")] int Dropped);

[Description("What became of a re-encryption.")]
internal sealed record ReencryptedBody(
    [property: Description("Documents and items that were encrypted with the newest key.")] int Rewritten,
    [property: Description("Those that still need an earlier key.")] StaleEntryBody[] Left);

[Description("A document or an item that is encrypted with an earlier network key.")]
internal sealed record StaleEntryBody(
    [property: Description("document, map, set or counter.")] string Kind,
    [property: Description("Its name in full; null if this peer lacks that key.")] string? Name,
    [property: Description("The id of its owner, or else of its writer.")] string Writer);
