using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Tests;

/// <summary>Connection limits per address and id.</summary>
public sealed class HubDoorTests
{
    private const string Here = "192.0.2.1", There = "192.0.2.2";
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private DateTimeOffset _now = Start;

    [Fact]
    public void Open_connections_are_limited_per_address()
    {
        HubDoor door = Open("connections-per-address = 2");
        Visit first = door.Knock(Here, Id(1), _now).Visit!;
        Assert.NotNull(door.Knock(Here, Id(2), _now).Visit);
        Assert.Equal(Refusal.ConnectionsPerAddress, door.Knock(Here, Id(3), _now).Reason);
        Assert.NotNull(door.Knock(There, Id(3), _now).Visit);
        first.End();
        first.End();      // releasing twice frees only one slot
        Assert.NotNull(door.Knock(Here, Id(3), _now).Visit);
        Assert.Null(door.Knock(Here, Id(4), _now).Visit);
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("::1")]
    public void Loopback_has_no_address_limits_unless_enabled(string own)
    {
        const string Few = "connections-per-address = 1, connects-per-address = 1";
        HubDoor door = Open(Few);
        Assert.All(Enumerable.Range(0, 100), i => Assert.NotNull(door.Knock(own, Id(i), _now).Visit));
        door = Open($"{Few}, own-machine = on");
        Assert.NotNull(door.Knock(own, Id(1), _now).Visit);
        Assert.Equal(Refusal.ConnectionsPerAddress, door.Knock(own, Id(2), _now).Reason);
    }

    [Fact]
    public void Connection_rate_is_limited_per_address_and_reported_once_a_minute()
    {
        HubDoor door = Open("connects-per-address = 3");
        Assert.Equal(30, Enumerable.Range(0, 100).Count(i => door.Knock(Here, Id(i), _now).Visit is not null));
        Assert.Equal((Refusal.ConnectsPerAddress, false), Refused(door.Knock(Here, Id(1), _now)));
        _now += TimeSpan.FromSeconds(1);
        Assert.Equal(3, Enumerable.Range(0, 100).Count(i => door.Knock(Here, Id(i), _now).Visit is not null));
        _now += TimeSpan.FromSeconds(60);
        Knock[] more = [.. Enumerable.Range(0, 32).Select(i => door.Knock(Here, Id(i), _now))];
        Assert.Equal([true, false], more.Where(knock => knock.Visit is null).Select(knock => knock.IsNews));
    }

    [Fact]
    public void Sustained_connection_flood_is_banned_and_a_burst_is_not()
    {
        HubDoor door = Open("connects-per-address = 3");
        HubBan? ban = null;
        for (var i = 0; ban is null; i++)
        {
            Assert.True(i < 1_000, "nobody ends the flood");
            ban = door.Knock(Here, Id(i), _now).Ban;
            _now += TimeSpan.FromMilliseconds(50);
        }

        Assert.Equal((Here, null), (ban.Address, ban.PeerId));
        Assert.InRange(_now - Start, TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(25));
        Assert.Equal(Refusal.Banned, door.Knock(Here, Id(1), ban.Until.AddTicks(-1)).Reason);
        Assert.NotNull(door.Knock(Here, Id(1), ban.Until).Visit);

        for (var rush = 0; rush < 10; rush++)      // clients of a restarted hub, with growing back-off
        {
            Assert.Null(Enumerable.Range(0, 100).Select(i => door.Knock(There, Id(i), _now).Ban).FirstOrDefault(banned => banned is not null));
            _now += TimeSpan.FromSeconds(2);
        }
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("::1")]
    public void Loopback_is_never_banned_automatically(string address)
    {
        HubDoor door = Open("connects-per-address = 1");
        for (var i = 0; i < 1_000; i++, _now += TimeSpan.FromMilliseconds(50))
            Assert.Null(door.Knock(address, Id(i), _now).Ban);
        Assert.Empty(door.BansAt(_now));
    }

    [Fact]
    public void Connection_rate_of_an_id_is_limited_separately_at_each_address()
    {
        HubDoor door = Open("connects-per-id = 1");
        Assert.Equal(10, Enumerable.Range(0, 20).Count(_ => door.Knock(Here, Id(1), _now).Visit is not null));
        Assert.Equal(Refusal.ConnectsPerId, door.Knock(Here, Id(1), _now).Reason);
        Assert.NotNull(door.Knock(There, Id(1), _now).Visit);
        Assert.NotNull(door.Knock(Here, Id(2), _now).Visit);
    }

    [Fact]
    public void Idle_addresses_are_removed_and_connected_ones_are_kept()
    {
        HubDoor door = Open("connections-per-address = 1");
        Assert.NotNull(door.Knock(Here, Id(1), _now).Visit);
        for (var i = 0; i < 50_000; i++, _now += TimeSpan.FromMilliseconds(10))
            door.Knock($"10.{i >> 16}.{(i >> 8) & 255}.{i & 255}", Id(i), _now).Visit!.End();
        Assert.InRange(door.Remembered, 1, 5_000);
        Assert.Equal(Refusal.ConnectionsPerAddress, door.Knock(Here, Id(1), _now).Reason);
    }

    [Theory]
    [InlineData("192.0.2.1", "192.0.2.1")]
    [InlineData("::ffff:192.0.2.1", "192.0.2.1")]
    [InlineData("2001:db8:1:2:3:4:5:6", "2001:db8:1:2::/64")]
    [InlineData("::1", "::1")]
    [InlineData("memory:a", "memory:a")]
    [InlineData(null, null)]
    public void Addresses_of_one_IPv6_prefix_count_as_one(string? address, string? key) => Assert.Equal(key, AddressKey.Of(address));

    private static HubDoor Open(string limits) => new(HubSettings.From(HoconConfig.Parse($"peerpigeon.hub.limits {{ {limits} }}")));

    private static (Refusal Reason, bool IsNews) Refused(Knock knock) => (knock.Reason, knock.IsNews);

    private static PeerId Id(int number) => PeerId.Parse(HubClient.Name(number));
}
