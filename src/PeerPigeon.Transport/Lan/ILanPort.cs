using System.Collections.Immutable;
using System.Net;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>The sockets of LAN discovery: real ones, or a simulated segment.</summary>
internal interface ILanPort
{
    /// <summary>Opens a listener, and starts to receive mDNS datagrams. Failures are reported to the receiver.</summary>
    /// <param name="lastPort">The port of the previous run, which neighbours may remember; 0 if there is none.</param>
    /// <param name="receiver">Receives the events, on any thread.</param>
    ILanEndpoint Open(int lastPort, ILanReceiver receiver);
}

/// <summary>The open sockets of one peer. Thread-safe; no member blocks.</summary>
internal interface ILanEndpoint : IDisposable
{
    /// <summary>The port of the listener; 0 if none could be opened.</summary>
    int Port { get; }

    /// <summary>Sends an mDNS datagram on an interface: to an address, or to the groups if that is null.</summary>
    void Send(LanInterface nic, ReadOnlyMemory<byte> datagram, IPEndPoint? to = null);

    /// <summary>Connects to the first of a listener's addresses that answers.</summary>
    Task<LanConnection> ConnectAsync(ImmutableArray<IPEndPoint> addresses, CancellationToken stop);

    /// <summary>Lists the interfaces again, and reopens sockets that could not be opened.</summary>
    void Refresh();
}

/// <summary>Receives the events of an <see cref="ILanEndpoint"/>. An implementation must not block.</summary>
internal interface ILanReceiver
{
    /// <summary>The interfaces in use. Called after the start, and after each change. An unchanged interface is the same object.</summary>
    void OnInterfaces(ImmutableArray<LanInterface> interfaces);

    /// <summary>A multicast datagram arrived. The bytes are valid only during the call.</summary>
    void OnDatagram(LanInterface nic, IPEndPoint from, ReadOnlyMemory<byte> datagram);

    /// <summary>The listener accepted a connection from an on-link address. The receiver owns it.</summary>
    void OnAccepted(LanConnection connection);

    /// <summary>Discovery is impaired; the text names the cause and the remedy.</summary>
    void OnTrouble(Diagnosis trouble);
}

/// <summary>A connection that carries binary messages, and the address of its other end.</summary>
internal sealed record LanConnection(ISignalingConnection Messages, IPAddress Remote);
