using System.Net.Sockets;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace PeerPigeon.Hub.Tests;

/// <summary>An error on one client's socket ends that request and nothing else.</summary>
public sealed class SocketErrorTests
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(SocketError.TimedOut, "")]
    [InlineData(SocketError.ConnectionAborted, "")]
    [InlineData(SocketError.HostUnreachable, "")]
    [InlineData(SocketError.TimedOut, "&relay=1")]
    public async Task Socket_error_ends_the_request_without_an_exception(SocketError error, string query) =>
        Assert.Null(await FailReadsAsync(new SocketException((int)error), query));

    [Fact]
    public async Task Unexpected_exception_is_reported_and_leaves_no_timer_behind() =>
        Assert.IsType<FormatException>(await FailReadsAsync(new FormatException("planted"), query: ""));

    // Returns the exception that left the hub's endpoint.
    private static async Task<Exception?> FailReadsAsync(Exception fault, string query)
    {
        FailingReads failing = new(fault);
        StoppedTimers timers = new();
        await using HubServer hub = await TestHub.StartAsync(
            "nat-traversal = on", services => services.AddSingleton<IStartupFilter>(failing).AddSingleton<TimeProvider>(timers));
        using ClientWebSocket client = new();
        Uri address = new($"ws{hub.Urls[0]["http".Length..]}/?peerId={HubClient.Name(1)}{query}");
        await client.ConnectAsync(address, CancellationToken.None).WaitAsync(HangGuard);
        failing.Fail();
        Exception? thrown = await failing.Ended.WaitAsync(HangGuard);

        Assert.Equal(0, timers.OfSockets);
        await using HubClient other = await HubClient.JoinAsync(hub, HubClient.Name(2), "den");
        return thrown;
    }

    /// <summary>Timers that never fire. It counts those that refer to a client's socket and were not disposed.</summary>
    private sealed class StoppedTimers : TimeProvider
    {
        private int _ofSockets;

        public int OfSockets => Volatile.Read(ref _ofSockets);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (state is not WebSocketHubSocket)
                return base.CreateTimer(callback, state, dueTime, period);
            Interlocked.Increment(ref _ofSockets);
            return new Timer(this);
        }

        private sealed class Timer(StoppedTimers owner) : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period) => true;

            public void Dispose() => Interlocked.Decrement(ref owner._ofSockets);

            public ValueTask DisposeAsync() => throw new NotSupportedException();
        }
    }

    /// <summary>Makes every read of the first upgraded connection throw, as Kestrel's pipe does after a socket error.</summary>
    private sealed class FailingReads(Exception fault) : IStartupFilter
    {
        private readonly TaskCompletionSource<int> _read = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource<Exception?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<Exception?> Ended => _ended.Task;

        public void Fail() => _read.SetException(fault);

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(ServeAsync));

        private async Task ServeAsync(HttpContext http, RequestDelegate next)
        {
            if (!Ended.IsCompleted)
                http.Features.Set<IHttpUpgradeFeature>(new Upgrade(http.Features.GetRequiredFeature<IHttpUpgradeFeature>(), _read.Task));
            _ended.TrySetResult(await Record.ExceptionAsync(() => next(http)));
        }
    }

    private sealed class Upgrade(IHttpUpgradeFeature inner, Task<int> read) : IHttpUpgradeFeature
    {
        public bool IsUpgradableRequest => inner.IsUpgradableRequest;

        public async Task<Stream> UpgradeAsync()
        {
            await inner.UpgradeAsync();
            return new Connection(read);
        }
    }

    private sealed class Connection(Task<int> read) : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => new(read);
    }
}
