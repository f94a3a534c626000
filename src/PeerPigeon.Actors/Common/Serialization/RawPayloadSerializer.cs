using System.Text;

namespace PeerPigeon.Actors.Common;

/// <summary>Passes bytes through. It copies them, because the application may reuse its buffers.</summary>
internal sealed class RawPayloadSerializer : PayloadSerializer
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public override ReadOnlyMemory<byte> Serialize(object? value) => value switch
    {
        null => [],
        byte[] bytes => [.. bytes],
        ReadOnlyMemory<byte> memory => memory.ToArray(),
        Memory<byte> memory => memory.ToArray(),
        string text => StrictUtf8.GetBytes(text),
        _ => throw Unsupported(value.GetType()),
    };

    internal override ReadOnlyMemory<byte> SerializeWithin(object? value, int maxBytes)
    {
        PayloadBuffer.CheckText(value, maxBytes);
        return Serialize(value);
    }

    public override T Deserialize<T>(ReadOnlyMemory<byte> payload) =>
        typeof(T) == typeof(ReadOnlyMemory<byte>) ? (T)(object)payload
        : typeof(T) == typeof(byte[]) ? (T)(object)payload.ToArray()
        : typeof(T) == typeof(string) ? (T)(object)StrictUtf8.GetString(payload.Span)
        : throw Unsupported(typeof(T));

    private static NotSupportedException Unsupported(Type type) =>
        new($"the raw serializer supports byte[], ReadOnlyMemory<byte> and string, but not {type.Name}");
}
