using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc.Tests;

/// <summary>Closing connections and endpoints in every phase, and observers that misbehave.</summary>
[Trait("Tier", "Commit")]
public sealed class ConnectionLifecycleTests : IAsyncLifetime
{
    private static readonly RtcOptions Loopback = new() { Bind = IPAddress.Loopback };

    private readonly RtcEndpoint _one = new(Loopback);
    private readonly RtcEndpoint _two = new(Loopback);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _one.DisposeAsync();
        await _two.DisposeAsync();
    }

    [Fact]
    public async Task Connection_that_never_started_frees_its_slot()
    {
        await using var endpoint = new RtcEndpoint(Loopback with { MaxConnections = 2 });
        for (var i = 0; i < 10; i++)
        {
            using var never = new Side(endpoint).Connection;
            Assert.False(never.TryAnswer("v=0\r\nnonsense", out _));
            never.Dispose();
            await Side.Settle(() => endpoint.Connections == 0);
        }

        var closed = new Side(endpoint);
        closed.Connection.Close();
        Assert.Equal("closed", await closed.ClosedAsync());
        await Side.Settle(() => endpoint.Connections == 0 && endpoint.Held == (0, 0, 0, 0));
    }

    [Fact]
    public async Task Connection_beyond_the_limit_is_refused_with_the_limit_in_the_error()
    {
        await using var endpoint = new RtcEndpoint(Loopback with { MaxConnections = 1 });
        _ = new Side(endpoint);

        Assert.Contains(
            "1 connections already exist (MaxConnections)", Assert.Throws<InvalidOperationException>(() => new Side(endpoint)).Message,
            StringComparison.Ordinal);
        Assert.Equal(1, endpoint.Connections);
    }

    [Fact]
    public async Task Disposing_an_endpoint_notifies_connections_in_every_phase()
    {
        var endpoint = new RtcEndpoint(Loopback);
        (Side unborn, Side offering, Side open, Side other) = (new(endpoint), new(endpoint), new(endpoint), new(_one));
        await Side.ConnectAsync(open, other);
        Side.Introduce(offering, offering);
        offering.IsAlone = true;
        offering.Connection.TryOffer(out _);

        await Task.WhenAll(endpoint.DisposeAsync().AsTask(), endpoint.DisposeAsync().AsTask());
        await endpoint.DisposeAsync();

        foreach (Side side in (Side[])[unborn, offering, open])
            Assert.Equal("endpoint closed", await side.ClosedAsync());
        await other.ClosedAsync();
        Assert.Equal(0, endpoint.Connections);
        unborn.Connection.Close();
        unborn.Connection.Dispose();
        open.Connection.Release(1);
    }

    [Fact]
    public async Task Queued_work_does_not_prevent_an_endpoint_from_stopping()
    {
        var endpoint = new RtcEndpoint(Loopback);
        (Side a, Side b) = (new(endpoint), new(_one));
        (DataChannel atA, _) = await Side.ConnectAsync(a, b);
        using var stop = new CancellationTokenSource();
        Task flood = Task.Run(() =>
        {
            byte[] message = new byte[100];
            while (!stop.IsCancellationRequested && atA.TrySend(message, isBinary: true) != DataSend.Closed)
            {
            }
        });

        await endpoint.DisposeAsync().AsTask().WaitAsync(Side.WaitLimit);

        await flood.WaitAsync(Side.WaitLimit);
        Assert.Equal(DataSend.Closed, atA.TrySend(new byte[1], isBinary: true));
        stop.Cancel();
    }

    [Fact]
    public async Task Replies_sent_from_the_observer_get_buffer_space_during_a_flood()
    {
        const int rounds = 500;
        await using var narrow = new RtcEndpoint(Loopback with { SendLimit = 16_384, LowWater = 16_000 });
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var answers = 0;
        Side? a = null;
        a = new Side(narrow)
        {
            // The engine thread itself waits for space here, and only it can free any, so it must never spin on a completed wait.
            OnReceived = channel =>
            {
                if (++answers < rounds)
                    _ = channel.SendAsync(new byte[4_096], isBinary: true).AsTask();
                else
                    answered.TrySetResult();
            },
        };
        var b = new Side(_one) { OnReceived = channel => _ = channel.Label == "echo" ? channel.TrySend(new byte[64], isBinary: true) : default };
        (DataChannel echo, _) = await Side.ConnectAsync(a, b, "echo");
        a.Connection.CreateChannel("bulk");
        DataChannel bulk = await a.OpenedAsync();
        using var stop = new CancellationTokenSource();
        Task flood = Task.Run(async () =>
        {
            byte[] message = new byte[64];
            while (!stop.IsCancellationRequested)
                await bulk.SendAsync(message, isBinary: true);
        });

        await echo.SendAsync(new byte[64], isBinary: true);

        await answered.Task.WaitAsync(Side.WaitLimit);
        await stop.CancelAsync();
        await flood.WaitAsync(Side.WaitLimit);
    }

    [Fact]
    public async Task Closing_from_inside_the_observer_is_safe()
    {
        Side? a = null;
        a = new Side(_one)
        {
            OnOpen = _ =>
            {
                a!.Connection.Close();
                a.Connection.Close();
                a.Connection.Dispose();
                a.Connection.Dispose();
                Task ending = _one.DisposeAsync().AsTask();
                Assert.False(ending.IsCompleted);
            },
        };
        var b = new Side(_two);
        Side.Introduce(a, b);
        a.Connection.CreateChannel("messages");
        a.Connection.TryOffer(out _);

        await b.ClosedAsync();
        await _one.DisposeAsync().AsTask().WaitAsync(Side.WaitLimit);
        Assert.Null(_one.Counters.LastFault);
    }

    [Fact]
    public async Task Observer_that_throws_closes_only_its_own_connection()
    {
        (Side good, Side friend) = (new(_one), new(_two));
        (DataChannel channel, _) = await Side.ConnectAsync(good, friend);
        await using var three = new RtcEndpoint(Loopback);
        var bad = new Side(_one) { OnOpen = _ => throw new InvalidOperationException("a bug of the user's") };
        var victim = new Side(three);
        Side.Introduce(bad, victim);
        bad.Connection.CreateChannel("messages");
        bad.Connection.TryOffer(out _);

        Assert.Contains("a bug of the user's", await bad.ClosedAsync(), StringComparison.Ordinal);
        await victim.ClosedAsync();
        Assert.Equal(1, _one.Counters.Faults);
        await channel.SendAsync("still here"u8.ToArray(), isBinary: false);
        Assert.Equal("still here"u8.ToArray(), (await friend.MessageAsync()).Bytes);
    }

    [Fact]
    public async Task Observer_that_always_throws_does_not_stop_the_engine()
    {
        PeerConnection hopeless = _one.CreateConnection(new Thrower());
        hopeless.CreateChannel("messages");
        hopeless.TryOffer(out _);
        await Side.Settle(() => _one.Connections == 0);

        (Side a, Side b) = (new(_one), new(_two));
        await Side.ConnectAsync(a, b);

        Assert.True(_one.Counters.Faults >= 2);
    }

    [Fact]
    public async Task Disposed_connection_raises_no_more_events()
    {
        var side = new Side(_one) { IsAlone = true };
        Side.Introduce(side, side);
        side.Connection.TryOffer(out _);
        await Side.Settle(() => side.Descriptions.Count == 1);
        side.Connection.Dispose();
        side.Connection.TryAnswer("", out _);
        await Side.Settle(() => _one.Connections == 0);

        Assert.False(side.IsClosed);
    }

    [Fact]
    public async Task A_channel_closed_before_it_opened_never_opens()
    {
        (Side a, Side b) = (new(_one), new(_two));
        DataChannel second = a.Connection.CreateChannel("second");
        second.Close();

        (DataChannel first, _) = await Side.ConnectAsync(a, b, "first");

        Assert.Equal("first", first.Label);
        Assert.Same(second, await a.ChannelClosedAsync());
        Assert.Equal(DataSend.Closed, second.TrySend(new byte[1], isBinary: true));
    }

    [Fact]
    public async Task Channel_beyond_the_limit_is_reported_as_closed()
    {
        await using var endpoint = new RtcEndpoint(Loopback with { MaxChannels = 1 });
        var a = new Side(endpoint);
        a.Connection.CreateChannel("first");
        DataChannel second = a.Connection.CreateChannel("second");

        Assert.Same(second, await a.ChannelClosedAsync());
    }

    [Fact]
    public void Oversized_label_is_refused_immediately()
    {
        PeerConnection connection = new Side(_one).Connection;

        ArgumentException refused = Assert.Throws<ArgumentException>(() => connection.CreateChannel(new('x', 65_536)));

        Assert.Contains("a label of 65,536 bytes exceeds the 65,535", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Failed_construction_leaks_no_socket_for_a_taken_port_or_invalid_server()
    {
        int port = _one.LocalEndPoint.Port;
        Assert.Throws<SocketException>(() => new RtcEndpoint(Loopback with { Port = port }));

        using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        probe.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        int free = ((IPEndPoint)probe.LocalEndPoint!).Port;
        probe.Close();
        Assert.Throws<FormatException>(() => new RtcEndpoint(Loopback with { Port = free, IceServers = [new("http://nonsense")] }));
        using var again = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        again.Bind(new IPEndPoint(IPAddress.Loopback, free));
    }

    [Fact]
    public void RelayOnly_without_a_TURN_server_is_refused()
    {
        ArgumentException refused = Assert.Throws<ArgumentException>(() => new RtcEndpoint(Loopback with
        {
            RelayOnly = true, IceServers = [new("stun:127.0.0.1")]
        }));

        Assert.Contains("RelayOnly needs a TURN server", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>The bind addresses to test; IPv6 only where the machine has it.</summary>
    public static TheoryData<string, bool> Binds => Socket.OSSupportsIPv6
        ? new() { { "0.0.0.0", true }, { "::", true }, { "::1", false } }
        : new() { { "0.0.0.0", true } };

    [Theory, MemberData(nameof(Binds))]
    public async Task Every_kind_of_bind_address_connects(string bind, bool withLoopback)
    {
        var options = new RtcOptions { Bind = IPAddress.Parse(bind), IncludeLoopback = withLoopback };
        await using var one = new RtcEndpoint(options);
        await using var two = new RtcEndpoint(options);

        (DataChannel atA, _) = await Side.ConnectAsync(new(one), new(two));

        Assert.True(atA.IsOpen);
    }

    [Fact]
    public async Task Repeated_ICE_restarts_keep_two_ufrags_per_connection()
    {
        (Side a, Side b) = (new(_one), new(_two));
        await Side.ConnectAsync(a, b);
        for (var i = 0; i < 10; i++)
        {
            string? fault = null;
            await Side.Settle(() => a.Connection.TryOffer(out fault));
        }

        await Side.Settle(() => b.Descriptions.Count == 11);
        Assert.InRange(_one.Held.Ufrags, 1, 2);
        Assert.InRange(_two.Held.Ufrags, 1, 2);
    }

    [Fact]
    public async Task Forged_datagrams_leave_no_state()
    {
        (Side a, Side b) = (new(_one), new(_two));
        (DataChannel atA, _) = await Side.ConnectAsync(a, b);
        (int routes, int ufrags, _, int connections) = _one.Held;
        using var stranger = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        var chance = new SplitMix(1);
        byte[] forged = new byte[64];
        for (var i = 0; i < 2_000; i++)
        {
            chance.Fill(forged);
            forged[0] = (byte)(i % 3 == 0 ? 22 : 0);
            stranger.SendTo(forged, _one.LocalEndPoint);
        }

        await atA.SendAsync("well"u8.ToArray(), isBinary: false);
        await b.MessageAsync();
        await Side.Settle(() => _one.Counters.Strangers > 0);
        Assert.Equal((routes, ufrags, connections), (_one.Held.Routes, _one.Held.Ufrags, _one.Held.Connections));
    }

    private sealed class Thrower : IPeerConnectionObserver
    {
        public void OnDescription(bool isOffer, string sdp) => throw new InvalidOperationException("description");

        public void OnCandidate(LocalCandidate candidate) => throw new InvalidOperationException("candidate");

        public void OnChannelOpen(DataChannel channel) => throw new InvalidOperationException("open");

        public void OnMessage(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary) => throw new InvalidOperationException("message");

        public void OnBufferedLow(PeerConnection connection) => throw new InvalidOperationException("low");

        public void OnChannelClosed(DataChannel channel) => throw new InvalidOperationException("channel closed");

        public void OnClosed(string reason) => throw new InvalidOperationException("closed");
    }
}
