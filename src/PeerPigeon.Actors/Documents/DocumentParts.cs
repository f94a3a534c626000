using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Values that are too large for one entry: cut into parts, and checked as a whole when they are put together.</summary>
/// <remarks>
/// The document's own entry has <c>{"bytes":…,"sha256":…}</c>. The item of a part is the time and the writer of that entry, and the
/// part's number, so it says to which version it belongs.
/// </remarks>
internal static class DocumentParts
{
    private static readonly ProtocolLimits Unlimited = new() { MaxMessageBytes = int.MaxValue };      // a setting bounds them

    /// <summary>The parts of a value, as base64url.</summary>
    /// <param name="value">The value.</param>
    /// <param name="most">Bytes of one part.</param>
    public static IReadOnlyList<RawJson> Cut(RawJson value, int most)
    {
        List<RawJson> parts = [];
        for (ReadOnlyMemory<byte> rest = value.Utf8; !rest.IsEmpty; rest = rest[Math.Min(most, rest.Length)..])
            parts.Add(RawJson.FromString(Base64Url.EncodeToString(rest.Span[..Math.Min(most, rest.Length)])));
        return parts;
    }

    /// <summary>What the document's own entry has in place of the value.</summary>
    public static RawJson Describe(RawJson value) => RawJson.From(new JObject
    {
        ["bytes"] = value.Utf8.Length,
        ["sha256"] = Convert.ToHexStringLower(SHA256.HashData(value.Utf8.Span)),
    });

    /// <summary>The item of a part.</summary>
    /// <param name="time">When its document was written.</param>
    /// <param name="writer">By whom: two may write at the same time.</param>
    /// <param name="number">From 0.</param>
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

    /// <summary>Puts a value together.</summary>
    /// <param name="description">What <see cref="Describe"/> made.</param>
    /// <param name="parts">All parts, in order.</param>
    /// <param name="value">The value.</param>
    /// <returns>False: they are not what was cut.</returns>
    public static bool TryJoin(RawJson description, IEnumerable<RawJson> parts, out RawJson value)
    {
        value = default;
        List<byte> bytes = [];
        foreach (RawJson part in parts)
        {
            if (!part.TryGetString(out string? text) || !Base64Url.IsValid(text))
                return false;
            bytes.AddRange(Base64Url.DecodeFromChars(text));
        }

        byte[] all = [.. bytes];
        return description.ToToken() is JObject json && json["sha256"] is JValue { Value: string hash }
            && hash == Convert.ToHexStringLower(SHA256.HashData(all))
            && RawJson.TryParse(all, Unlimited, out value, out _);
    }

    /// <summary>How long a value is.</summary>
    public static long LengthOf(RawJson description) =>
        description.TryGetMember("bytes", out RawJson bytes)
        && long.TryParse(bytes.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out long length) ? length : 0;
}
