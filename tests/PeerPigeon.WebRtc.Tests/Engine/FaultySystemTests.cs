using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc.Tests;

/// <summary>Endpoints on a system that has run out of resources.</summary>
public sealed class FaultySystemTests
{
    private static readonly RtcOptions Loopback = new() { Bind = IPAddress.Loopback };

    [Fact]
    public async Task An_endpoint_whose_wake_ups_are_lost_still_answers_and_ends()
    {
        var deaf = new RtcEndpoint(Loopback with { CreatePoller = static () => new NoWakeUpPoller() });
        await using var other = new RtcEndpoint(Loopback);

        (DataChannel channel, _) = await Side.ConnectAsync(new(other), new(deaf));

        Assert.True(channel.IsOpen);
        await deaf.DisposeAsync().AsTask().WaitAsync(Side.WaitLimit);
    }

    [Fact]
    public async Task Endpoint_continues_after_a_socket_wait_fails()
    {
        await using var tired = new RtcEndpoint(Loopback with { CreatePoller = static () => new NoWakeUpPoller { Failures = 3 } });
        await using var other = new RtcEndpoint(Loopback);

        (DataChannel channel, _) = await Side.ConnectAsync(new(other), new(tired));

        Assert.True(channel.IsOpen);
    }

    [Fact]
    public async Task Connection_times_out_when_addresses_can_never_be_listed()
    {
        var troubles = new List<string>();
        await using var blind = new RtcEndpoint(new()
        {
            Bind = IPAddress.Any,
            ConnectTimeout = TimeSpan.FromMilliseconds(100),
            Trouble = troubles.Add,
            ListInterfaces = static () => LocalNetwork.List(static () => throw new NetworkInformationException(24), []),
        });
        await using var other = new RtcEndpoint(Loopback);
        (Side offering, Side answering) = (new(other), new(blind));
        Side.Introduce(offering, answering);

        offering.Connection.TryOffer(out _);

        await answering.ClosedAsync();
        await Side.Settle(() => blind.Connections == 0);
        Assert.Contains("this machine's addresses cannot be listed", Assert.Single(troubles), StringComparison.Ordinal);
    }

    [Fact]
    public void Cached_addresses_are_used_while_listing_fails()
    {
        const long minute = 60_000_000;
        var isBroken = false;
        var options = new RtcOptions
        {
            ListInterfaces = () => isBroken
                ? LocalNetwork.List(static () => throw new NetworkInformationException(24), [])
                : new([new("eth0", InterfaceRank.Other, [new(IPAddress.Parse("192.0.2.7"), 24)])]),
        };
        var troubles = new List<string>();
        var hosts = new HostCandidates(options, UdpAddress.From(IPAddress.Any, 5_000), troubles.Add);
        IceCandidate before = Assert.Single(hosts.Current(0));
        isBroken = true;

        Assert.Equal(before, Assert.Single(hosts.Current(minute)));
        Assert.Single(troubles);
    }

    [Fact]
    public async Task A_connection_ends_when_its_work_throws()
    {
        await using var endpoint = new RtcEndpoint(new()
        {
            Bind = IPAddress.Any, ListInterfaces = static () => throw new InvalidOperationException("no fault that one expects")
        });
        var side = new Side(endpoint) { IsAlone = true };

        side.Connection.TryOffer(out _);

        Assert.Contains("no fault that one expects", await side.ClosedAsync(), StringComparison.Ordinal);
        await Side.Settle(() => endpoint.Connections == 0);
    }

    /// <summary>A real poller whose wake-ups are all lost.</summary>
    private sealed class NoWakeUpPoller : ISocketPoller
    {
        private readonly ISocketPoller _poller = DatagramSockets.CreatePoller();

        /// <summary>The number of waits that fail before one succeeds.</summary>
        public int Failures { get; set; }

        public void Watch(Socket[] sockets) => _poller.Watch(sockets);

        public void Wait(long timeoutMicros)
        {
            if (Failures-- > 0)
                throw new SocketException((int)SocketError.NoBufferSpaceAvailable);
            _poller.Wait(timeoutMicros);
        }

        public bool IsReadable(int index) => _poller.IsReadable(index);

        public void Wake()
        {
            // lost
        }

        public void Dispose() => _poller.Dispose();
    }
}
