using System.Net;

namespace PeerPigeon.WebRtc.Tests;

public sealed class PlainSocketPollerTests() : SocketPollerTests(new PlainSocketPoller())
{
    [Fact]
    public async Task Lost_wake_up_does_not_block_later_ones()
    {
        Poller.Wake();
        Assert.Equal(1, await ((PlainSocketPoller)Poller).WakeSocket.ReceiveAsync(new byte[1]).WaitAsync(Side.WaitLimit));
        Poller.Wait(1_000);

        Task waiting = WaitAsync();
        Poller.Wake();

        await waiting;
    }
}

public sealed class DefaultSocketPollerTests() : SocketPollerTests(DatagramSockets.CreatePoller());

/// <summary>The contract of every poller.</summary>
public abstract class SocketPollerTests : IAsyncLifetime
{
    private readonly IDatagramSocket[] _sockets = [.. Enumerable.Range(0, 3).Select(_ => DatagramSockets.Bind(new(IPAddress.Loopback, 0)))];

    private protected SocketPollerTests(ISocketPoller poller) => Poller = poller;

    private protected ISocketPoller Poller { get; }

    private IEnumerable<int> Readable => Enumerable.Range(0, _sockets.Length).Where(Poller.IsReadable);

    public Task InitializeAsync()
    {
        Poller.Watch([.. _sockets.Select(socket => socket.Socket)]);
        return Task.CompletedTask;
    }

    public Task DisposeAsync()
    {
        Array.ForEach(_sockets, socket => socket.Dispose());
        Poller.Dispose();
        Poller.Wake();      // a late call is harmless
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Wake_from_another_thread_ends_a_wait()
    {
        for (int i = 0; i < 20; i++)
        {
            Task waiting = WaitAsync();
            Poller.Wake();
            await waiting;
            Assert.Empty(Readable);
        }
    }

    [Fact]
    public async Task Wake_before_a_wait_ends_only_that_wait()
    {
        for (int i = 0; i < 1_000; i++)
            Poller.Wake();
        await WaitAsync();

        Task next = WaitAsync();
        _sockets[0].Send(_sockets[1].Local, [1], 1);
        await next;

        Assert.Equal([1], Readable);
    }

    [Fact]
    public async Task No_wake_up_is_lost_when_many_threads_call_Wake()
    {
        const int PerThread = 5_000;
        int produced = 0;
        Task[] producers = [.. Enumerable.Range(0, 3).Select(_ => Task.Run(() =>
        {
            for (int i = 0; i < PerThread; i++)
            {
                Interlocked.Increment(ref produced);
                Poller.Wake();
            }
        }))];

        await Task.Run(() =>
        {
            while (Volatile.Read(ref produced) < 3 * PerThread)
                Poller.Wait(-1);
        }).WaitAsync(Side.WaitLimit);
        await Task.WhenAll(producers);
    }

    private protected Task WaitAsync() => Task.Run(() => Poller.Wait(-1)).WaitAsync(Side.WaitLimit);
}
