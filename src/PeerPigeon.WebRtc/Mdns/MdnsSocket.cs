using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>A UDP socket for mDNS on one interface and address family. Thread-safe.</summary>
internal sealed class MdnsSocket : IDisposable
{
    public const int Port = 5353;

    /// <summary>The number of interfaces on which mDNS is used, the best ones first.</summary>
    public const int MaxInterfaces = 16;

    /// <summary>Failed receives in a row after which the socket is no longer read.</summary>
    private const int MaxFaults = 100;

    private static readonly IPAddress Group4 = new([224, 0, 0, 251]), Group6 = IPAddress.Parse("ff02::fb");

    private readonly Socket _socket;
    private readonly IPEndPoint _group;
    private readonly int _index;
    private int _failedSends;

    private MdnsSocket(Socket socket, IPAddress group, int index)
    {
        _socket = socket;
        _group = new(group, Port);
        _index = index;
    }

    /// <summary>The address families in which an interface has an address, each with its interface index.</summary>
    public static IEnumerable<(AddressFamily Family, int Index)> FamiliesOf(LocalInterface nic)
    {
        foreach (AddressFamily family in nic.Addresses.Select(own => own.Address.AddressFamily).Distinct())
        {
            if ((family == AddressFamily.InterNetwork ? nic.IPv4Index : nic.IPv6Index) is { } index)
                yield return (family, index);
        }
    }

    /// <summary>Opens a socket and starts to receive.</summary>
    /// <param name="family">IPv4 or IPv6.</param>
    /// <param name="joinsGroup">
    /// True to share port 5353 with the other responders of this machine, and to receive what is multicast. False for an ephemeral port, which
    /// receives the unicast responses to one-shot queries.
    /// </param>
    /// <param name="receive">Called on the thread pool. The bytes are valid only during the call.</param>
    /// <exception cref="SocketException">The family is unavailable, or another program does not share the port.</exception>
    public static MdnsSocket Open(AddressFamily family, int index, bool joinsGroup, Action<IPEndPoint, ReadOnlyMemory<byte>> receive)
    {
        bool isIPv4 = family == AddressFamily.InterNetwork;
        IPAddress group = isIPv4 ? Group4 : new(Group6.GetAddressBytes(), index), any = isIPv4 ? IPAddress.Any : IPAddress.IPv6Any;
        SocketOptionLevel level = isIPv4 ? SocketOptionLevel.IP : SocketOptionLevel.IPv6;
        var socket = new Socket(family, SocketType.Dgram, ProtocolType.Udp) { Blocking = false };
        try
        {
            DatagramSockets.IgnoreUnreachable(socket);
            socket.SetSocketOption(level, SocketOptionName.PacketInformation, true);
            socket.SetSocketOption(level, SocketOptionName.MulticastInterface, isIPv4 ? IPAddress.HostToNetworkOrder(index) : index);
            socket.SetSocketOption(level, SocketOptionName.MulticastTimeToLive, 255);
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, joinsGroup);

            // A socket that is bound to the group takes no unicast away from Avahi. Windows cannot bind to a multicast address, and macOS
            // cannot send from one.
            socket.Bind(new IPEndPoint(joinsGroup && Platform.UsesLinuxFeatures ? group : any, joinsGroup ? Port : 0));
            if (joinsGroup)
            {
                object membership = isIPv4 ? new MulticastOption(Group4, index) : new IPv6MulticastOption(Group6, index);
                socket.SetSocketOption(level, SocketOptionName.AddMembership, membership);
            }
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        var opened = new MdnsSocket(socket, group, index);
        _ = opened.ReceiveAsync(new(any, 0), joinsGroup, receive);
        return opened;
    }

    public AddressFamily Family => _group.AddressFamily;

    /// <summary>How many datagrams in a row could not be sent to the group.</summary>
    public int FailedSends => Volatile.Read(ref _failedSends);

    /// <summary>Sends a datagram to an address, or to the group if that is null. It is dropped if the system does not take it at once.</summary>
    /// <returns>Why the system refused a datagram for the group; otherwise null.</returns>
    public SocketException? Send(ReadOnlySpan<byte> datagram, IPEndPoint? to = null)
    {
        try
        {
            _socket.SendTo(datagram, SocketFlags.None, to ?? _group);
            if (to is null)
                Volatile.Write(ref _failedSends, 0);
        }
        catch (SocketException e) when (to is null)
        {
            Interlocked.Increment(ref _failedSends);
            return e;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The querier is unreachable, or the interface has just been removed.
        }

        return null;
    }

    public void Dispose() => _socket.Dispose();

    private async Task ReceiveAsync(IPEndPoint anyone, bool isMulticastOnly, Action<IPEndPoint, ReadOnlyMemory<byte>> receive)
    {
        var buffer = new byte[DnsCodec.MaxBytes];
        for (var faults = 0; faults < MaxFaults;)
        {
            try
            {
                SocketReceiveMessageFromResult got = await _socket.ReceiveMessageFromAsync(buffer, SocketFlags.None, anyone);

                // Yield, because this thread may serve other sockets too, and any host on the link can keep this one busy.
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

                // A socket also receives the groups that other sockets have joined on other interfaces.
                if (!isMulticastOnly || (got.PacketInformation.Interface == _index && IsGroup(got.PacketInformation.Address)))
                    receive((IPEndPoint)got.RemoteEndPoint, buffer.AsMemory(0, got.ReceivedBytes));
                faults = 0;
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.MessageSize)
            {
                // Windows reports an oversized datagram as an error, where Unix truncates it. The socket is intact.
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }
            catch (SocketException e) when (e.SocketErrorCode != SocketError.OperationAborted)
            {
                faults++;
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private static bool IsGroup(IPAddress? destination) => destination is { IsIPv6Multicast: true } || Group4.Equals(destination);
}
