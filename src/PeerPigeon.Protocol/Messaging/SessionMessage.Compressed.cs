using System.Buffers;

namespace PeerPigeon.Protocol;

internal abstract partial record SessionMessage
{
    private const int CompressedType = 22;

    /// <summary>The application's bytes at the end of the message; empty if it has none. A byte stream has no messages to compress.</summary>
    public ReadOnlyMemory<byte> Content => this switch
    {
        Publish m => m.Payload.Bytes,
        Request m => m.Payload.Bytes,
        GroupMessage m => m.Payload.Bytes,
        Reply m => m.Body,
        QueueData { IsCiphertext: false } m => m.Packet,
        _ => default,
    };

    private static SessionMessage? ReadCompressed(BinaryFieldReader fields)
    {
        ReadOnlyMemory<byte> head = fields.ReadBlock();
        return !fields.HasFailed && Compression.TryDecompress(fields.Remaining, MaxBytes - head.Length) is { } content
            ? ReadPlain((byte[])[.. head.Span, .. content])
            : null;
    }

    /// <summary>
    /// A message whose <see cref="Content"/> is compressed. Its topic and headers are not, so their lengths reveal nothing about the content.
    /// It is read as the original message.
    /// </summary>
    public sealed record Compressed(SessionMessage Original, byte[] Bytes) : SessionMessage
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            SessionMessage empty = Original switch
            {
                Publish m => m with { Payload = m.Payload with { Bytes = default } },
                Request m => m with { Payload = m.Payload with { Bytes = default } },
                GroupMessage m => m with { Payload = m.Payload with { Bytes = default } },
                Reply m => m with { Body = default },
                QueueData m => m with { Packet = default },
                _ => throw new InvalidOperationException($"{Original.GetType().Name} has no content"),
            };
            var head = new ArrayBufferWriter<byte>();
            empty.Write(head);
            output.WriteNumber(CompressedType);
            output.WriteBlock(head.WrittenSpan);
            output.Write(Bytes);
        }
    }
}
