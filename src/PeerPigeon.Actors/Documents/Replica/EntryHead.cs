using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The in-memory metadata of one version of an entry: enough to order, compare and list it. Its value may be only on disk.</summary>
internal sealed class EntryHead
{
    /// <summary>The minimum generation (<see cref="Life"/>) of an owned causal document. It identifies copies stripped of their causality.</summary>
    public const long CausalLife = 1 << 20;

    // The owner's id, between two separators.
    private const int OwnerPrefixLength = PeerId.TextLength + 2;

    private const ulong BelowLeaf = ulong.MaxValue / DocumentSlots.Leaves;

    /// <summary>The name as other members see it, with its owner.</summary>
    public required string Name { get; init; }

    public required DocumentKind Kind { get; init; }

    public required string Item { get; init; }

    /// <summary>Its position in the hash tree: a hash of its name, kind and item. All versions of an entry share it.</summary>
    public required ulong Place { get; init; }

    public required PeerId Writer { get; init; }

    public required long Time { get; init; }

    public required long Life { get; init; }

    public required ulong Fingerprint { get; init; }

    /// <inheritdoc cref="DocumentEntry.Id" />
    public required ulong Id { get; init; }

    /// <summary>Identifies the first version of its history. Version 0.2.0 preserves that, and drops <see cref="Causality"/>.</summary>
    public required ulong Lineage { get; init; }

    /// <summary>Identifies the previous version; 0 if there is none.</summary>
    public required ulong Parent { get; init; }

    /// <summary>Its size, as counted against <c>storage.bytes</c>.</summary>
    public required int Size { get; init; }

    public required int Parts { get; init; }

    public required EntryTraits Traits { get; init; }

    /// <summary>The causal metadata without its signature; null in the format of version 0.2.0.</summary>
    public required Causality? Causality { get; init; }

    /// <summary>For a removal, the origins that it deletes.</summary>
    public required RangeSet? Ended { get; init; }

    /// <summary>The listing metadata that this peer can decrypt.</summary>
    public EntryDescription Description { get; set; }

    /// <summary>The whole entry, while it is cached or not on the disk.</summary>
    public ProvenEntry? Entry { get; set; }

    /// <summary>Whether it is in the table.</summary>
    public bool IsHeld { get; set; }

    /// <summary>Whether it has been in the table, and is not any more.</summary>
    public bool IsRemoved { get; set; }

    public bool IsOnDisk { get; set; }

    /// <summary>Whether a former partner with a state directory had it. Only a peer without one tracks this.</summary>
    public bool IsOnOtherDisk { get; set; }

    public bool IsExpired { get; set; }

    public bool IsDeleted => Traits.HasFlag(EntryTraits.Deleted);

    public bool IsPrivate => Traits.HasFlag(EntryTraits.Private);

    public bool IsFrozen => Traits.HasFlag(EntryTraits.Frozen);

    public bool IsOwned => Traits.HasFlag(EntryTraits.Owned);

    /// <summary>Its name without the owner prefix. In a private network, it is not the label that the application uses.</summary>
    public ReadOnlySpan<char> StoredLabel => Name.AsSpan(IsOwned ? OwnerPrefixLength : 0);

    /// <summary>Whether it holds a value of the application. Tombstones, parts, removals and notes have no <see cref="Description"/>.</summary>
    public bool HasContent => !IsDeleted && Kind is not (DocumentKind.Part or DocumentKind.Removal or DocumentKind.Note);

    /// <summary>Whether it records a deletion, and so is accepted by a full store.</summary>
    public bool IsDeletion => IsDeleted || Kind is DocumentKind.Removal or DocumentKind.Cleared || RetirementNote.IsNote(this);

    /// <summary>Whether it belongs to durable messages, which are hidden from the application's documents and have their own limit.</summary>
    public bool IsQueued => !IsDeleted && QueueKey.IsReserved(StoredLabel);

    /// <summary>Whether it is a document, field or element that can have conflicting versions.</summary>
    public bool IsRegister => Kind is DocumentKind.Document or DocumentKind.Map or DocumentKind.Set && !IsFrozen;

    /// <summary>Whether it is an owned document whose causality was stripped by a peer of version 0.2.0 or a malicious peer.</summary>
    public bool IsStripped => Causality is null && Life >= CausalLife && this is { Kind: DocumentKind.Document, IsDeleted: false, IsOwned: true };

    public PeerId? Owner => IsOwned ? PeerId.Parse(Name.Substring(1, PeerId.TextLength)) : null;

    /// <summary>The full display name; null if it cannot be decrypted here.</summary>
    public string? DisplayName => IsOwned && Description.Label is { } label
        ? string.Concat(Name.AsSpan(0, OwnerPrefixLength), label)
        : Description.Label;

