using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Unicode;
using Newtonsoft.Json;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Writes Newtonsoft.Json's output straight to UTF-8. Numbers and times are spelled as <see cref="RawJson.From"/> spells them, so that a value has
/// the same text in a topic and in a document.
/// </summary>
internal sealed class PayloadWriter : JsonWriter
{
    private const int MaxScalarBytes = 64;

    private static readonly SearchValues<char> Escapes = SearchValues.Create([.. Enumerable.Range(0, 32).Select(code => (char)code), '"', '\\']);

    private readonly PayloadBuffer _buffer;

    public PayloadWriter(PayloadBuffer buffer)
    {
        _buffer = buffer;
        AutoCompleteOnClose = false;
    }

    public void WriteJson(RawJson json)
    {
        SetWriteState(JsonToken.Undefined, json.Kind);
        Append(json.Utf8.Span);
    }

    public override void WriteStartObject()
    {
        base.WriteStartObject();
        Open("{"u8);
    }

    public override void WriteStartArray()
    {
        base.WriteStartArray();
        Open("["u8);
    }

    public override void WriteStartConstructor(string name) => throw new JsonWriterException("JSON has no constructors");

    public override void WritePropertyName(string name)
    {
        base.WritePropertyName(name);
        AppendText(name);
        Append(":"u8);
    }

    public override void WriteComment(string? text)
    {
        // JSON has no comments.
    }

    public override void WriteRaw(string? json) => Append(Encoding.UTF8.GetBytes(json ?? ""));

    public override void WriteRawValue(string? json) => WriteJson(PayloadReader.Parse(Encoding.UTF8.GetBytes(json ?? "null")));

    public override void WriteNull()
    {
        base.WriteNull();
        Append("null"u8);
    }

    public override void WriteUndefined() => WriteNull();

    public override void WriteValue(bool value)
    {
        base.WriteValue(value);
        Append(value ? "true"u8 : "false"u8);
    }

    public override void WriteValue(string? value)
    {
        base.WriteValue(value);
        if (value is null)
            Append("null"u8);
        else
            AppendText(value);
    }

    public override void WriteValue(char value) => WriteValue(value.ToString());

    public override void WriteValue(Uri? value) => WriteValue(value?.OriginalString);

    public override void WriteValue(sbyte value) => WriteValue((long)value);

    public override void WriteValue(byte value) => WriteValue((long)value);

    public override void WriteValue(short value) => WriteValue((long)value);

    public override void WriteValue(ushort value) => WriteValue((long)value);

    public override void WriteValue(int value) => WriteValue((long)value);

    public override void WriteValue(uint value) => WriteValue((long)value);

    public override void WriteValue(long value)
    {
        base.WriteValue(value);
        Format(value);
    }

    public override void WriteValue(ulong value)
    {
        base.WriteValue(value);
        Format(value);
    }

    public override void WriteValue(object? value)
    {
        if (value is BigInteger integer)
            WriteRawValue(integer.ToString(CultureInfo.InvariantCulture));
        else
            base.WriteValue(value);
    }

    // A cast would add digits: 0.1f is 0.10000000149011612 as a double.
    public override void WriteValue(float value)
    {
        Span<byte> shortest = stackalloc byte[MaxScalarBytes];
        value.TryFormat(shortest, out int length, default, CultureInfo.InvariantCulture);
        WriteValue(JsonNumber.ToDouble(shortest[..length]));
    }

    public override void WriteValue(double value)
    {
        if (!double.IsFinite(value))
        {
            WriteValue(value.ToString(CultureInfo.InvariantCulture));
            return;
        }

        base.WriteValue(value);
        if (value == 0 && double.IsNegative(value))
            Append("-"u8);
        Span<byte> room = _buffer.GetSpan(JsonNumber.MaxLength);
        int length = JsonNumber.Format(value, room);
        _buffer.Advance(length);
        if (!room[..length].ContainsAny(".e"u8))
            Append(".0"u8);      // a member of type object would otherwise receive an integer
    }

    public override void WriteValue(decimal value)
    {
        base.WriteValue(value);
        int start = _buffer.Length;
        if (Format(value).Length > NumberLiteral.SafeDigits)
        {
            _buffer.Length = start;
            Append(NumberTokens.Write(value));
        }
    }

    public override void WriteValue(DateTime value) => WriteTime(value, value.Ticks, hasZeroOffset: false);

    public override void WriteValue(DateTimeOffset value) => WriteTime(value, value.Ticks, value.Offset == TimeSpan.Zero);

    public override void WriteValue(Guid value) => WriteQuoted(value);

    public override void WriteValue(TimeSpan value) => WriteQuoted(value);

    public override void WriteValue(byte[]? value)
    {
        if (value is null)
            WriteNull();
        else
            WriteBytes(value);
    }

    public void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        base.WriteValue("");
        Append("\""u8);
        Base64.EncodeToUtf8(bytes, _buffer.GetSpan(Base64.GetMaxEncodedToUtf8Length(bytes.Length)), out _, out int written);
        _buffer.Advance(written);
        Append("\""u8);
    }

    public override void Flush()
    {
        // There is no stream behind the buffer.
    }

    protected override void WriteEnd(JsonToken token) => Append(token == JsonToken.EndObject ? "}"u8 : "]"u8);

    protected override void WriteValueDelimiter() => Append(","u8);

    // The limit also ends a property that creates new objects endlessly, which would overflow the stack.
    private void Open(ReadOnlySpan<byte> bracket)
    {
        if (Top > ProtocolLimits.DeepestNesting)
            throw new JsonWriterException($"it is nested deeper than {ProtocolLimits.DeepestNesting} levels; flatten it");
        Append(bracket);
    }

    private void WriteQuoted<T>(T value) where T : IUtf8SpanFormattable
    {
        base.WriteValue("");
        Append("\""u8);
        Format(value);
        Append("\""u8);
    }

    private void WriteTime<T>(T time, long ticks, bool hasZeroOffset) where T : IUtf8SpanFormattable
    {
        const int MillisecondsEnd = 23, TicksEnd = 27;      // positions in the round-trip format
        Span<byte> text = stackalloc byte[MaxScalarBytes];
        time.TryFormat(text, out int length, "O", CultureInfo.InvariantCulture);
        base.WriteValue("");
        Append("\""u8);
        Append(text[..(ticks % TimeSpan.TicksPerMillisecond == 0 ? MillisecondsEnd : TicksEnd)]);
        Append(hasZeroOffset ? "Z"u8 : text[TicksEnd..length]);
        Append("\""u8);
    }

    private Span<byte> Format<T>(T value) where T : IUtf8SpanFormattable
    {
        Span<byte> room = _buffer.GetSpan(MaxScalarBytes);
        value.TryFormat(room, out int written, default, CultureInfo.InvariantCulture);
        _buffer.Advance(written);
        return room[..written];
    }

    private void AppendText(string text)
    {
        _buffer.CheckText(text);
        Span<byte> room = _buffer.GetSpan((text.Length * 3) + 2);
        if (text.AsSpan().ContainsAny(Escapes)
            || Utf8.FromUtf16(text, room[1..], out _, out int written, replaceInvalidSequences: false) != OperationStatus.Done)
        {
            Append(RawJson.FromString(text).Utf8.Span);
            return;
        }

        room[0] = (byte)'"';
        room[written + 1] = (byte)'"';
        _buffer.Advance(written + 2);
    }

    private void Append(ReadOnlySpan<byte> utf8)
    {
        utf8.CopyTo(_buffer.GetSpan(utf8.Length));
        _buffer.Advance(utf8.Length);
    }
}
