using System.Runtime.CompilerServices;

namespace PeerPigeon.Protocol;

/// <summary>A validating JSON (RFC 8259) scanner for valid UTF-8, without recursion, allocations or exceptions.</summary>
/// <remarks>
/// One scanner walks the fields of one object, or the elements of one array, or skips one value. Nesting inside a skipped
/// value is one bit per level (object or array), hence the bound of 64 levels.
/// </remarks>
internal ref partial struct JsonScanner(ReadOnlySpan<byte> utf8, int maxDepth)
{
    private readonly ReadOnlySpan<byte> _utf8 = utf8;
    private readonly int _maxDepth = maxDepth;
    private int _position;
    private bool _started;

    /// <summary>None, NotJson or TooDeep.</summary>
    public RejectReason Fault { get; private set; }

    /// <summary>The next byte to read.</summary>
    public readonly int Position => _position;

    /// <summary>Whether only white space is left.</summary>
    public bool AtEnd()
    {
        SkipWhite();
        return _position == _utf8.Length;
    }

    /// <summary>Steps over <c>{</c> or <c>[</c>.</summary>
    public bool TryOpen(byte bracket)
    {
        SkipWhite();
        if (_position >= _utf8.Length || _utf8[_position] != bracket)
            return Fail(RejectReason.NotJson);
        if (_maxDepth < 1)
            return Fail(RejectReason.TooDeep);
        _position++;
        return true;
    }

    /// <summary>Reads the next field of the opened object; false at its end or on an error.</summary>
    public bool TryNextField(out JsonSlice name, out JsonSlice value)
    {
        Skipper skipper = default;
        return TryNextField(ref skipper, out name, out value);
    }

    /// <summary>Like <see cref="TryNextField(out JsonSlice, out JsonSlice)"/>, and passes the tokens of the value to a visitor.</summary>
    public bool TryNextField<TVisitor>(ref TVisitor visitor, out JsonSlice name, out JsonSlice value)
        where TVisitor : struct, IJsonVisitor
    {
        name = value = default;
        return TryStep((byte)'}') && TryName(out name) && TryValue(depth: 1, ref visitor, out value);
    }

    /// <summary>The next element of the opened array; false at its end or at a fault.</summary>
    public bool TryNextElement(out JsonSlice value)
    {
        value = default;
        return TryStep((byte)']') && TryValue(depth: 1, out value);
    }

    /// <summary>Skips one value, which stands inside <paramref name="depth"/> arrays and objects.</summary>
    public bool TryValue(int depth, out JsonSlice value)
    {
        Skipper skipper = default;
        return TryValue(depth, ref skipper, out value);
    }

    /// <summary>Like <see cref="TryValue(int, out JsonSlice)"/>, and passes its tokens to a visitor.</summary>
    public bool TryValue<TVisitor>(int depth, ref TVisitor visitor, out JsonSlice value)
        where TVisitor : struct, IJsonVisitor
    {
        value = default;
        SkipWhite();
        int start = _position, levels = 0;
        ulong objects = 0;
        var kind = RawJsonKind.Absent;
        while (true)
        {
            if (_position >= _utf8.Length)
                return Fail(RejectReason.NotJson);

            int token = _position;
            RawJsonKind current = KindOf(_utf8[token]);
            if (levels == 0)
                kind = current;
            bool opened = false;
            switch (current)
            {
                case RawJsonKind.String:
                    if (!TryString(out JsonSlice text))
                        return false;
                    visitor.Scalar(_utf8, text);
                    if (levels == 0)
                    {
                        value = text;
                        return true;
                    }

                    break;
                case RawJsonKind.Number when TryNumber():
                case RawJsonKind.True when TryLiteral("true"u8):
                case RawJsonKind.False when TryLiteral("false"u8):
                case RawJsonKind.Null when TryLiteral("null"u8):
                    visitor.Scalar(_utf8, new(token, _position - token, current, Escaped: false));
                    break;
                case RawJsonKind.Object or RawJsonKind.Array:
                    if (depth + levels >= _maxDepth)
                        return Fail(RejectReason.TooDeep);
                    visitor.Open(_utf8, _position++);
                    levels++;
                    objects = (objects << 1) | (current == RawJsonKind.Object ? 1UL : 0UL);
                    opened = true;
                    break;
                default:
                    return Fail(RejectReason.NotJson);
            }

            // Close the arrays and objects that end here, then move to the next value of the innermost array or object.
            while (levels > 0)
            {
                SkipWhite();
                if (_position >= _utf8.Length)
                    return Fail(RejectReason.NotJson);
                bool inObject = (objects & 1) != 0;
                byte next = _utf8[_position];
                if (next == (inObject ? (byte)'}' : (byte)']'))
                {
                    visitor.Close(_utf8, _position++);
                    levels--;
                    objects >>= 1;
                    opened = false;
                    continue;
                }

                if (!opened)
                {
                    if (next != ',')
                        return Fail(RejectReason.NotJson);
                    _position++;
                    SkipWhite();
                }

                if (inObject)
                {
                    if (!TryName(out JsonSlice name))
                        return false;
                    visitor.Name(_utf8, name);
                }

                SkipWhite();
                break;
            }

            if (levels == 0)
            {
                value = new(start, _position - start, kind, Escaped: false);
                return true;
            }
        }
    }

    /// <summary>The kind of value that starts with this byte; Absent if there is none.</summary>
    public static RawJsonKind KindOf(byte first) => first switch
    {
        (byte)'"' => RawJsonKind.String,
        (byte)'{' => RawJsonKind.Object,
        (byte)'[' => RawJsonKind.Array,
        (byte)'t' => RawJsonKind.True,
        (byte)'f' => RawJsonKind.False,
        (byte)'n' => RawJsonKind.Null,
        (byte)'-' or (>= (byte)'0' and <= (byte)'9') => RawJsonKind.Number,
        _ => RawJsonKind.Absent,
    };

    // Skips the comma, or else the closing bracket, in which case it returns false.
    private bool TryStep(byte close)
    {
        SkipWhite();
        if (_position >= _utf8.Length)
            return Fail(RejectReason.NotJson);
        byte next = _utf8[_position];
        if (next == close)
        {
            _position++;
            return false;
        }

        if (_started)
        {
            if (next != ',')
                return Fail(RejectReason.NotJson);
            _position++;
            SkipWhite();
        }

        _started = true;
        return true;
    }

    private bool TryName(out JsonSlice name)
    {
        name = default;
        if (_position >= _utf8.Length || _utf8[_position] != '"')
            return Fail(RejectReason.NotJson);
        if (!TryString(out name))
            return false;
        SkipWhite();
        if (_position >= _utf8.Length || _utf8[_position] != ':')
            return Fail(RejectReason.NotJson);
        _position++;
        return true;
    }

    // Generated JSON has no white space, so one comparison usually suffices.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void SkipWhite()
    {
        if ((uint)_position < (uint)_utf8.Length && _utf8[_position] <= (byte)' ')
            SkipAllWhite();
    }

    private void SkipAllWhite()
    {
        while (_position < _utf8.Length && _utf8[_position] is (byte)' ' or (byte)'\n' or (byte)'\r' or (byte)'\t')
            _position++;
    }

    private bool Fail(RejectReason reason)
    {
        if (Fault == RejectReason.None)
            Fault = reason;
        return false;
    }

    /// <summary>Ignores every token.</summary>
    internal readonly struct Skipper : IJsonVisitor
    {
        public void Open(ReadOnlySpan<byte> utf8, int position)
        {
        }

        public void Close(ReadOnlySpan<byte> utf8, int position)
        {
        }

        public void Name(ReadOnlySpan<byte> utf8, JsonSlice name)
        {
        }

        public void Scalar(ReadOnlySpan<byte> utf8, JsonSlice value)
        {
        }
    }
}
