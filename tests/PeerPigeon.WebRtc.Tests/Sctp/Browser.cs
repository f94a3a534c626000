using System.Buffers.Binary;

namespace PeerPigeon.WebRtc.Tests.Sctp;

/// <summary>A simulated browser peer: it requires checksums and delays the acknowledgement of a single packet as long as Chromium does.</summary>
internal sealed class Browser
{
    /// <summary>The one-way delay in microseconds.</summary>
    public const long Delay = 1_000;

    /// <summary>The acknowledgement delay in microseconds.</summary>
    public const long AckDelay = 200_000;

    private const int FlagsOfFirstChunk = 13;

    private readonly SctpWire _wire;

    /// <param name="honoursImmediateBit">Whether it honours the I bit by acknowledging immediately.</param>
    /// <param name="window">Its receive window in bytes.</param>
    public Browser(bool honoursImmediateBit, int window = 5 << 20)
    {
        _wire = SctpWire.Connected(31, new(Delay), right: new()
        {
            ZeroChecksum = false, AckDelay = AckDelay, StreamGap = 0, ReceiveWindow = window, MaxMessageBytes = window / 2
        });
        _wire.Swallows = (from, packet) =>
        {
            if (from != _wire.Left || packet[12] != ChunkType.Data)
                return false;
            if (!honoursImmediateBit)
            {
                packet[FlagsOfFirstChunk] &= 0xFF ^ ChunkFlags.AckNow;
                BinaryPrimitives.WriteUInt32LittleEndian(packet.AsSpan(8), Crc32C.OfPacket(packet));
            }

            (bool isLost, LosesNext) = (LosesNext, false);
            return isLost;
        };
    }

    /// <summary>Whether the next data packet to the browser is lost.</summary>
    public bool LosesNext { get; set; }

    public SctpStatistics Statistics => _wire.Left.Association.Statistics;

    /// <summary>Sends messages to the browser after an idle period.</summary>
    /// <returns>Microseconds until all of them were acknowledged.</returns>
    public long Send(int bytes = 100, int count = 1)
    {
        _wire.Run(300_000);
        long sent = _wire.Now;
        for (var i = 0; i < count; i++)
            Assert.Equal(SctpSend.Sent, _wire.Left.Association.TrySend(sent, 1, 53, new byte[bytes]));
        Assert.True(_wire.RunUntil(() => _wire.Left.Association.BufferedBytes == 0, 10_000_000), "nothing was acknowledged");
        return _wire.Now - sent;
    }
}
