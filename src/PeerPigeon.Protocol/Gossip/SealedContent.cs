using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>The end-to-end encrypted content of a direct message: <c>{"sealed":{…}}</c>, using HPKE (RFC 9180).</summary>
/// <param name="Key">The id of the addressee's key: <see cref="NameLength"/> characters.</param>
/// <param name="Share">The sender's encapsulated key (<c>enc</c>).</param>
/// <param name="Number">The message's sequence number under this encapsulated key.</param>
/// <param name="Data">The encrypted content with its tag.</param>
internal sealed record SealedContent(string Key, ReadOnlyMemory<byte> Share, long Number, ReadOnlyMemory<byte> Data)
{
    /// <summary>Characters of a key's name: the first 12 bytes of the SHA-256 of its point, base64url.</summary>
    public const int NameLength = 16;

    private const string FieldName = "sealed";
    private static readonly JsonFieldNames Outer = new(FieldName), Names = new("key", "share", "number", "data", "packed");

    /// <summary>Whether the content was compressed (raw deflate, RFC 1951) before it was encrypted.</summary>
    public bool IsPacked { get; init; }

    /// <summary>The content of the frame.</summary>
    public RawJson Encode()
    {
        var output = new JsonOutput(256 + (Data.Length * 4 / 3));
        output.Open('{');
        output.Name("sealed"u8);
        output.Open('{');
        output.Text("key"u8, Key);
        output.Text("share"u8, Base64Url.EncodeToString(Share.Span));
        output.Integer("number"u8, Number);
        output.Text("data"u8, Base64Url.EncodeToString(Data.Span));
        if (IsPacked)
            output.Boolean("packed"u8, true);
        output.Close('}');
        output.Close('}');
        return new(output.ToArray());
    }

    /// <summary>Parses encrypted content. Content in any other form is plaintext, and returns false.</summary>
    public static bool TryRead(RawJson content, [NotNullWhen(true)] out SealedContent? read)
    {
        read = null;
        if (content.Kind != RawJsonKind.Object || !content.Utf8.Span.StartsWith("{\"sealed\":{"u8))
            return false;
        var outer = new JsonFieldReader(content, Outer, stackalloc JsonSlice[Outer.Count]);
        RawJson inner = outer.Raw(FieldName);
        if (!outer.Done(out _) || inner.Kind != RawJsonKind.Object)
            return false;
        var fields = new JsonFieldReader(inner, Names, stackalloc JsonSlice[Names.Count]);
        string key = fields.Text("key", NameLength), share = fields.Text("share", ProtocolLimits.MaxKeyLength);
        string data = fields.Text("data", ProtocolLimits.Default.MaxFrameBytes);
        long number = fields.Integer("number", 0);
        bool isPacked = fields.IsTrue("packed");
        if (!fields.Done(out _) || key.Length != NameLength || !Base64Url.IsValid(share) || !Base64Url.IsValid(data))
            return false;
        read = new(key, Base64Url.DecodeFromChars(share), number, Base64Url.DecodeFromChars(data)) { IsPacked = isPacked };
        return true;
    }
}
