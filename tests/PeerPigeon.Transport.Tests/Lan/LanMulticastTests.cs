using System.Collections.Immutable;
using System.Net;
using PeerPigeon.Protocol;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport.Tests;

/// <summary>Real mDNS sockets, on loopback or on an interface that does not exist.</summary>
public sealed class LanMulticastTests : ILanReceiver, IDisposable
{
    private const int LinuxLoopback = 1, Missing = 0x7F_FFFF;

    private readonly NetworkMonitor _monitor = new(new VirtualTime());
    private readonly List<string> _troubles = [];
    private ImmutableArray<LanInterface> _interfaces;

    public void Dispose() => _monitor.Dispose();

    [LinuxFact("multicast on loopback, at interface index 1")]
    public void Family_that_cannot_be_opened_is_reported_although_the_other_works()
    {
        using LanMulticast multicast = Open(Interface("eth0", "127.0.0.1", "::1") with { IPv4Index = Missing, IPv6Index = LinuxLoopback });

        Assert.Contains(_troubles, text => text.StartsWith("mDNS cannot open a socket over IPv4 on 'eth0'", StringComparison.Ordinal));
    }

    [LinuxFact("multicast on loopback, at interface index 1")]
    public void Send_errors_are_reported_once_when_they_persist()
    {
        using LanMulticast multicast = Open(Interface("eth0", "127.0.0.1") with { IPv4Index = LinuxLoopback });
        const int TooLarge = 70_000;

        Send(TooLarge, 1, TooLarge);
        Assert.Empty(_troubles);
        Send(TooLarge, TooLarge);
        Assert.StartsWith("mDNS cannot send over IPv4 on 'eth0'", Assert.Single(_troubles), StringComparison.Ordinal);

        void Send(params int[] sizes) => Array.ForEach(sizes, size => multicast.Send(_interfaces[0], new byte[size], to: null));
    }

    [Fact]
    public void Adapter_without_a_lease_does_not_open_the_others_to_routed_connections()
    {
        using LanMulticast multicast = Open(Interface("eth0", "192.168.1.5"), Interface("eth1", "169.254.7.7"));

        Assert.True(multicast.IsOnLink(IPAddress.Parse("10.1.1.1"), local: IPAddress.Parse("169.254.7.7")));
        Assert.False(multicast.IsOnLink(IPAddress.Parse("10.1.1.1"), local: IPAddress.Parse("192.168.1.5")));
    }

    [Fact]
    public void Bridge_of_containers_is_used_without_its_ports()
    {
        using LanMulticast multicast = Open(
            Interface("eth0", "fe80::1"), Interface("docker0", "172.17.0.1") with { Rank = InterfaceRank.Virtual },
            Interface("veth1", "fe80::2") with { Rank = InterfaceRank.Virtual });

        Assert.Equal([("eth0", false), ("docker0", true)], _interfaces.Select(nic => (nic.Name, nic.IsVirtual)));
    }

    void ILanReceiver.OnInterfaces(ImmutableArray<LanInterface> interfaces) => _interfaces = interfaces;

    void ILanReceiver.OnDatagram(LanInterface nic, IPEndPoint from, ReadOnlyMemory<byte> datagram)
    {
    }

    void ILanReceiver.OnAccepted(LanConnection connection) => Assert.Fail("there is no listener");

    void ILanReceiver.OnTrouble(Diagnosis trouble) => _troubles.Add(trouble.ToString());

    private static LocalInterface Interface(string name, params string[] addresses) =>
        new(name, InterfaceRank.Other, [.. addresses.Select(text => new LocalAddress(IPAddress.Parse(text), 16))]) { SupportsMulticast = true };

    private LanMulticast Open(params LocalInterface[] interfaces)
    {
        VirtualTime time = new();
        LanMulticast multicast = new([], _monitor, time, this, () => new([.. interfaces])) { FailedSendsUntilWarning = 2 };
        time.Advance(TimeSpan.Zero);
        return multicast;
    }
}
