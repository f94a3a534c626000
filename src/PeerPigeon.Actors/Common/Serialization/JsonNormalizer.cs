using System.Runtime.InteropServices;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Computes <c>RawJson.From(json.ToToken())</c> in one pass and without the tree, which takes about thirty times the size of the text. Most values
/// already have that spelling, so the output is allocated only at the first difference.
/// </summary>
/// <param name="capacity">The expected size of the output.</param>
/// <param name="spellNumber">Spells a number that is not <see cref="NumberLiteral.IsShort"/>; null for the spelling of frames.</param>
internal struct JsonNormalizer(int capacity, Func<JToken, RawJson>? spellNumber = null) : IJsonVisitor
{
    /// <summary>The deepest nesting that a frame carries.</summary>
    public static readonly int MaxDepth = ProtocolLimits.Default.MaxDepth - ProtocolLimits.EnvelopeDepth;

    // Where each open object or array begins, in the output and among the hashes of the names.
    private Stack<(int Output, int Names)>? _open;
    private List<ulong>? _names;

    // While there is no output, it equals the source from _start to _end.
    private List<byte>? _output;
    private int _start, _end;
    private byte _separator;

    /// <summary>The deepest nesting.</summary>
    public int Depth { get; private set; }

    /// <summary>Whether a number is beyond the range of a double.</summary>
    public bool HasInfinity { get; private set; }

    /// <summary>Whether a name may be repeated in its object, or may have an unpaired surrogate.</summary>
    public bool MayHaveBadName { get; private set; }

    private readonly int Length => _output?.Count ?? _end - _start;

    /// <exception cref="ArgumentException">The value is nested deeper than a frame may carry.</exception>
    public static RawJson Normalize(RawJson json)
    {
        JsonNormalizer normalizer = new(json.Utf8.Length);
        RawJson normal = normalizer.Walk(json);
        return normalizer.Depth <= MaxDepth
            ? normal
            : throw new ArgumentException($"value is nested deeper than {MaxDepth} levels, more than a frame carries; flatten it", nameof(json));
    }

    /// <summary>Visits a valid value, and returns its normal form.</summary>
    public RawJson Walk(RawJson json)
    {
        new JsonScanner(json.Utf8.Span, ProtocolLimits.DeepestNesting).TryValue(depth: 0, ref this, out _);
        return Finish(json);
    }

    /// <summary>Returns the normal form of the value that was visited.</summary>
    public RawJson Finish(RawJson visited)
    {
        if (_output is null)
            return visited;
        RawJson normal = new(_output.ToArray());
        if (MayHaveBadName && (HasInfinity || Depth > MaxDepth))
        {
            // The fault may have been in a value that a repeated field has replaced.
            JsonNormalizer remaining = new(capacity);
            remaining.Walk(normal);
            HasInfinity = remaining.HasInfinity;
            Depth = remaining.Depth;
        }

        return normal;
    }

    public void Open(ReadOnlySpan<byte> utf8, int position)
    {
        Copy(utf8, position, length: 1);
        _separator = 0;
        _open ??= [];
        _names ??= [];
        _open.Push((Length - 1, _names.Count));
        Depth = Math.Max(Depth, _open.Count);
    }

    public void Close(ReadOnlySpan<byte> utf8, int position)
    {
        _separator = 0;
        Copy(utf8, position, length: 1);
        _separator = (byte)',';
        (int start, int firstName) = _open!.Pop();
        if (HasRepetition(CollectionsMarshal.AsSpan(_names)[firstName..]))
            MergeRepeatedFields(utf8, start);
        CollectionsMarshal.SetCount(_names!, firstName);
    }

    public void Name(ReadOnlySpan<byte> utf8, JsonSlice name)
    {
        ReadOnlySpan<byte> text = name.Of(utf8);
        if (name.Escaped)
            MayHaveBadName |= text.IndexOf("\\ud"u8) >= 0 || text.IndexOf("\\uD"u8) >= 0;
        ReadOnlySpan<byte> normal = name.Escaped ? SpellString(text) : text;
        Write(utf8, name, normal);
        _separator = (byte)':';
        _names!.Add(HashOf(normal));
    }

