using System.Buffers;
using System.Text.Json;

namespace PeerPigeon.Actors.Internal.Base.Serialization;

/// <summary>A pooled buffer that stops growing once it has passed its limit, so that an endless sequence cannot fill the heap.</summary>
/// <remarks>A value that is only slightly too large is completed. The caller can then name its size.</remarks>
internal sealed class PayloadBuffer(int maxBytes) : IBufferWriter<byte>, IDisposable
{
    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(1024);

    public int Length { get; set; }

    /// <summary>Like <see cref="JsonSerializer.SerializeToUtf8Bytes{TValue}(TValue, JsonSerializerOptions?)"/>, with a limit.</summary>
    public static byte[] Serialize(object? value, JsonSerializerOptions options, int maxBytes)
    {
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
        if (Length > maxBytes)
            throw new MeshException(MeshErrors.TooLarge, $"the value has more than the limit of {maxBytes} bytes; split it, or send a stream");

        byte[] smaller = _bytes;
        _bytes = ArrayPool<byte>.Shared.Rent(Math.Max(smaller.Length * 2, Length + count));
        smaller.AsSpan(0, Length).CopyTo(_bytes);
        ArrayPool<byte>.Shared.Return(smaller);
    }
}
