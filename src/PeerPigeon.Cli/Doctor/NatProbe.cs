using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using PeerPigeon.Transport;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Cli.Doctor;

/// <summary>How a NAT maps a UDP socket, in the terms of RFC 4787.</summary>
internal enum NatType
{
    /// <summary>No STUN server was asked.</summary>
    Untested,

    /// <summary>No STUN server answered.</summary>
    UdpBlocked,
    None,

    /// <summary>There is a NAT, but only one server answered, so its mapping cannot be compared.</summary>
    Unknown,
    EndpointIndependent,
    Symmetric,
}

/// <summary>The result of probing the NAT with STUN from one socket.</summary>
/// <param name="Mapped">The public address that the first server saw; null if none answered.</param>
internal sealed record NatResult(NatType Type, IPEndPoint? Mapped);

/// <summary>Finds the type of the NAT: asks several STUN servers from one socket, and compares what they saw.</summary>
internal static class NatProbe
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3), Poll = TimeSpan.FromMilliseconds(20);

    public static async Task<NatResult> RunAsync(IReadOnlyList<RtcIceServer> servers, TimeProvider time, CancellationToken stop)
    {
        if (servers.Count == 0)
            return new(NatType.Untested, null);
        using IDatagramSocket socket = DatagramSockets.Bind(new(IPAddress.IPv6Any, 0), DatagramSocketKind.Plain);
        IPEndPoint[][] resolved = await Task.WhenAll(servers.Select(server => ResolveAsync(server, stop)));
        Probes probes = new(
            [.. resolved.SelectMany(all => all).Distinct().Select(where => new StunProbe(UdpAddress.From(where), RandomNumberGenerator.Fill))]);
        long start = time.GetTimestamp();
        for (TimeSpan now = TimeSpan.Zero; now < Timeout && !probes.IsDone; now = time.GetElapsedTime(start))
        {
            probes.Exchange(socket, Deadline.Micros(now));
            await Task.Delay(Poll, time, stop);
        }

        return Classify(probes.Mapped, socket.Local.Port, MachineChecks.OwnAddresses());
    }

    /// <summary>Classifies the NAT. IPv4 results are preferred, because IPv6 is rarely translated.</summary>
    /// <param name="mapped">The address that each answering server saw.</param>
    /// <param name="localPort">The socket's own port.</param>
    /// <param name="own">The addresses of this machine.</param>
    internal static NatResult Classify(IReadOnlyList<IPEndPoint> mapped, int localPort, IReadOnlyList<IPAddress> own)
    {
        if (mapped.GroupBy(address => address.AddressFamily).MinBy(family => family.Key != AddressFamily.InterNetwork)?.ToArray() is not { } seen)
            return new(NatType.UdpBlocked, null);
        NatType type = seen.All(address => address.Port == localPort && own.Contains(address.Address)) ? NatType.None
            : seen.Length == 1 ? NatType.Unknown
            : seen.Distinct().Count() == 1 ? NatType.EndpointIndependent
            : NatType.Symmetric;
        return new(type, seen[0]);
    }

    // Several addresses of each family, because some may be dead.
    private static async Task<IPEndPoint[]> ResolveAsync(RtcIceServer server, CancellationToken stop)
    {
        try
        {
            IPAddress[] all = await HostLookup.FirstAsync(server.Host, stop);
            return [.. all.GroupBy(ip => ip.AddressFamily).SelectMany(family => family.Take(3)).Select(ip => new IPEndPoint(ip, server.Port))];
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return [];
        }
    }

    private sealed class Probes : IDatagramSink
    {
        private readonly StunProbe[] _probes;
        private long _now;

        public Probes(StunProbe[] probes)
        {
            _probes = probes;
            Array.ForEach(probes, probe => probe.Start(0));
        }

        public IReadOnlyList<IPEndPoint> Mapped => [.. _probes.Select(probe => probe.Mapped?.ToEndPoint()).OfType<IPEndPoint>()];

        public bool IsDone => _probes.All(probe => probe.Mapped is not null) || _probes.Count(probe => probe.Mapped is { IsIPv4: true }) > 1;

        public void Exchange(IDatagramSocket socket, long now)
        {
            _now = now;
            socket.Receive(this, timeoutMicros: 0);
            Span<byte> request = stackalloc byte[64];
            foreach (StunProbe probe in _probes)
            {
                if (probe.Poll(now, request) is > 0 and var length)
                    socket.Send(probe.Server, request[..length], length);
            }
        }

        public void OnDatagram(UdpAddress from, Span<byte> datagram)
        {
            foreach (StunProbe probe in _probes)
                probe.Receive(_now, from, datagram);
        }
    }
}
