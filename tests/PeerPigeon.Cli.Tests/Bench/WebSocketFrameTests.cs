using System.Text;
using PeerPigeon.Bench.Hub;

namespace PeerPigeon.Cli.Tests.Bench;

public class WebSocketFrameTests
{
    [Theory]
    [InlineData(0, 2)]
    [InlineData(125, 2)]
    [InlineData(126, 4)]
    [InlineData(65_535, 4)]
    public void Frame_is_read_only_when_it_is_complete(int payload, int header)
    {
        byte[] bytes = [0x81, .. Length(payload), .. Enumerable.Repeat((byte)'x', payload), 0x89];

        Assert.False(WebSocketFrame.TryRead(bytes.AsSpan(0, header + payload - 1), out _));
        Assert.True(WebSocketFrame.TryRead(bytes, out WebSocketFrame frame));
        Assert.Equal((WebSocketFrame.Text, payload, header + payload), (frame.Opcode, frame.Payload.Length, frame.Length));
    }

    [Theory]
    [InlineData(5, 6)]
    [InlineData(560, 8)]
    public void Client_frames_have_a_zero_mask(int payload, int header)
    {
        string text = new('x', payload);

        byte[] frame = WebSocketFrame.Of(text);

        Assert.Equal((0x81, 0x80), (frame[0], frame[1] & 0x80));
        Assert.Equal([0, 0, 0, 0], frame[(header - 4)..header]);
        Assert.Equal(text, Encoding.UTF8.GetString(frame, header, frame.Length - header));
    }

    private static byte[] Length(int payload) => payload < 126 ? [(byte)payload] : [126, (byte)(payload >> 8), (byte)payload];
}
