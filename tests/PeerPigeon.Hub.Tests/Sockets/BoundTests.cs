using System.Net.WebSockets;
using System.Text;
using Akka.Configuration;

namespace PeerPigeon.Hub.Tests;

/// <summary>Sockets and settings at their bounds.</summary>
public sealed class BoundTests
{
    [Theory]
    [InlineData(0x81, "FF", 1007)]              // text that is not UTF-8
    [InlineData(0x81, "EDA080", 1007)]          // half a surrogate pair
    [InlineData(0x83, "7B7D", 1002)]            // an unknown opcode
    [InlineData(0x80, "7B7D", 1002)]            // a continuation without a first fragment
    [InlineData(0x09, "", 1002)]                // a fragmented ping
    [InlineData(0xC1, "7B7D", 1002)]            // compression that was not negotiated
    public async Task WebSocket_protocol_violation_is_answered_with_its_close_code(int first, string payload, int code)
    {
        await using HubServer hub = await TestHub.StartAsync();
        await using HubClient other = await HubClient.JoinAsync(hub, HubClient.Name(2), "den");
        await using RawWebSocketClient client = await RawWebSocketClient.ConnectAsync(hub, HubClient.Name(1));
        await client.SendFrameAsync((byte)first, Convert.FromHexString(payload));
        Assert.Equal(code, await client.ReadCloseAsync());

        await using HubClient again = await HubClient.JoinAsync(hub, HubClient.Name(1), "den");
        await other.ExpectAsync("peer-discovered");
    }

    [Fact]
    public async Task Close_frame_is_answered()
    {
        await using HubServer hub = await TestHub.StartAsync();
        for (var i = 0; i < 50; i++)
        {
            await using RawWebSocketClient client = await RawWebSocketClient.ConnectAsync(hub, HubClient.Name(1));
            await client.SendFrameAsync(0x88, [0x0F, 0xA0]);
            Assert.Equal(4000, await client.ReadCloseAsync());
            await client.ReadToEndAsync();
        }
    }

    [Fact]
    public async Task Empty_and_fragmented_messages_are_accepted()
    {
        await using HubServer hub = await TestHub.StartAsync("limits.message-time = 399d, limits.connections = 2147483647");
        await using HubClient client = await HubClient.ConnectAsync(hub, HubClient.Name(1));
        await client.SendAsync("");
        await client.SendAsync([], WebSocketMessageType.Binary);
        await client.PingAsync();
        Assert.Equal(2, hub.Gate.Counters.Of(Refusal.Malformed));

        await using HubClient other = await HubClient.ConnectAsync(hub, HubClient.Name(2));
        foreach (char character in """{"type":""")
        {
            await client.SendPartAsync(Encoding.UTF8.GetBytes([character]));
            await other.PingAsync();
        }

        await client.SendAsync("\"ping\"}");
        await client.ExpectAsync("pong");
    }

    [Fact]
    public async Task Second_stop_call_waits_for_the_server_to_stop()
    {
        HubServer hub = await TestHub.StartAsync();
        _ = hub.StopAsync();
        await hub.DisposeAsync();
        Assert.True(hub.System.WhenTerminated.IsCompletedSuccessfully);
    }

    [Theory]
    [InlineData("json-depth = 65", "json-depth' is 65 and must be 2 to 64")]
    [InlineData("json-depth = 1", "json-depth' is 1 and must be 2 to 64")]
    [InlineData("connections = 0", "connections' is 0 and must be at least 1")]
    public async Task A_limit_out_of_bounds_is_named_when_the_hub_starts(string limit, string told)
    {
        var error = await Assert.ThrowsAsync<ConfigurationException>(() => TestHub.StartAsync($"limits.{limit}"));
        Assert.Contains(told, error.Message, StringComparison.Ordinal);
    }
}
