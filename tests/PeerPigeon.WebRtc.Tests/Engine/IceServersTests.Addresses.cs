using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc.Tests;

/// <content>Server names with addresses that do not answer.</content>
public sealed partial class IceServersTests
{
    private static readonly IPAddress[] Dead = [IPAddress.Parse("127.0.0.8"), IPAddress.Parse("127.0.0.9")];

    [Theory, InlineData("127.0.0.7"), InlineData("2001:db8::7")]
    public void STUN_reaches_the_one_working_address_within_seconds(string working)
    {
        _names["stun.example"] = [.. Dead, IPAddress.Parse(working)];
        _stun = UdpAddress.From(IPAddress.Parse(working), 3_478);
        Start("stun:stun.example", local: IPAddress.IPv6Any);

        Run(4 * Second);

        Assert.Equal(IceCandidateType.ServerReflexive, Assert.Single(_servers!.Candidates).Type);
        Assert.Empty(_trouble);
    }

    [Fact]
    public void TURN_reaches_the_one_working_address_within_seconds_and_stays()
    {
        _names["turn.example"] = [.. Dead, _turn.Address.ToIP(), IPAddress.IPv6Loopback];
        Start("turn:turn.example", local: IPAddress.IPv6Any);

        Run(4 * Second);
        UdpAddress relayed = Relay().Address;
        Run(60 * Second);

        Assert.Equal(relayed, Relay().Address);
        Assert.Empty(_trouble);
    }

    [Theory, InlineData("stun"), InlineData("turn")]
    public void Name_with_only_dead_addresses_is_reported_and_retried_with_backoff(string scheme)
    {
        _names["dead.example"] = Dead;
        Start($"{scheme}:dead.example");

        Run(600 * Second);

        Assert.Contains("did not answer", _trouble[0], StringComparison.Ordinal);
        Assert.InRange(_asked.Count, 14, 80);
    }

    [Fact]
    public void TURN_over_TCP_connects_to_the_working_address()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        _names["turn.example"] = [Dead[0], IPAddress.Loopback];
        Start($"turn:turn.example:{((IPEndPoint)listener.LocalEndPoint!).Port}?transport=tcp");

        Assert.True(listener.Poll(Side.WaitLimit, SelectMode.SelectRead), "no connection arrived");
        using Socket client = listener.Accept();
        Serve(client, () => _servers!.Candidates.Length > 0);

        Assert.Equal(_turn.Relayed, Relay().Address);
    }
}
