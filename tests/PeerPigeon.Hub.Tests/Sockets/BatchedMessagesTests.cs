using System.Globalization;
using System.Text;

namespace PeerPigeon.Hub.Tests;

/// <summary>Many messages in one write of a client: all arrive in order, whatever follows them.</summary>
public sealed class BatchedMessagesTests
{
    private static readonly string Sender = HubClient.Name(1), Receiver = HubClient.Name(2);

    [Theory]
    [InlineData(1)]
    [InlineData(32)]
    [InlineData(int.MaxValue)]
    public Task Batch_larger_than_the_read_ahead_arrives_completely(int inboundMessages) => AllArriveAsync(1_000, [], $"inbound-messages = {inboundMessages}");

    [Theory]
    [InlineData("nothing")]
    [InlineData("half a header")]
    [InlineData("half a message")]
    [InlineData("a first fragment")]
    [InlineData("a pong")]
    [InlineData("a close")]
    [InlineData("a broken frame")]
    [InlineData("too long a message")]
    public Task Complete_messages_do_not_wait_for_later_input(string following) => AllArriveAsync(
        3,
        following switch
        {
            "half a header" => [0x81],
            "half a message" => RawWebSocketClient.Frame(0x81, new byte[100])[..50],
            "a first fragment" => RawWebSocketClient.Frame(0x01, "{"u8),
            "a pong" => RawWebSocketClient.Frame(0x8A, []),
            "a close" => RawWebSocketClient.Frame(0x88, [0x03, 0xE8]),
            "a broken frame" => RawWebSocketClient.Frame(0x83, []),
            "too long a message" => RawWebSocketClient.Frame(0x81, new byte[2_000]),
            _ => [],
        },
        "message-bytes = 1KiB, announce-bytes = 512, message-time = 1h");

    private static async Task AllArriveAsync(int count, byte[] following, string limits)
    {
        await using HubServer hub = await TestHub.StartAsync($"limits {{ {limits} }}");
        await using HubClient receiver = await HubClient.JoinAsync(hub, Receiver, "den");
        await using RawWebSocketClient sender = await RawWebSocketClient.ConnectAsync(hub, Sender);
        await sender.SendTextAsync($$"""{"type":"announce","data":{"peerId":"{{Sender}}"},"networkName":"den"}""");
        await receiver.ExpectAsync("peer-discovered");
        string[] offers = [.. Enumerable.Range(0, count).Select(i => i.ToString(CultureInfo.InvariantCulture))];

        await sender.SendBytesAsync([.. offers.SelectMany(Offer), .. following]);

        foreach (string sdp in offers)
            Assert.Equal(sdp, (string?)(await receiver.ExpectAsync("offer"))["data"]!["sdp"]);
    }

    private static byte[] Offer(string sdp) => RawWebSocketClient.Frame(
        0x81, Encoding.UTF8.GetBytes($$"""{"type":"offer","data":{"type":"offer","sdp":"{{sdp}}"},"targetPeerId":"{{Receiver}}"}"""));
}