    public void Scalar(ReadOnlySpan<byte> utf8, JsonSlice value)
    {
        if (value.Escaped)
            Write(utf8, value, SpellString(value.Of(utf8)));
        else if (value.Kind == RawJsonKind.Number && !NumberLiteral.IsShort(value.Of(utf8)))
            Write(utf8, value, SpellNumber(value.Of(utf8)));
        else
            Copy(utf8, value.Start, value.Length);
        _separator = (byte)',';
    }

    // Names are compared by their hashes, because they would take ten times the memory.
    private static bool HasRepetition(Span<ulong> hashes)
    {
        hashes.Sort();
        for (var i = 1; i < hashes.Length; i++)
        {
            if (hashes[i] == hashes[i - 1])
                return true;
        }

        return false;
    }

    // FNV-1a
    private static ulong HashOf(ReadOnlySpan<byte> name)
    {
        ulong hash = 14695981039346656037;
        foreach (byte next in name)
            hash = unchecked((hash ^ next) * 1099511628211);
        return hash;
    }

    // The short escapes are the normal ones, except that of a slash.
    private static ReadOnlySpan<byte> SpellString(ReadOnlySpan<byte> quoted) => quoted.IndexOf("\\u"u8) < 0 && quoted.IndexOf("\\/"u8) < 0
        ? quoted
        : RawJson.FromString(JsonUnescaper.ToText(quoted[1..^1], escaped: true)).Utf8.Span;

    private ReadOnlySpan<byte> SpellNumber(ReadOnlySpan<byte> literal)
    {
        if (spellNumber is null && NumberLiteral.IsStable(literal))
            return literal;
        JValue number = NumberTokens.Read(literal);
        HasInfinity |= number.Value is double nearest && !double.IsFinite(nearest);
        return (spellNumber ?? RawJson.From)(number).Utf8.Span;
    }

    // As in a token tree, a repeated field keeps its first position and its last value.
    private void MergeRepeatedFields(ReadOnlySpan<byte> utf8, int start)
    {
        MayHaveBadName = true;
        List<byte> output = BeginOutput(utf8);
        RawJson repeating = new(CollectionsMarshal.AsSpan(output)[start..].ToArray());
        CollectionsMarshal.SetCount(output, start + 1);
        foreach ((string name, RawJson value) in JsonChildren.FieldsOf(repeating))
        {
            output.AddRange(RawJson.FromString(name).Utf8.Span);
            output.Add((byte)':');
            output.AddRange(value.Utf8.Span);
            output.Add((byte)',');
        }

        output[^1] = (byte)'}';
    }

    private void Write(ReadOnlySpan<byte> utf8, JsonSlice token, ReadOnlySpan<byte> normal)
    {
        if (normal == token.Of(utf8) || normal.SequenceEqual(token.Of(utf8)))
            Copy(utf8, token.Start, token.Length);
        else
            Append(utf8, normal);
    }

    private void Copy(ReadOnlySpan<byte> utf8, int position, int length)
    {
        bool isFirstToken = _end == 0;
        if (isFirstToken)
        {
            _start = position;
            _end = position;
        }

        // In valid JSON, a single byte where a separator is due can only be that separator.
        bool isUnchanged = _output is null && position == (_separator == 0 ? _end : _end + 1);
        if (isUnchanged)
            _end = position + length;
        else
            Append(utf8, utf8.Slice(position, length));
    }

    private void Append(ReadOnlySpan<byte> utf8, ReadOnlySpan<byte> token)
    {
        List<byte> output = BeginOutput(utf8);
        if (_separator != 0)
            output.Add(_separator);
        output.AddRange(token);
    }

    private List<byte> BeginOutput(ReadOnlySpan<byte> utf8)
    {
        if (_output is null)
        {
            _output = new(capacity);
            _output.AddRange(utf8[_start.._end]);
        }

        return _output;
    }
}
