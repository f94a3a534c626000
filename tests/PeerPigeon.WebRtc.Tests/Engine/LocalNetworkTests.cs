using System.Net;
using System.Net.NetworkInformation;

namespace PeerPigeon.WebRtc.Tests;

public sealed class LocalNetworkTests
{
    private static readonly LocalInterface[] Bridges =
        [.. Enumerable.Range(1, 20).Select(n => Interface($"br-{n}", InterfaceRank.Virtual, $"172.20.{n}.1", $"fd00:{n}::1"))];

    [Theory]
    [InlineData((int)InterfaceRank.DefaultRoute)]
    [InlineData((int)InterfaceRank.Other)]
    public void Bridges_do_not_displace_the_LAN_address(int rank)
    {
        string[] offered = Offered(new([.. Bridges, Interface("eth0", (InterfaceRank)rank, "192.168.1.5")]));

        Assert.Equal(16, offered.Length);
        Assert.Equal("192.168.1.5", offered[0]);
    }

    [Fact]
    public void Temporary_IPv6_addresses_displace_neither_IPv4_nor_another_interface()
    {
        string[] temporary = [.. Enumerable.Range(1, 30).Select(n => $"2001:db8::{n}")];

        string[] offered = Offered(new([
            Interface("eth0", InterfaceRank.DefaultRoute, ["fe80::1", .. temporary, "192.168.1.5"]),
            Interface("wg0", InterfaceRank.Other, "10.8.0.2")]));

        Assert.Equal(["2001:db8::1", "192.168.1.5", "2001:db8::2", "10.8.0.2", "2001:db8::3"], offered[..5]);
    }

    [Fact]
    public void Link_local_addresses_are_offered_last_and_only_on_request()
    {
        LocalNetwork network = new([Interface("eth0", InterfaceRank.Other, "169.254.7.7", "fe80::7%2"), .. Bridges]);

        Assert.Equal(["169.254.7.7", "fe80::7%2"], Offered(network, offersLinkLocal: true)[14..]);
        Assert.DoesNotContain(Offered(network), address => LocalNetwork.IsLinkLocal(IPAddress.Parse(address)));
    }

    [Fact]
    public void Without_netlink_the_address_of_the_default_route_is_offered()
    {
        LocalNetwork network = LocalNetwork.List(static () => throw new NetworkInformationException(97), [IPAddress.Parse("192.168.1.5")]);

        Assert.NotNull(network.Failure);
        Assert.Equal(["192.168.1.5"], Offered(network));
    }

    [Fact]
    public void The_loopback_interface_is_listed_last_with_its_prefix_and_index()
    {
        LocalInterface last = LocalNetwork.List().Interfaces[^1];

        Assert.Equal(InterfaceRank.Loopback, last.Rank);
        Assert.Contains(new(IPAddress.Loopback, 8), last.Addresses);
        Assert.NotNull(last.IPv4Index);
    }

    private static LocalInterface Interface(string name, InterfaceRank rank, params string[] addresses) =>
        new(name, rank, [.. addresses.Select(address => new LocalAddress(IPAddress.Parse(address), 24))]);

    private static string[] Offered(LocalNetwork network, bool offersLinkLocal = false) =>
        [.. new HostCandidates(new() { ListInterfaces = () => network }, UdpAddress.From(IPAddress.IPv6Any, 5_000), _ => { })
            { OffersLinkLocal = offersLinkLocal }.Current(0).Select(host => host.Address.ToIP().ToString())];
}
