using System.Net;

namespace PeerPigeon.WebRtc.Tests;

/// <content>Servers that a hub provides, and addresses that change.</content>
public sealed partial class IceServersTests
{
    [Fact]
    public void STUN_and_TURN_on_one_address_and_port_both_work()
    {
        _stun = _turn.Address;
        Start("turn:127.0.0.1");
        Provide("stun:127.0.0.1");

        Run(120 * Second);

        Assert.Contains(_servers!.Candidates, candidate => candidate.Address == UdpAddress.FromIPv4(0xCB00_7101, 5_001));
        Assert.Equal(_turn.Relayed, Relay().Address);
        Assert.Empty(_trouble);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_allocation_of_an_old_address_is_replaced_within_seconds(bool isRefused)
    {
        Start("turn:127.0.0.1");
        UdpAddress before = Relay().Address;
        _turn.Refuses = (method, _) => method == StunMethod.Refresh ? StunError.AllocationMismatch : 0;
        _turn.Loses = method => !isRefused && method == StunMethod.Refresh;

        _servers!.Verify(_now, hasNetworkChanged: true);
        Run(4 * Second);

        Assert.NotEqual(before, Relay().Address);
        Assert.Empty(_trouble);
    }

    [Fact]
    public void An_allocation_that_the_server_confirms_is_kept()
    {
        Start("turn:127.0.0.1");
        UdpAddress before = Relay().Address;

        _servers!.Verify(_now, hasNetworkChanged: true);
        Run(10 * Second);

        Assert.Equal(before, Relay().Address);
        Assert.Contains("Refresh 600", _turn.Log);
    }

    [Fact]
    public void Provided_TURN_server_keeps_its_allocation_on_new_credentials_and_releases_it_when_removed()
    {
        Start("stun:127.0.0.3");
        Provide("turn:127.0.0.1", credential: "expired");
        Assert.Empty(_servers!.Candidates);

        Provide("turn:127.0.0.1");
        UdpAddress allocated = Relay().Address;
        Provide("turn:127.0.0.1", credential: "next");
        Assert.Equal(allocated, Relay().Address);

        _servers.Provide(_now, ProvidedServers.None);
        Assert.Empty(_servers.Candidates);
        Assert.Equal("Refresh 0", _turn.Log[^1]);
    }

    [Fact]
    public void A_provided_STUN_server_that_does_not_answer_is_not_reported()
    {
        Start("turn:127.0.0.1");
        Provide("stun:127.0.0.3");

        Run(120 * Second);

        Assert.Empty(_trouble);
    }

    [Fact]
    public void Address_reported_by_a_TCP_server_yields_a_candidate_with_the_local_port()
    {
        Start("stun:127.0.0.3", local: IPAddress.Any);

        _servers!.Provide(_now, new([], IPAddress.Parse("203.0.113.7")));

        Assert.Equal(UdpAddress.FromIPv4(0xCB00_7107, 5_000), Assert.Single(_servers.Candidates).Address);
        Assert.False(_servers.IsMapped);
    }

    [Fact]
    public void IPv6_only_machine_uses_the_IPv6_address_of_a_server()
    {
        IsIPv6Only = true;
        _names["stun.test"] = [IPAddress.Parse("192.0.2.1"), IPAddress.Parse("2001:db8::1")];
        _stun = UdpAddress.From(_names["stun.test"][1], 3_478);

        Start("stun:stun.test", local: IPAddress.IPv6Any);

        Assert.True(_servers!.IsMapped);
    }
}
