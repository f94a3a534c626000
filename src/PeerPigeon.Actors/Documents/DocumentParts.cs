using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Splits values that are too large for one entry into parts, and verifies their hash on reassembly.</summary>
/// <remarks>
/// The document's own entry has <c>{"bytes":…,"sha256":…}</c>. A part's item consists of that entry's time and writer and the part number, so it
/// identifies the version it belongs to.
/// </remarks>
internal static class DocumentParts
{
    private static readonly ProtocolLimits Unlimited = new() { MaxMessageBytes = int.MaxValue };      // a setting bounds them

    /// <summary>The parts of a value, as base64url.</summary>
    /// <param name="room">The maximum size of an entry's value in bytes.</param>
    public static IReadOnlyList<RawJson> Split(RawJson value, int room)
    {
        int maxBytes = (room - 64) / 4 * 3;
        List<RawJson> parts = [];
        for (ReadOnlyMemory<byte> rest = value.Utf8; !rest.IsEmpty; rest = rest[Math.Min(maxBytes, rest.Length)..])
            parts.Add(RawJson.FromString(Base64Url.EncodeToString(rest.Span[..Math.Min(maxBytes, rest.Length)])));
        return parts;
    }

    /// <summary>Creates the descriptor (length and hash) that the document's entry holds in place of the value.</summary>
    public static RawJson Describe(RawJson value) => RawJson.From(new JObject
    {
        ["bytes"] = value.Utf8.Length,
        ["sha256"] = Convert.ToHexStringLower(SHA256.HashData(value.Utf8.Span)),
    });

    /// <summary>Returns the item name of a part.</summary>
    /// <param name="time">The timestamp of its document.</param>
    /// <param name="writer">The document's writer, which distinguishes writes with the same timestamp.</param>
    /// <param name="number">The zero-based part number.</param>
    public static string ItemOf(long time, PeerId writer, int number) =>
        string.Create(CultureInfo.InvariantCulture, $"{PrefixOf(time, writer)}{number:0000}");

    /// <summary>Whether this is a part of that version of its document.</summary>
    public static bool Belongs(EntryHead part, EntryHead document) =>
        document.Parts > 0 && document.Writer.SameBytes(part.Writer)
        && part.Item.StartsWith(PrefixOf(document.Time, document.Writer), StringComparison.Ordinal);

    /// <summary>The places of the parts of a version, in order.</summary>
    public static IEnumerable<ulong> PlacesOf(DhtKey key, long time, PeerId writer, int parts) =>
        Enumerable.Range(0, parts).Select(number => EntryHead.PlaceOf(key, DocumentKind.Part, ItemOf(time, writer, number)));

    private static string PrefixOf(long time, PeerId writer) => string.Create(CultureInfo.InvariantCulture, $"{time}.{writer}.");

    /// <summary>Reassembles a value from its parts.</summary>
    /// <param name="description">The result of <see cref="Describe"/>.</param>
    /// <param name="parts">All parts, in order.</param>
    /// <returns>False if the parts do not match the descriptor.</returns>
    public static bool TryJoin(RawJson description, IReadOnlyList<RawJson> parts, out RawJson value)
    {
        value = default;
        var length = 0;
        foreach (RawJson part in parts)
        {
            if (part.Kind != RawJsonKind.String || !Base64Url.IsValid(TextOf(part), out int bytes))
                return false;
            length += bytes;
        }

        var all = new byte[length];
        length = 0;
        foreach (RawJson part in parts)
            length += Base64Url.DecodeFromUtf8(TextOf(part), all.AsSpan(length));
        if (description.ToToken() is not JObject json || json["sha256"] is not JValue { Value: string hash })
            return false;
        return hash == Convert.ToHexStringLower(SHA256.HashData(all)) && RawJson.TryParse(all, Unlimited, out value, out _);
    }

    /// <summary>The text of a JSON string in UTF-8. It is copied only if it has escapes.</summary>
    public static ReadOnlySpan<byte> TextOf(RawJson json) =>
        json.Utf8.Span.Contains((byte)'\\') && json.TryGetString(out string? text) ? Encoding.UTF8.GetBytes(text) : json.Utf8.Span[1..^1];

    /// <summary>Returns the value's length from its descriptor.</summary>
    public static long LengthOf(RawJson description) =>
        description.TryGetMember("bytes", out RawJson bytes)
        && long.TryParse(bytes.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out long length) ? length : 0;
}
