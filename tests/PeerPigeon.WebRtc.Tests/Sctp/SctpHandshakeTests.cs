using System.Buffers.Binary;

namespace PeerPigeon.WebRtc.Tests.Sctp;

public sealed class SctpHandshakeTests
{
    private const int FirstChunk = 12;

    [Fact]
    public void An_association_opens_when_one_side_begins()
    {
        var wire = new SctpWire(1);
        wire.Left.Association.Connect(wire.Now);
        Assert.True(wire.RunUntil(() => wire.Left.Established && wire.Right.Established, 1_000_000));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Association_opens_with_simultaneous_initiation_and_fifty_percent_loss(int seed) => SctpWire.Connected(seed, new(10_000, Loss: 0.5));

    [Fact]
    public void Messages_sent_before_the_handshake_arrive_after_it()
    {
        var wire = new SctpWire(5);
        Assert.Equal(SctpSend.Sent, wire.Left.Association.TrySend(wire.Now, 3, 51, "early"u8.ToArray()));
        wire.Left.Association.Connect(wire.Now);
        Assert.True(wire.RunUntil(() => wire.Right.Messages.Count == 1, 1_000_000));
        Assert.Equal((ushort)3, wire.Right.Messages[0].Stream);
    }

    [Fact]
    public void A_cookie_that_was_changed_is_refused()
    {
        var wire = new SctpWire(6);
        int changed = 0;
        wire.Swallows = (_, packet) =>
        {
            if (packet[FirstChunk] == ChunkType.CookieEcho)
            {
                packet[FirstChunk + 4 + 20] ^= 1;
                BinaryPrimitives.WriteUInt32LittleEndian(packet.AsSpan(8), Crc32C.OfPacket(packet));
                changed++;
            }

            return false;
        };
        wire.Left.Association.Connect(wire.Now);
        wire.Run(3_000_000);
        Assert.True(changed > 0);
        Assert.False(wire.Left.Established || wire.Right.Established);
        Assert.Equal(SctpState.Closed, wire.Right.Association.State);
    }

    [Fact]
    public void A_cookie_that_is_too_old_is_refused_and_a_new_one_is_fetched()
    {
        var wire = new SctpWire(7, right: new() { CookieLife = 500_000 });
        int swallowed = 0;
        wire.Swallows = (_, packet) => packet[FirstChunk] == ChunkType.CookieEcho && ++swallowed <= 2;
        wire.Left.Association.Connect(wire.Now);
        Assert.True(wire.RunUntil(() => wire.Left.Established && wire.Right.Established, 10_000_000));
        Assert.True(swallowed > 3, "the first cookie was taken though it was stale");
    }

    [Fact]
    public void Cookie_larger_than_the_packet_size_is_echoed_completely()
    {
        byte[] cookie = [.. Enumerable.Range(0, 1_024).Select(i => (byte)i)];
        SctpEnd end = Answered(new() { MaxPacketBytes = 512 }, Parameter(ParameterType.StateCookie, cookie), out _);

        int length = end.Association.Poll(1, end.Buffer);

        Assert.Equal(ChunkType.CookieEcho, end.Buffer[FirstChunk]);
        Assert.Equal(cookie, end.Buffer[(FirstChunk + 4)..length]);
    }

    [Fact]
    public void Cookie_is_found_after_an_unrecognized_parameter()
    {
        byte[] unknown = Parameter(ParameterType.Unrecognized, Parameter(ParameterType.ForwardTsnSupported, []));
        SctpEnd end = Answered(new(), [.. unknown, .. Parameter(ParameterType.StateCookie, [1, 2, 3, 4])], out _);

        int length = end.Association.Poll(1, end.Buffer);

        Assert.Equal([ChunkType.CookieEcho, 0, 0, 8, 1, 2, 3, 4], end.Buffer[FirstChunk..length]);
    }

    [Fact]
    public void Stale_cookie_error_is_found_after_other_error_causes()
    {
        SctpEnd end = Answered(new(), Parameter(ParameterType.StateCookie, [1, 2, 3, 4]), out uint tag);
        Assert.True(end.Association.Poll(1, end.Buffer) > 0);

        Receive(
            end, tag, ChunkType.Error,
            [.. Parameter(ErrorCause.UnrecognizedChunk, [0xC1, 0, 0, 4]), .. Parameter(ErrorCause.StaleCookie, [0, 0, 0, 1])]);

        Assert.True(end.Association.Poll(1, end.Buffer) > 0);
        Assert.Equal(ChunkType.Init, end.Buffer[FirstChunk]);
    }

    [Fact]
    public void Every_packet_goes_to_the_port_that_the_other_side_named()
    {
        SctpWire wire = new(11, left: new() { RemotePort = 6_001 }, right: new() { RemotePort = 5_000 });
        var ports = new HashSet<(bool IsLeft, int From, int To)>();
        wire.Swallows = (from, packet) =>
        {
            ports.Add((from == wire.Left, BinaryPrimitives.ReadUInt16BigEndian(packet), BinaryPrimitives.ReadUInt16BigEndian(packet.AsSpan(2))));
            return false;
        };
        wire.Left.Association.Connect(wire.Now);
        wire.Right.Association.Connect(wire.Now);
        wire.Left.Association.TrySend(wire.Now, 3, 51, "hello"u8.ToArray());
        Assert.True(wire.RunUntil(() => wire.Right.Messages.Count == 1, 1_000_000));
        wire.Left.Association.Abort("enough");
        Assert.True(wire.RunUntil(() => wire.Right.Closed, 1_000_000));

        Assert.Equal([(false, 5_000, 5_000), (true, 5_000, 6_001)], ports);
    }

    [Fact]
    public void Unanswered_handshake_ends_the_association()
    {
        var wire = new SctpWire(8) { Swallows = (_, _) => true };
        wire.Left.Association.Connect(wire.Now);
        wire.Run(60_000_000);
        Assert.Contains("no answer", wire.Left.Failure, StringComparison.Ordinal);
        Assert.Equal(Deadline.None, wire.Left.Association.Deadline);
    }

    [Fact]
    public void Checksums_are_left_out_only_if_both_sides_agree()
    {
        foreach (bool agreed in (bool[])[true, false])
        {
            var wire = new SctpWire(9, right: new() { ZeroChecksum = agreed });
            bool zero = false;
            wire.Swallows = (_, packet) =>
            {
                bool data = packet[FirstChunk] == ChunkType.Data;
                zero |= data && BinaryPrimitives.ReadUInt32LittleEndian(packet.AsSpan(8)) == 0;
                return false;
            };
            wire.Left.Association.TrySend(wire.Now, 0, 51, new byte[100]);
            wire.Left.Association.Connect(wire.Now);
            Assert.True(wire.RunUntil(() => wire.Right.Messages.Count == 1, 1_000_000));
            Assert.Equal(agreed, zero);
        }
    }
    /// <summary>A side whose INIT was answered with these parameters.</summary>
    private static SctpEnd Answered(SctpOptions options, byte[] parameters, out uint tag)
    {
        var end = new SctpEnd(options, new Random(10).NextBytes);
        end.Association.Connect(now: 1);
        Assert.True(end.Association.Poll(1, end.Buffer) > 0);
        tag = BinaryPrimitives.ReadUInt32BigEndian(end.Buffer.AsSpan(FirstChunk + 4));
        Receive(end, tag, ChunkType.InitAck, [0, 0, 0, 1, 0, 1, 0, 0, 1, 0, 1, 0, 0, 0, 0, 1, .. parameters]);
        return end;
    }

    private static void Receive(SctpEnd end, uint tag, byte type, byte[] body)
    {
        var packet = new byte[1_188];
        var writer = new PacketWriter(packet, tag);
        body.CopyTo(writer.Chunk(type, 0, body.Length));
        end.Association.Receive(1, packet.AsSpan(0, writer.Finish(withChecksum: true)));
    }

    private static byte[] Parameter(ushort type, byte[] value)
    {
        byte[] parameter = [0, 0, 0, 0, .. value];
        BinaryPrimitives.WriteUInt16BigEndian(parameter, type);
        BinaryPrimitives.WriteUInt16BigEndian(parameter.AsSpan(2), (ushort)parameter.Length);
        return parameter;
    }
}
