using System.Buffers;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>Reads and validates the known fields of one JSON object. After the first error, every field reads as its default.</summary>
/// <remarks>A record can therefore be read in one expression, followed by one call to <see cref="Done"/> to check for errors.</remarks>
internal ref partial struct JsonFieldReader
{
    private readonly ReadOnlyMemory<byte> _source;
    private readonly ReadOnlySpan<byte> _utf8;
    private readonly JsonFieldNames _names;
    private readonly ReadOnlySpan<JsonSlice> _slots;
    private readonly int _unknown;
    private Rejection _fault;

    /// <summary>Opens a value that is validated already.</summary>
    public JsonFieldReader(RawJson value, JsonFieldNames names, Span<JsonSlice> slots)
        : this(value.Utf8, names, slots, ProtocolLimits.DeepestNesting, ProtocolLimits.Default.MaxMembers)
    {
    }

    /// <summary>Opens valid UTF-8 that has not been validated as JSON yet.</summary>
    public JsonFieldReader(ReadOnlyMemory<byte> utf8, JsonFieldNames names, Span<JsonSlice> slots, int maxDepth, int maxMembers)
    {
        _source = utf8;
        _utf8 = utf8.Span;
        _names = names;
        _slots = slots;
        if (_utf8.IsEmpty)
        {
            slots.Clear();
            _fault = new(RejectReason.MissingMember, "data is missing");
            return;
        }

        JsonFieldScan.TryRun(_utf8, names, slots, maxDepth, maxMembers, out _unknown, out _fault);
    }

    public readonly bool Done(out Rejection rejection)
    {
        rejection = _fault;
        return _fault.Reason == RejectReason.None;
    }

    /// <summary>Like <see cref="Done(out Rejection)"/>, and sets the result to null if there was an error.</summary>
    public readonly bool Done<T>([NotNullWhen(true)] ref T? read, out Rejection rejection) where T : class
    {
        if (Done(out rejection))
            return read is not null;
        read = null;
        return false;
    }

    public void Refuse(RejectReason reason, string detail)
    {
        if (_fault.Reason == RejectReason.None)
            _fault = new(reason, detail);
    }

    public readonly RawJson Raw(string fieldName)
    {
        JsonSlice slice = Slot(fieldName);
        return slice.IsAbsent ? default : new(_source.Slice(slice.Start, slice.Length));
    }

    public readonly bool IsTrue(string fieldName) => Slot(fieldName).Kind == RawJsonKind.True;

    public bool? OptionalBoolean(string fieldName)
    {
        JsonSlice slice = Slot(fieldName);
        if (IsNothing(slice))
            return null;
        if (slice.Kind is RawJsonKind.True or RawJsonKind.False)
            return slice.Kind == RawJsonKind.True;
        Refuse(RejectReason.WrongType, $"{fieldName} is a JSON {slice.Kind}, not a boolean");
        return null;
    }

    public string Text(string fieldName, int max) => OptionalText(fieldName, max) ?? Missing(fieldName, "");

    public string? OptionalText(string fieldName, int max) => TextOf(Slot(fieldName), fieldName, max);

    /// <summary>Reads a required string. An empty string counts as missing, as in JavaScript.</summary>
    /// <param name="max">UTF-16 units at most.</param>
    /// <param name="known">Expected values, which are returned without allocating.</param>
    public string NonEmptyText(string fieldName, int max, JsonFieldNames? known = null) =>
        TextOf(Slot(fieldName), fieldName, max, known) is { Length: > 0 } text ? text : Missing(fieldName, "");

    public string Token(string fieldName) => OptionalToken(fieldName) ?? Missing(fieldName, "");

    public string? OptionalToken(string fieldName) => Base64Url(fieldName, ProtocolLimits.MinTokenLength, ProtocolLimits.MaxTokenLength);

    public string Key(string fieldName) => Base64Url(fieldName, 1, ProtocolLimits.MaxKeyLength) ?? Missing(fieldName, "");

    /// <summary>Returns <paramref name="previous"/> without allocating, if the field repeats that earlier result.</summary>
    public string Key(string fieldName, string? previous) =>
        previous is not null && Slot(fieldName) is { Kind: RawJsonKind.String } slice && System.Text.Ascii.Equals(slice.BodyOf(_utf8), previous)
            ? previous
            : Key(fieldName);

    public long Integer(string fieldName, long min = -JsonNumber.MaxSafeInteger, long max = JsonNumber.MaxSafeInteger) =>
        OptionalInteger(fieldName, min, max) ?? Missing(fieldName, 0L);

    public long? OptionalInteger(string fieldName, long min = -JsonNumber.MaxSafeInteger, long max = JsonNumber.MaxSafeInteger)
    {
        JsonSlice slice = Slot(fieldName);
        if (IsNothing(slice))
            return null;
        if (slice.Kind != RawJsonKind.Number)
            Refuse(RejectReason.WrongType, $"{fieldName} is a JSON {slice.Kind}, not a number");
        else if (JsonNumber.TryInteger(slice.Of(_utf8), min, max, out long value))
            return value;
        else
            Refuse(RejectReason.BadNumber, $"{fieldName} must be an integer from {min} to {max}");
        return null;
    }

    public int? OptionalInt(string fieldName, int min = 0, int max = int.MaxValue) => (int?)OptionalInteger(fieldName, min, max);

    public int Int(string fieldName, int min = 0, int max = int.MaxValue) => (int)Integer(fieldName, min, max);

    public PeerId Peer(string fieldName) => OptionalPeer(fieldName) ?? Missing(fieldName, default(PeerId));

    /// <summary>A peer id; null and the empty string count as absent, as they do in JavaScript.</summary>
    public PeerId? OptionalPeer(string fieldName)
    {
        JsonSlice slice = Slot(fieldName);
        return IsFalsy(slice) ? null : PeerOf(slice, fieldName);
    }

    public NetworkName? OptionalNetwork(string fieldName)
    {
        JsonSlice slice = Slot(fieldName);
        if (IsFalsy(slice))
            return null;
        if (slice.Kind != RawJsonKind.String)
            Refuse(RejectReason.WrongType, $"{fieldName} is a JSON {slice.Kind}, not a string");
        else if (NetworkNameCache.TryRead(slice.BodyOf(_utf8), slice.Escaped, out NetworkName network, out string? error))
            return network;
        else
            Refuse(RejectReason.BadNetworkName, error);
        return null;
    }

    /// <summary>The raw text of the unknown fields, joined by commas.</summary>
    public readonly ReadOnlyMemory<byte> Extra()
    {
        if (_unknown == 0 || _fault.Reason != RejectReason.None)
            return default;
        var extra = new ArrayBufferWriter<byte>();
        var scanner = new JsonScanner(_utf8, ProtocolLimits.DeepestNesting);
        scanner.TryOpen((byte)'{');
        while (scanner.TryNextField(out JsonSlice name, out JsonSlice value))
        {
            if (_names.Find(_utf8, name, hint: 0) >= 0)
                continue;
            if (extra.WrittenCount > 0)
                extra.Write(","u8);
            extra.Write(name.Of(_utf8));
            extra.Write(":"u8);
            extra.Write(value.Of(_utf8));
        }

        return extra.WrittenMemory;
    }

    private readonly JsonSlice Slot(string fieldName) => _fault.Reason == RejectReason.None ? _slots[_names.IndexOf(fieldName)] : default;

    private T Missing<T>(string fieldName, T value)
    {
        if (_fault.Reason == RejectReason.None)
            Refuse(RejectReason.MissingMember, $"{fieldName} is missing or empty");
        return value;
    }

    private string? TextOf(JsonSlice slice, string fieldName, int max, JsonFieldNames? known = null)
    {
        if (IsNothing(slice))
            return null;
        if (slice.Kind != RawJsonKind.String)
        {
            Refuse(RejectReason.WrongType, $"{fieldName} is a JSON {slice.Kind}, not a string");
            return null;
        }

        if (known is not null && slice.Length - 2 <= max && known.Find(_utf8, slice, hint: 0) is >= 0 and int found)
            return known[found];

        // A UTF-16 unit takes at most six bytes (\uXXXX), so a text that is much too long is not decoded at all.
        string? text = slice.Length - 2 > 6L * max ? null : JsonUnescaper.ToText(slice.BodyOf(_utf8), slice.Escaped);
        if (text is not null && text.Length <= max)
            return text;
        Refuse(RejectReason.StringTooLong, $"{fieldName} of {slice.Length - 2} bytes exceeds {max} characters");
        return null;
    }

    private PeerId? PeerOf(JsonSlice slice, string fieldName)
    {
        if (slice.Kind != RawJsonKind.String)
            Refuse(RejectReason.WrongType, $"{fieldName} is a JSON {slice.Kind}, not a peer id");
        else if (JsonRules.TryPeer(slice, _utf8, out PeerId id))
            return id;
        else
            Refuse(RejectReason.BadPeerId, $"{fieldName} of {slice.Length - 2} bytes is not {PeerId.TextLength} hexadecimal characters");
        return null;
    }

    private string? Base64Url(string fieldName, int min, int max)
    {
        string? text = OptionalText(fieldName, max);
        if (text is null || (text.Length >= min && JsonRules.IsBase64Url(text)))
            return text;
        Refuse(RejectReason.BadValue, $"{fieldName} must be {min} to {max} base64url characters");
        return null;
    }

    private static bool IsNothing(JsonSlice slice) => slice.Kind is RawJsonKind.Absent or RawJsonKind.Null;

    private readonly bool IsFalsy(JsonSlice slice) => JsonRules.IsFalsy(slice, _utf8);
}
