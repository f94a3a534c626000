using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Tests;

/// <summary>Connection limits per address and id.</summary>
public sealed class ConnectionLimiterTests
{
    private const string Here = "192.0.2.1", There = "192.0.2.2";
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private DateTimeOffset _now = Start;

    [Fact]
    public void Open_connections_are_limited_per_address()
    {
        ConnectionLimiter limiter = Open("connections-per-address = 2");
        ConnectionLease first = Connect(limiter, Here, Id(1), _now).Lease!;
        Assert.NotNull(Connect(limiter, Here, Id(2), _now).Lease);
        Assert.Equal(Refusal.ConnectionsPerAddress, Connect(limiter, Here, Id(3), _now).Reason);
        Assert.NotNull(Connect(limiter, There, Id(3), _now).Lease);
        first.Release();
        first.Release();      // releasing twice frees only one slot
        Assert.NotNull(Connect(limiter, Here, Id(3), _now).Lease);
        Assert.Null(Connect(limiter, Here, Id(4), _now).Lease);
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("::1")]
    public void Loopback_has_no_address_limits_unless_enabled(string own)
    {
        const string Few = "connections-per-address = 1, connects-per-address = 1";
        ConnectionLimiter limiter = Open(Few);
        Assert.All(Enumerable.Range(0, 100), i => Assert.NotNull(Connect(limiter, own, Id(i), _now).Lease));
        limiter = Open($"{Few}, own-machine = on");
        Assert.NotNull(Connect(limiter, own, Id(1), _now).Lease);
        Assert.Equal(Refusal.ConnectionsPerAddress, Connect(limiter, own, Id(2), _now).Reason);
    }

    [Fact]
    public void Connection_rate_is_limited_per_address_and_reported_once_a_minute()
    {
        ConnectionLimiter limiter = Open("connects-per-address = 3");
        Assert.Equal(30, Enumerable.Range(0, 100).Count(i => Connect(limiter, Here, Id(i), _now).Lease is not null));
        Assert.Equal((Refusal.ConnectsPerAddress, false), Refused(Connect(limiter, Here, Id(1), _now)));
        _now += TimeSpan.FromSeconds(1);
        Assert.Equal(3, Enumerable.Range(0, 100).Count(i => Connect(limiter, Here, Id(i), _now).Lease is not null));
        _now += TimeSpan.FromSeconds(60);
        ConnectResult[] more = [.. Enumerable.Range(0, 32).Select(i => Connect(limiter, Here, Id(i), _now))];
        Assert.Equal([true, false], more.Where(result => result.Lease is null).Select(result => result.ShouldReport));
    }

    [Fact]
    public void Sustained_connection_flood_is_banned_and_a_burst_is_not()
    {
        ConnectionLimiter limiter = Open("connects-per-address = 3");
        HubBan? ban = null;
        for (var i = 0; ban is null; i++)
        {
            Assert.True(i < 1_000, "nobody ends the flood");
            ban = Connect(limiter, Here, Id(i), _now).Ban;
            _now += TimeSpan.FromMilliseconds(50);
        }

        Assert.Equal((Here, null), (ban.Address, ban.PeerId));
        Assert.InRange(_now - Start, TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(25));
        Assert.Equal(Refusal.Banned, Connect(limiter, Here, Id(1), ban.Until.AddTicks(-1)).Reason);
        Assert.NotNull(Connect(limiter, Here, Id(1), ban.Until).Lease);

        for (var rush = 0; rush < 10; rush++)      // clients of a restarted hub, with growing back-off
        {
            Assert.Null(
                Enumerable.Range(0, 100).Select(i => Connect(limiter, There, Id(i), _now).Ban).FirstOrDefault(banned => banned is not null));
            _now += TimeSpan.FromSeconds(2);
        }
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("::1")]
    public void Loopback_is_never_banned_automatically(string address)
    {
        ConnectionLimiter limiter = Open("connects-per-address = 1");
        for (var i = 0; i < 1_000; i++, _now += TimeSpan.FromMilliseconds(50))
            Assert.Null(Connect(limiter, address, Id(i), _now).Ban);
        Assert.Empty(limiter.BansAt(_now));
    }

    [Fact]
    public void Connection_rate_of_an_id_is_limited_separately_at_each_address()
    {
        ConnectionLimiter limiter = Open("connects-per-id = 1");
        Assert.Equal(10, Enumerable.Range(0, 20).Count(_ => Connect(limiter, Here, Id(1), _now).Lease is not null));
        Assert.Equal(Refusal.ConnectsPerId, Connect(limiter, Here, Id(1), _now).Reason);
        Assert.NotNull(Connect(limiter, There, Id(1), _now).Lease);
        Assert.NotNull(Connect(limiter, Here, Id(2), _now).Lease);
    }

    [Fact]
    public void Idle_addresses_are_removed_and_connected_ones_are_kept()
    {
        ConnectionLimiter limiter = Open("connections-per-address = 1");
        Assert.NotNull(Connect(limiter, Here, Id(1), _now).Lease);
        for (var i = 0; i < 50_000; i++, _now += TimeSpan.FromMilliseconds(10))
            Connect(limiter, $"10.{i >> 16}.{(i >> 8) & 255}.{i & 255}", Id(i), _now).Lease!.Release();
        Assert.InRange(limiter.TrackedCount, 1, 5_000);
        Assert.Equal(Refusal.ConnectionsPerAddress, Connect(limiter, Here, Id(1), _now).Reason);
    }

    [Theory]
    [InlineData("192.0.2.1", "192.0.2.1")]
    [InlineData("::ffff:192.0.2.1", "192.0.2.1")]
    [InlineData("2001:db8:1:2:3:4:5:6", "2001:db8:1:2::/64")]
    [InlineData("::1", "::1")]
    [InlineData("memory:a", "memory:a")]
    [InlineData(null, null)]
    public void Addresses_of_one_IPv6_prefix_count_as_one(string? address, string? key) => Assert.Equal(key, AddressKey.Of(address));

    private static ConnectionLimiter Open(string limits) => new(HubSettings.From(HoconConfig.Parse($"peerpigeon.hub.limits {{ {limits} }}")));

    private static (Refusal Reason, bool IsNews) Refused(ConnectResult result) => (result.Reason, result.ShouldReport);

    private static PeerId Id(int number) => PeerId.Parse(HubClient.Name(number));

    private static ConnectResult Connect(ConnectionLimiter limiter, string? address, PeerId? peer, DateTimeOffset now) =>
        limiter.TryConnect(address, peer, MonotonicTime.Start + (now - DateTimeOffset.UnixEpoch), now);
}
