using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Akka.Event;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>The hub's STUN server: its sockets, and which of them a client is told about. Thread-safe.</summary>
/// <remarks>
/// Each address also gets a second port that the system picks. A NAT that maps one socket differently for the two ports is symmetric, which is
/// how <c>pigeon doctor</c> finds its type. Links do not need that port.
/// </remarks>
internal sealed class HubStun(StunSettings settings, TraversalCounters counters) : IDisposable
{
    private readonly Lock _gate = new();
    private ImmutableArray<(StunListener Main, StunListener Second)> _listeners = [];
    private bool _isStarted;

    /// <summary>Where it listens.</summary>
    public IEnumerable<IPEndPoint> Addresses => _listeners.Select(pair => pair.Main.Address);

    /// <summary>Binds the sockets, once. An address that cannot be bound is logged and left out.</summary>
    /// <param name="webAddresses">The URLs that the web server listens on.</param>
    public void Start(IEnumerable<string> webAddresses, ILoggingAdapter log, TimeProvider time)
    {
        lock (_gate)
        {
            if (_isStarted)
                return;
            _isStarted = true;
            foreach (IPEndPoint address in (settings.Listen.IsEmpty ? webAddresses.SelectMany(EndPointsOf) : settings.Listen).Distinct())
            {
                StunListener? main = null;
                try
                {
                    main = new(address, counters, time);
                    _listeners = _listeners.Add((main, new(new(address.Address, 0), counters, time)));
                }
                catch (SocketException refused)
                {
                    main?.Dispose();
                    HubLog.StunNotBound(log, address, refused.Message);
                }
            }
        }
    }

    /// <summary>Adds the ports that a client can reach to the hub's reply.</summary>
    /// <param name="reply">The reply so far.</param>
    /// <param name="client">The client's address, if it is known.</param>
    /// <param name="webPort">The TCP port that it connected to: a firewall that passes that number most likely passes it for UDP too.</param>
    public IceServersData AddTo(IceServersData reply, IPAddress? client, int? webPort)
    {
        bool reachesLoopback = settings.PublicHost is not null || client is null || IPAddress.IsLoopback(client);
        var usable = _listeners
            .Where(pair => reachesLoopback || !IPAddress.IsLoopback(pair.Main.Address.Address))
            .OrderByDescending(pair => pair.Main.Address.Port == webPort)
            .ToArray();
        return usable is [var (main, second), ..]
            ? reply with { StunHost = settings.PublicHost, StunPorts = [settings.PublicPort ?? main.Address.Port, second.Address.Port] }
            : reply;
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isStarted = true;
            foreach ((StunListener main, StunListener second) in _listeners)
            {
                main.Dispose();
                second.Dispose();
            }

            _listeners = [];
        }
    }

    // As in Kestrel, any other host name than localhost means every address. Peers prefer IPv4, so one socket serves localhost.
    private static IEnumerable<IPEndPoint> EndPointsOf(string url)
    {
        BindingAddress address = BindingAddress.Parse(url);
        if (address.IsUnixPipe || address.IsNamedPipe)
            return [];
        IPAddress ip = IPAddress.TryParse(address.Host, out IPAddress? parsed) ? parsed
            : address.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase) ? IPAddress.Loopback
            : IPAddress.IPv6Any;
        return [new(ip, address.Port)];
    }
}