    /// <summary>The hybrid logical clock. An entry without causality has its time.</summary>
    public long Clock => Causality?.Clock ?? Math.Min(Time, Causality.MaxClock >> (Causality.LogicalBits + 1)) << Causality.LogicalBits;

    /// <summary>The date in its <see cref="Clock"/>, in milliseconds since 1970.</summary>
    public long ClockTime => Clock >> Causality.LogicalBits;

    public string Version => Fingerprint.ToString("x16", CultureInfo.InvariantCulture);

    public DocumentOrder.Position Position => new(Life, Time, IsDeleted, Writer, Fingerprint);

    public static EntryHead Of(ProvenEntry proven)
    {
        DocumentEntry entry = proven.Entry;
        return new()
        {
            Name = entry.Key.Name,
            Kind = entry.Kind,
            Item = entry.Item,
            Place = PlaceOf(entry.Key, entry.Kind, entry.Item),
            Writer = entry.Writer,
            Time = entry.Time,
            Life = entry.Life,
            Fingerprint = entry.Fingerprint,
            Id = entry.Id,
            Lineage = IdOf(entry.First),
            Parent = entry.Past.IsEmpty ? 0 : IdOf(entry.Past[0]),
            Size = (int)DocumentSlots.SizeOf(entry),
            Parts = entry.Parts,
            Traits = TraitsOf(entry),
            Causality = entry.Causality is { } causality ? causality with { Signature = null } : null,
            Ended = entry.Kind == DocumentKind.Removal ? RangeSet.Read(entry.Value) : null,
            Entry = proven,
        };
    }

    public static ulong PlaceOf(DhtKey key, DocumentKind kind = DocumentKind.Document, string item = "") =>
        DocumentSlots.NumberOf(new DocumentSlot(key.Stored, kind, item));

    /// <summary>Replaces the top bits of an id, so that it lies in the same hash tree leaf as a place.</summary>
    public static ulong InLeafOf(ulong place, ulong id) => (place & ~BelowLeaf) | (id & BelowLeaf);

    /// <summary>Derives an id from a version's writer and time. Its top bit is set, which distinguishes it from replica ids.</summary>
    public static ulong IdOf(PastVersion version)
    {
        Span<byte> writer = stackalloc byte[PeerId.ByteLength];
        version.Writer.CopyTo(writer);
        return (BinaryPrimitives.ReadUInt64BigEndian(writer) + unchecked((ulong)version.Time * 0x9E3779B97F4A7C15)) | (1UL << 63);
    }

    /// <summary>Whether an id in a version vector is a <see cref="Lineage"/> rather than a replica id.</summary>
    public static bool IsLineage(ulong replica) => replica >> 63 == 1 && replica != Causality.FloorReplica;

    /// <summary>Its row in the storage.</summary>
    public DocumentSlot SlotIn(NetworkName network) =>
        new(Causality is null ? $"{network.WireName}:{Name}" : DocumentEntry.VersionedKey($"{network.WireName}:{Name}", Id), Kind, Item);

    /// <summary>For a part, the place of its document; otherwise its own place.</summary>
    public ulong DocumentPlaceIn(NetworkName network) =>
        Kind == DocumentKind.Part ? DocumentSlots.NumberOf(new DocumentSlot($"{network.WireName}:{Name}", DocumentKind.Document, "")) : Place;

    private static EntryTraits TraitsOf(DocumentEntry entry) =>
        (entry.IsDeleted ? EntryTraits.Deleted : EntryTraits.None)
        | (entry.IsPrivate ? EntryTraits.Private : EntryTraits.None)
        | (entry.Key.IsOwned ? EntryTraits.Owned : EntryTraits.None)
        | (entry.Key.IsFrozen ? EntryTraits.Frozen : EntryTraits.None);
}

[Flags]
internal enum EntryTraits : byte
{
    None = 0,
    Deleted = 1,
    Private = 2,
    Owned = 4,
    Frozen = 8,
}

/// <summary>The metadata of an entry's value that listings need.</summary>
/// <param name="Label">The name without its owner; null if it is encrypted with a network key that this peer lacks.</param>
/// <param name="Number">For a document, the length of its value; for a counter's sum or its cleared marker, the amount.</param>
/// <param name="IsReadable">Whether this peer can read the value.</param>
/// <param name="HasOtherReaders">Whether a private document is granted to any peer.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct EntryDescription(string? Label, long Number, bool IsReadable, bool HasOtherReaders = false)
{
    /// <inheritdoc cref="Grants.Audience" />
    public PeerId[]? Audience { get; init; }
}
