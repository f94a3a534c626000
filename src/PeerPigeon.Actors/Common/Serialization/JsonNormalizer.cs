using System.Buffers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Computes <c>RawJson.From(json.ToToken())</c> without the tree, which takes about thirty times the size of the text. Most values already have
/// that spelling, so the output is allocated only at the first difference.
/// </summary>
internal sealed class JsonNormalizer
{
    private static readonly int MaxDepth = ProtocolLimits.Default.MaxDepth - ProtocolLimits.EnvelopeDepth;

    private readonly ReadOnlyMemory<byte> _source;
    private ArrayBufferWriter<byte>? _output;
    private int _unchanged;

    private JsonNormalizer(RawJson source) => _source = source.Utf8;

    /// <exception cref="ArgumentException">The value is nested deeper than a frame may carry.</exception>
    public static RawJson Normalize(RawJson json)
    {
        JsonNormalizer normalizer = new(json);
        normalizer.Write(json, depth: 1);
        return new(normalizer._output is { } output ? output.WrittenSpan.ToArray() : json.Utf8[..normalizer._unchanged]);
    }

    private static bool IsNormal(RawJson scalar) => scalar.Kind == RawJsonKind.Number
        ? NumberLiteral.IsStable(scalar.Utf8.Span)
        : !scalar.IsAbsent && !scalar.Utf8.Span.Contains((byte)'\\');

    private void Write(RawJson token, int depth)
    {
        if (!JsonChildren.IsContainer(token))
        {
            Append((IsNormal(token) ? token : RawJson.From(token.ToToken())).Utf8.Span);
            return;
        }

        if (depth > MaxDepth)
            throw new ArgumentException($"value is nested deeper than {MaxDepth} levels, more than a frame carries; flatten it", nameof(token));
        Append(token.Utf8.Span[..1]);
        JsonChildren children = new(token);
        for (var isFirst = true; children.MoveNext(); isFirst = false)
        {
            if (!isFirst)
                Append(","u8);
            if (!children.RawName.IsAbsent)
            {
                Write(children.RawName, depth);
                Append(":"u8);
            }

            Write(children.Value, depth + 1);
        }

        Append(token.Utf8.Span[^1..]);
    }

    private void Append(ReadOnlySpan<byte> utf8)
    {
        if (_output is null && _source.Span[_unchanged..].StartsWith(utf8))
        {
            _unchanged += utf8.Length;
            return;
        }

        if (_output is null)
        {
            _output = new(_source.Length + utf8.Length);
            _output.Write(_source.Span[.._unchanged]);
        }

        _output.Write(utf8);
    }
}
