using System.Buffers;
using System.Text.Json;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Actors.Common;

/// <summary>A pooled buffer that stops growing once it has passed its limit, so that an endless sequence cannot fill the heap.</summary>
/// <remarks>A value that is only slightly too large is completed. The caller can then name its size.</remarks>
internal sealed class PayloadBuffer(int maxBytes) : IBufferWriter<byte>, IDisposable
{
    // A writer reserves three bytes for a character that may need only one, and a few more for its punctuation.
    private const int MaxOverestimate = 4;

    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(1024);

    public int Length { get; set; }

    /// <summary>Like <see cref="JsonSerializer.SerializeToUtf8Bytes{TValue}(TValue, JsonSerializerOptions?)"/>, with a limit.</summary>
    public static byte[] Serialize(object? value, JsonSerializerOptions options, int maxBytes)
    {
        CheckText(value, maxBytes);
        JsonWriterOptions format = new()
        {
            Encoder = options.Encoder,
            Indented = options.WriteIndented,
            IndentCharacter = options.IndentCharacter,
            IndentSize = options.IndentSize,
            NewLine = options.NewLine,
            MaxDepth = options.MaxDepth,
            SkipValidation = true,
        };
        using PayloadBuffer buffer = new(maxBytes);
        using Utf8JsonWriter writer = new(buffer, format);
        JsonSerializer.Serialize(writer, value, options);
        return buffer.ToArray();
    }

    /// <summary>Refuses a text that cannot fit, before it is encoded. Each character takes at least one byte.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.TooLarge"/>.</exception>
    public static void CheckText(object? value, int maxBytes)
    {
        if ((value as string ?? (value as JValue)?.Value) is string text && text.Length > maxBytes)
        {
            throw new MeshException(
                MeshErrors.TooLarge, $"the text has {text.Length} characters, and the limit is {maxBytes} bytes; split it, or send a stream");
        }
    }

    /// <inheritdoc cref="CheckText(object?, int)" />
    public void CheckText(string text) => CheckText(text, maxBytes);

    public byte[] ToArray() => _bytes.AsSpan(0, Length).ToArray();

    public void Advance(int count) => Length += count;

    /// <exception cref="MeshException"><see cref="MeshErrors.TooLarge"/>.</exception>
    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsSpan(Length);
    }

    /// <inheritdoc cref="GetSpan" />
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsMemory(Length);
    }

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = [];
        Length = 0;
    }

    private void Reserve(int count)
    {
        if (_bytes.Length - Length >= Math.Max(count, 1))
            return;
        if (Length > maxBytes || count / MaxOverestimate > maxBytes)
            throw new MeshException(MeshErrors.TooLarge, $"the value has more than the limit of {maxBytes} bytes; split it, or send a stream");

        byte[] smaller = _bytes;
        _bytes = ArrayPool<byte>.Shared.Rent(Math.Max(smaller.Length * 2, Length + count));
        smaller.AsSpan(0, Length).CopyTo(_bytes);
        ArrayPool<byte>.Shared.Return(smaller);
    }
}
