using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

/// <summary>The named buckets that a member keeps: <c>*</c> for all, or their ids, of six bytes each, big-endian, in base64url.</summary>
internal sealed record AnnouncedBuckets
{
    /// <summary>Beside the largest profile, this many ids leave room in an announcement for a path of about 25 hops.</summary>
    public const int MaxCount = 128;

    public const ulong MaxId = (1UL << (8 * IdBytes)) - 1;

    public const int MaxTextLength = MaxCount * IdCharacters;

    private const int IdBytes = 6, IdCharacters = 8;

    private AnnouncedBuckets(string text, ImmutableArray<ulong> ids)
    {
        Text = text;
        Ids = ids;
    }

    public static AnnouncedBuckets All { get; } = new("*", []);

    public string Text { get; }

    /// <summary>The ids in ascending order; empty for <see cref="All"/>.</summary>
    public ImmutableArray<ulong> Ids { get; }

    public bool IsAll => Ids.IsEmpty;

    /// <returns>Null if there are no ids.</returns>
    public static AnnouncedBuckets? Of(IEnumerable<ulong> ids)
    {
        ImmutableArray<ulong> sorted = [.. ids.Distinct().Order()];
        return sorted.IsEmpty ? null : new(string.Concat(sorted.Select(Encode)), sorted);

        static string Encode(ulong id)
        {
            Span<byte> bytes = stackalloc byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64BigEndian(bytes, id);
            return Base64Url.EncodeToString(bytes[^IdBytes..]);
        }
    }

    /// <returns>Null if the text is absent or in an unknown format, so that a later version can extend it.</returns>
    public static AnnouncedBuckets? Read(RawJson json)
    {
        if (json.IsAbsent || !json.TryGetString(out string? text))
            return null;
        if (text == All.Text)
            return All;
        if (text.Length > MaxTextLength || !Base64Url.IsValid(text, out int length) || length % IdBytes != 0)
            return null;
        return Of(Base64Url.DecodeFromChars(text).Chunk(IdBytes).Select(id => BinaryPrimitives.ReadUInt64BigEndian([0, 0, .. id])));
    }

    public bool Contains(ulong id) => IsAll || Ids.BinarySearch(id) >= 0;

    public bool Equals(AnnouncedBuckets? other) => Text == other?.Text;

    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);
}
