using System.IO.Pipelines;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.Hub.Tests;

/// <summary>The memory that clients can make a hub hold. 1 MiB has room for two throttled clients, and one large buffer per address.</summary>
[Trait("Tier", "Commit")]
public sealed class MemoryTests
{
    private const string Small = "limits.memory = 1MiB\n", Loopback = "127.0.0.1";

    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);
    private static readonly string LargePing = $$"""{"type":"ping"{{new string(' ', 100_000)}}}""";

    [Fact]
    public void Budgets_scale_with_the_memory_and_one_address_cannot_take_all_large_buffers()
    {
        HubMemory memory = new(HubSettings.Default.Limits with { MemoryBytes = 192 << 20 });

        int ofOne = Enumerable.Range(0, 100).Count(_ => memory.TryReserve("192.0.2.1") is not null);
        int ofOthers = Enumerable.Range(0, 1_000).Count(i => memory.TryReserve($"other {i}") is not null);
        memory.Pending.Add((24 << 20) + 1);

        Assert.Equal((2, 6), (ofOne, ofOthers));
        Assert.Equal((true, 24L << 20), (memory.Pending.IsOver, memory.RelayQueueBytes));
        Assert.Equal(384, Enumerable.Range(0, 1_000).Count(_ => memory.TryBeginThrottle()));
    }

    [Fact]
    public async Task Large_message_waits_for_room_while_small_ones_pass()
    {
        await using HubServer hub = await TestHub.StartAsync(Small);
        await using HubClient large = await HubClient.ConnectAsync(hub, HubClient.Name(1));
        await using HubClient small = await HubClient.ConnectAsync(hub, HubClient.Name(2));
        Task sending;

        using (hub.Gate.Memory.TryReserve(Loopback))
        {
            sending = large.SendAsync(LargePing);
            await UntilAsync(() => hub.Gate.Memory.Throttled == 1);
            await small.PingAsync();
            await small.SendAsync($$"""{"type":"ping"{{new string(' ', 20_000)}}}""");
            await small.ExpectAsync("pong");
        }

        await sending;
        await large.ExpectAsync("pong");

        // The buffer is released after each message.
        await small.SendAsync(LargePing);
        await small.ExpectAsync("pong");
    }

    [Fact]
    public async Task Waiting_senders_are_limited_in_number_and_time()
    {
        await using HubServer hub = await TestHub.StartAsync(Small + "limits.message-time = 1s");
        using HubMemory.LargeBuffer? taken = hub.Gate.Memory.TryReserve(Loopback);

        Assert.True(hub.Gate.Memory.TryBeginThrottle() && hub.Gate.Memory.TryBeginThrottle());
        Assert.Equal(1013, await CloseCodeAfterLargeMessageAsync(hub, 1));
        hub.Gate.Memory.EndThrottle();
        Assert.Equal(1013, await CloseCodeAfterLargeMessageAsync(hub, 2));

        await UntilAsync(() => hub.Gate.Memory.Throttled == 1);
        Assert.Equal((2, 0), (hub.Gate.Counters.Of(Refusal.Memory), hub.Gate.Counters.Of(Refusal.MessageTime)));
    }

    [Fact]
    public async Task Client_that_disconnects_during_a_large_message_releases_its_buffer()
    {
        await using HubServer hub = await TestHub.StartAsync(Small);
        await using RawWebSocketClient client = await RawWebSocketClient.ConnectAsync(hub, HubClient.Name(1));
        await client.SendFrameAsync(0x01, new byte[70_000]);
        await client.SendFrameAsync(0x89, []);
        await client.ReadFrameAsync(0x8A);
        Assert.Null(hub.Gate.Memory.TryReserve(Loopback));

        client.Abort();

        await UntilAsync(() => hub.Gate.Memory.TryReserve(Loopback) is not null);
    }

    [Fact]
    public async Task Relay_closes_a_sender_when_it_has_no_memory_to_throttle_it()
    {
        await using HubServer hub = await TestHub.StartAsync(Small + "nat-traversal = on, relay.rate = 16KiB");
        using RelayPeer sender = await RelayPeer.JoinAsync(hub.Urls[0], "gaming", 20);
        Assert.True(hub.Gate.Memory.TryBeginThrottle() && hub.Gate.Memory.TryBeginThrottle());

        for (var i = 0; i < 100 && hub.Gate.Counters.Of(Refusal.Memory) == 0; i++)
            await sender.SendAsync(RelayPeer.Data(21, bytes: 16_000));

        Assert.Equal(HubMemory.OverloadedReason, await sender.ClosedAsync());
    }

    [Fact]
    public async Task Large_listing_counts_against_the_memory_budget()
    {
        await using HubServer hub = await TestHub.StartAsync(Small);
        List<HubClient> clients = [];
        for (var i = 1; i <= 250; i++)
            clients.Add(await HubClient.JoinAsync(hub, HubClient.Name(i), $"{i}{new string('é', 60)}"));
        using HttpClient http = new() { BaseAddress = new(hub.Urls[0]) };

        using (hub.Gate.Memory.TryReserve(Loopback))
        {
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync("networks")).StatusCode);
            Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("health")).StatusCode);
        }

        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("networks")).StatusCode);
        clients.ForEach(client => client.Abort());
    }

    [Theory, InlineData(null, 64 << 10), InlineData(256 << 10, 256 << 10), InlineData(1 << 20, 1 << 20)]
    public async Task Embedded_hub_limits_the_read_ahead_unless_the_host_has_set_it(int? configured, int expected)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0").UseSockets(sockets => sockets.MaxReadBufferSize = configured ?? sockets.MaxReadBufferSize);
        builder.Services.AddAkka("hub", akka => akka.WithPeerPigeonHub());
        await using WebApplication host = builder.Build();
        long readAhead = 0;
        host.MapPost("/upload", async (HttpRequest request) =>
        {
            // Bytes that are not examined hold the socket back, as those of a throttled client do.
            PipeReader input = request.HttpContext.Features.Get<IConnectionTransportFeature>()!.Transport.Input;
            await UntilAsync(() => (readAhead = Peek(input)) >= expected - 8_192);
            await Task.Delay(100);      // gives a larger limit the time to show
            readAhead = Peek(input);
            await request.Body.CopyToAsync(Stream.Null);
        });
        host.MapPeerPigeonHub();
        await host.StartAsync();
        using HttpClient http = new();
        using ByteArrayContent body = new(new byte[4 << 20]);

        using HttpResponseMessage response = await http.PostAsync($"{host.Urls.First()}/upload", body);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.InRange(readAhead, expected - 8_192, expected + 8_192);
        await host.StopAsync();
    }

    private static long Peek(PipeReader input)
    {
        if (!input.TryRead(out ReadResult read))
            return 0;
        long length = read.Buffer.Length;
        input.AdvanceTo(read.Buffer.Start);
        return length;
    }

    private static async Task<int> CloseCodeAfterLargeMessageAsync(HubServer hub, int id)
    {
        await using RawWebSocketClient client = await RawWebSocketClient.ConnectAsync(hub, HubClient.Name(id));
        await client.SendFrameAsync(0x81, Encoding.UTF8.GetBytes(LargePing[..70_000]));
        return await client.ReadCloseAsync();
    }

    private static async Task UntilAsync(Func<bool> condition)
    {
        using CancellationTokenSource guard = new(HangGuard);
        while (!condition())
            await Task.Delay(5, guard.Token);
    }
}
