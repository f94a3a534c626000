using System.Buffers;
using System.Collections.Immutable;
using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>The syntax, limits and binary form of a message's headers.</summary>
internal static class MessageHeaders
{
    public const int MaxCount = 128, MaxBytes = 16 * 1024;

    public static ImmutableSortedDictionary<string, string> None { get; } = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>Returns why the headers cannot be sent, or null if they can.</summary>
    public static string? Validate(IReadOnlyCollection<KeyValuePair<string, string>> headers)
    {
        if (headers.Count > MaxCount)
            return $"there are {headers.Count} headers, and the limit is {MaxCount}; move some into the value";
        long bytes = 0;
        foreach ((string name, string? value) in headers)
        {
            if (string.IsNullOrEmpty(name) || name.AsSpan().ContainsAnyExceptInRange('!', '~') || name.AsSpan().ContainsAny(':', '='))
                return $"header name {Labels.Quote(name ?? "")} is not valid; use printable ASCII without spaces, ':' or '='";
            if (value is null || Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(value)) != value)
                return $"the value of header {Labels.Quote(name)} is null or has an unpaired surrogate; use valid text";
            bytes += name.Length + Encoding.UTF8.GetByteCount(value);
        }

        return bytes > MaxBytes ? $"the headers have {bytes} bytes, and the limit is {MaxBytes}; move some into the value" : null;
    }

    public static void Write(ArrayBufferWriter<byte> output, ImmutableSortedDictionary<string, string> headers)
    {
        output.WriteNumber(headers.Count);
        foreach ((string name, string value) in headers)
        {
            output.WriteText(name);
            output.WriteText(value);
        }
    }

    /// <returns>Null if they are malformed.</returns>
    public static ImmutableSortedDictionary<string, string>? Read(ref BinaryFieldReader fields)
    {
        ImmutableSortedDictionary<string, string> headers = None;
        for (long count = fields.ReadNumber(MaxCount); count > 0; count--)
            headers = headers.SetItem(fields.ReadText(MaxBytes), fields.ReadText(MaxBytes));
        return fields.HasFailed || Validate(headers) is not null ? null : headers;
    }

    /// <summary>The same, but it returns the headers of an earlier message if they are equal.</summary>
    public static ImmutableSortedDictionary<string, string>? Read(ref BinaryFieldReader fields, ImmutableSortedDictionary<string, string> earlier)
    {
        BinaryFieldReader ahead = fields;
        bool isSame = ahead.ReadNumber(MaxCount) == earlier.Count;
        foreach ((string name, string value) in earlier)
            isSame = isSame && Ascii.Equals(ahead.ReadBlock().Span, name) && Ascii.Equals(ahead.ReadBlock().Span, value);
        if (!isSame || ahead.HasFailed)
            return Read(ref fields);
        fields = ahead;
        return earlier;
    }
}
