using System.IO.Pipelines;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.AspNetCore.Tests.Api;

/// <summary>A client that is slow or idle holds up neither other clients nor the stop of the host.</summary>
[Trait("Tier", "Commit")]
public sealed class SlowClientTests : IAsyncLifetime
{
    private static readonly TimeSpan Hang = TimeSpan.FromSeconds(50), HostTimeout = TimeSpan.FromMinutes(2);
    private static readonly string Large = $"\"{new string('x', 200_000)}\"";

    private readonly ManualTime _time = new();
    private TwoPeers _peers = null!;
    private long _heapBytes;

    private Uri Url => new(_peers.Host.Url);

    public async Task InitializeAsync() => _peers = await TwoPeers.StartOwnersAsync(
        services: services => services.AddSingleton<TimeProvider>(_time).Configure<HostOptions>(host => host.ShutdownTimeout = HostTimeout),
        hocon: "peerpigeon.storage.document-bytes = 16 MiB");

    public async Task DisposeAsync() => await _peers.DisposeAsync();

    [Fact]
    public async Task Slow_upload_gives_way_to_other_large_documents_and_is_still_stored()
    {
        HeapGuard heap = LimitMemory();
        using TcpClient slow = await RequestAsync(heap, $"PUT /api/storage/slow HTTP/1.1\r\nContent-Length: {Large.Length}", Large[..^1]);

        await WhileTimePassesAsync(_peers.Host.SendAsync("PUT", "/api/storage/other", 200, Large));

        await slow.GetStream().WriteAsync("\""u8.ToArray());
        Assert.StartsWith("HTTP/1.1 200", await ReadToEndAsync(slow), StringComparison.Ordinal);
        Assert.Equal(Large[1..^1], await _peers.First.Storage.GetAsync<string>("slow"));
        await Polling.UntilAsync(() => heap.DocumentSlots.CurrentCount == 1, Hang, "free slot");
    }

    [Fact]
    public async Task Slow_download_gives_way_to_other_large_documents_and_is_still_complete()
    {
        // More than the buffers of the sockets hold.
        const int Length = 6 << 20;
        await _peers.First.Storage.StoreAsync("slow", new string('~', Length));
        using TcpClient slow = await RequestAsync(LimitMemory(), "GET /api/storage/slow HTTP/1.1");

        await WhileTimePassesAsync(_peers.Host.SendAsync("PUT", "/api/storage/other", 200, Large));

        Assert.Equal(Length, (await ReadToEndAsync(slow)).Count(letter => letter == '~'));
    }

    [Fact]
    public async Task Upload_without_a_slot_is_refused_when_the_heap_fills_up()
    {
        HeapGuard heap = LimitMemory();
        using TcpClient slow = await RequestAsync(heap, $"PUT /api/storage/slow HTTP/1.1\r\nContent-Length: {4 * Large.Length}", Large[..20_000]);
        await WhileTimePassesAsync(Polling.UntilAsync(() => heap.DocumentSlots.CurrentCount == 1, Hang, "free slot"));

        Volatile.Write(ref _heapBytes, 96 << 20);
        await slow.GetStream().WriteAsync(Encoding.ASCII.GetBytes(Large));

        using StreamReader reader = new(slow.GetStream());
        Assert.StartsWith("HTTP/1.1 503", await reader.ReadLineAsync().WaitAsync(Hang), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Idle_byte_stream_does_not_use_up_the_timeout_of_a_stopping_host()
    {
        var opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = _peers.Second.Accept("shell", (stream, _, cancel) =>
        {
            opened.SetResult();
            return stream.CopyToAsync(Stream.Null, cancel);
        });
        await _peers.LinkedAsync();
        using ClientWebSocket idle = new();
        await idle.ConnectAsync(new($"ws://{Url.Authority}/api/connect?to={_peers.Second.PeerId}&service=shell"), CancellationToken.None);
        await opened.Task.WaitAsync(Hang);

        // The host's timeout runs in real time, and is longer than this test waits.
        Task stopped = _peers.Host.Services.GetRequiredService<IHost>().StopAsync();
        await WhileTimePassesAsync(stopped);

        Assert.True(stopped.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Subscription_sends_what_it_has_taken_when_the_host_stops()
    {
        Pipe client = new(new(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        DefaultHttpContext http = new() { RequestServices = _peers.Host.Services, Response = { Body = client.Writer.AsStream() } };
        var subscription = Channel.CreateUnbounded<string>();
        Assert.True(subscription.Writer.TryWrite("first") && subscription.Writer.TryWrite("second"));
        Task served = new ServerSentEvents(_time, error => error.Code)
            .ServeAsync(http, subscription.Reader.ReadAllAsync, item => item, capacity: 1);
        await Polling.UntilAsync(() => subscription.Reader.Count == 0, Hang, "empty subscription");

        _peers.Host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        using StreamReader reader = new(client.Reader.AsStream());
        Task<string> received = reader.ReadToEndAsync();
        await served.WaitAsync(Hang);
        await client.Writer.CompleteAsync();

        Assert.EndsWith("data: first\n\ndata: second\n\n", await received.WaitAsync(Hang), StringComparison.Ordinal);
    }

    private static async Task<string> ReadToEndAsync(TcpClient client)
    {
        using StreamReader reader = new(client.GetStream());
        return await reader.ReadToEndAsync().WaitAsync(Hang);
    }

    private HeapGuard LimitMemory()
    {
        HeapGuard heap = new(new SmallHeap(this), _time) { MayAlwaysCollect = true };
        ((PeerPigeonMesh)_peers.First).View.ChangeRuntime(runtime => runtime with { Heap = heap });
        return heap;
    }

    // Returns when the request holds the only slot.
    private async Task<TcpClient> RequestAsync(HeapGuard heap, string head, string body = "")
    {
        TcpClient client = new() { ReceiveBufferSize = 64 << 10 };
        await client.ConnectAsync(Url.Host, Url.Port);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{head}\r\nHost: {Url.Authority}\r\nConnection: close\r\n\r\n{body}"));
        await Polling.UntilAsync(() => heap.DocumentSlots.CurrentCount == 0, Hang, "held slot");
        return client;
    }

    private async Task WhileTimePassesAsync(Task task)
    {
        await Polling.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(5));
                return task.IsCompleted;
            },
            Hang, "end of the call");
        await task;
    }

    private sealed class SmallHeap(SlowClientTests test) : LiveHeap(96 << 20, test._time)
    {
        public override long ReadCommitted() => Volatile.Read(ref test._heapBytes);

        public override long Collect() => ReadCommitted();
    }
}
