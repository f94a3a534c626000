using System.Buffers;
using System.Buffers.Text;
using System.Text;

namespace PeerPigeon.Protocol.Tests;

public sealed class CompressionTests
{
    private static readonly byte[] Prices =
        Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, 500).Select(n => $"{{\"sku\":{n * 7919},\"name\":\"green tea\"}},")));

    [Fact]
    public void Small_and_random_messages_are_not_compressed()
    {
        Assert.Null(Compression.TryCompress(new byte[Compression.MinBytes - 1]));
        Assert.Null(Compression.TryCompress(Noise(new(1), 4000)));
        Assert.Null(Compression.TryCompress(Noise(new(1), 400_000)));
    }

    [Fact]
    public void Decompression_is_bounded_by_the_limit_and_by_the_bytes_that_were_sent()
    {
        byte[] compressed = Compression.TryCompress(new byte[640_000])!;

        Assert.Equal(10_000, compressed.Length);
        Assert.Equal(new byte[640_000], Compression.TryDecompress(compressed, maxBytes: 640_000));
        Assert.Null(Compression.TryDecompress(compressed, maxBytes: 639_999));
        Assert.Null(Compression.TryDecompress(compressed.AsMemory(..^1), maxBytes: 640_000));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public void Wrong_length_is_refused(int error)
    {
        var fields = new BinaryFieldReader(Compression.TryCompress(Prices));
        var forged = new ArrayBufferWriter<byte>();
        forged.WriteNumber(fields.ReadNumber() + error);
        forged.Write(fields.Remaining.Span);

        Assert.Null(Compression.TryDecompress(forged.WrittenMemory, int.MaxValue));
    }

    [Fact]
    public void Compressed_session_message_is_read_as_the_original()
    {
        TopicPayload payload = new("prices", Prices, "parent") { Headers = MessageHeaders.None.Add("tenant", "north") };
        SessionMessage[] messages =
        [
            new SessionMessage.Publish(1, 2, TimeSpan.FromSeconds(3), payload), new SessionMessage.Request(4, TimeSpan.FromSeconds(5), payload),
            new SessionMessage.GroupMessage(6, "tills", 7, TimeSpan.Zero, payload), new SessionMessage.Reply(8, ReplyStatus.Ok, Body: Prices),
            new SessionMessage.QueueData(TimeSpan.FromSeconds(9), Prices),
        ];

        Assert.All(messages, message =>
        {
            byte[] compressed = Encode(new SessionMessage.Compressed(message, Compression.TryCompress(message.Content.Span)!));
            Assert.InRange(compressed.Length, 1, Prices.Length / 3);
            Assert.Equal(Encode(message), Encode(SessionMessage.Read(compressed)!));
        });
    }

    [Fact]
    public void Packed_text_restores_every_byte_and_survives_damage()
    {
        Random random = new(1);
        for (var round = 0; round < 500; round++)
        {
            byte[] text = [.. Enumerable.Range(0, random.Next(6)).SelectMany(_ => random.Next(3) switch
            {
                0 => Base64Url.EncodeToUtf8(Noise(random, random.Next(300))),
                1 => Noise(random, random.Next(20)),
                _ => Prices[..random.Next(3000)],
            })];
            byte[] packed = Pack(text, compresses: round % 2 == 0);

            Assert.Equal(text, PackedText.TryUnpack(packed, text.Length));
            Assert.True(text.Length == 0 || PackedText.TryUnpack(packed, text.Length - 1) is null);
            packed[random.Next(packed.Length)] ^= (byte)random.Next(1, 256);
            Assert.InRange(PackedText.TryUnpack(packed, 10_000)?.Length ?? 0, 0, 10_000);
        }
    }

    [Fact]
    public void Packed_text_carries_base64url_as_bytes()
    {
        byte[] bytes = Noise(new(1), 48);

        byte[] packed = Pack([.. "[\""u8, .. Base64Url.EncodeToUtf8(bytes), .. "\"]"u8], compresses: false);

        Assert.Equal([0, 2, .. "[\""u8, 48, .. bytes, 2, .. "\"]"u8, 0], packed);
    }

    private static byte[] Pack(byte[] text, bool compresses)
    {
        var output = new ArrayBufferWriter<byte>();
        PackedText.Pack(text, compresses, output);
        return output.WrittenSpan.ToArray();
    }

    private static byte[] Encode(SessionMessage message)
    {
        var output = new ArrayBufferWriter<byte>();
        message.Write(output);
        return output.WrittenSpan.ToArray();
    }

    private static byte[] Noise(Random random, int length)
    {
        var bytes = new byte[length];
        random.NextBytes(bytes);
        return bytes;
    }
}
