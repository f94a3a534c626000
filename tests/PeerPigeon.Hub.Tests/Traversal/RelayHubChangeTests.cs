using System.Collections.Concurrent;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Hub.Tests;

/// <summary>The two ends of a relayed channel move to another hub, one after the other.</summary>
public sealed class RelayHubChangeTests
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Channel_works_while_its_ends_are_at_different_hubs_and_then_leaves_the_former_one()
    {
        await using HubServer former = await TestHub.StartAsync("nat-traversal = on"), next = await TestHub.StartAsync("nat-traversal = on");
        using WebSocketSignalingConnector connector = new();
        ManualTimers time = new();
        using End alice = new(connector, time, 10), bob = new(connector, time, 11);
        alice.Client.UseHub(new(former.Urls[0]));
        bob.Client.UseHub(new(former.Urls[0]));
        await ExchangeAsync(alice, bob, mark: 1);

        alice.Client.UseHub(new(next.Urls[0]));
        await UntilAsync(() => alice.Client.IsConnected);
        for (byte mark = 2; mark < 6; mark++)
        {
            await ExchangeAsync(alice, bob, mark);
            time.Fire();      // a connection that carries traffic outlasts any number of idle checks
        }

        bob.Client.UseHub(new(next.Urls[0]));
        await UntilAsync(() =>
        {
            time.Fire();
            return former.Gate.Counters.Traversal.RelayConnections == 0;
        });
        await ExchangeAsync(alice, bob, mark: 6);
    }

    [Fact]
    public async Task Unused_connection_is_reopened_only_when_a_channel_needs_it()
    {
        await using HubServer former = await TestHub.StartAsync("nat-traversal = on"), next = await TestHub.StartAsync("nat-traversal = on");
        using WebSocketSignalingConnector connector = new();
        ManualTimers time = new();
        using End alice = new(connector, time, 10), bob = new(connector, time, 11);
        alice.Client.UseHub(new(former.Urls[0]));
        await UntilAsync(() => alice.Client.IsConnected);

        time.Skipped = TimeSpan.FromMinutes(1);
        alice.Client.UseHub(new(next.Urls[0]));
        bob.Client.UseHub(new(next.Urls[0]));
        bob.Send(1);
        await UntilAsync(() => bob.Client.IsConnected);

        Assert.Equal((false, 1), (alice.Client.IsConnected, next.Gate.Counters.Traversal.RelayConnections));
        await ExchangeAsync(alice, bob, mark: 2);
    }

    // The relay drops datagrams until both ends are bound, so they are repeated.
    private static Task ExchangeAsync(End one, End other, byte mark) => UntilAsync(() =>
    {
        one.Send(mark);
        other.Send(mark);
        return one.Has(mark) && other.Has(mark);
    });

    private static async Task UntilAsync(Func<bool> holds)
    {
        using CancellationTokenSource timeout = new(HangGuard);
        while (!holds())
            await Task.Delay(20, timeout.Token);
    }

    private sealed class End : IRelayReceiver, IDisposable
    {
        private readonly ConcurrentQueue<byte[]> _received = [];
        private readonly IRelayChannel _channel;

        public End(IRelayConnector connector, TimeProvider time, int key)
        {
            Client = new(connector, PeerId.Parse(HubClient.Name(key)), NetworkName.Parse("gaming"), time);
            _channel = Client.Open((UInt128)key, this);
        }

        public RelayClient Client { get; }

        public void Send(byte mark) => _channel.Send(Datagram(mark), Datagram(mark).Length);

        public bool Has(byte mark) => _received.Any(datagram => datagram.SequenceEqual(Datagram(mark)));

        public void OnReady()
        {
        }

        public void OnDatagrams(Memory<byte> datagrams, int segment) => _received.Enqueue(datagrams.ToArray());

        public void Dispose()
        {
            _channel.Dispose();
            Client.Dispose();
        }

        private static byte[] Datagram(byte mark) => RelayPeer.Data(0, mark: mark)[RelayFrame.DataHeaderBytes..];
    }

    /// <summary>Runs the callback of every timer on request.</summary>
    private sealed class ManualTimers : TimeProvider
    {
        private readonly List<Action> _callbacks = [];

        public TimeSpan Skipped { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Skipped.Ticks;

        public void Fire() => _callbacks.ForEach(callback => callback());

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _callbacks.Add(() => callback(state));
            return base.CreateTimer(static _ => { }, null, dueTime, period);
        }
    }
}
