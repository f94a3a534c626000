using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>The sockets of one-shot mDNS queries, on the best interfaces that support multicast. They are opened by the first query there.</summary>
/// <remarks>Chromium always responds by multicast, so the groups are joined too.</remarks>
internal sealed class MdnsTransport : IMdnsTransport
{
    private readonly Lock _sending = new();
    private readonly Dictionary<(AddressFamily Family, int Index), (MdnsSocket? Querier, MdnsSocket? Group)> _sockets = [];
    private bool _isDisposed;

    /// <inheritdoc />
    public void Send(ReadOnlySpan<byte> query, Action<IPEndPoint, ReadOnlyMemory<byte>> onResponse)
    {
        (AddressFamily Family, int Index)[] links =
        [
            .. LocalNetwork.List().Interfaces
                .Where(nic => nic is { SupportsMulticast: true, Rank: not InterfaceRank.Loopback })
                .Take(MdnsSocket.MaxInterfaces)
                .SelectMany(MdnsSocket.FamiliesOf),
        ];
        lock (_sending)
        {
            if (_isDisposed)
                return;
            Close(_sockets.Keys.Except(links));
            foreach ((AddressFamily Family, int Index) link in links)
            {
                if (!_sockets.ContainsKey(link))
                    _sockets[link] = (TryOpen(link, joinsGroup: false, onResponse), TryOpen(link, joinsGroup: true, onResponse));
                _sockets[link].Querier?.Send(query);
            }
        }
    }

    /// <inheritdoc />
    public void Dispose()
    {
        lock (_sending)
        {
            _isDisposed = true;
            Close(_sockets.Keys);
        }
    }

    private static MdnsSocket? TryOpen((AddressFamily Family, int Index) link, bool joinsGroup, Action<IPEndPoint, ReadOnlyMemory<byte>> onResponse)
    {
        try
        {
            return MdnsSocket.Open(link.Family, link.Index, joinsGroup, onResponse);
        }
        catch (SocketException)
        {
            return null;      // the other sockets may still get a response
        }
    }

    private void Close(IEnumerable<(AddressFamily Family, int Index)> links)
    {
        foreach ((AddressFamily Family, int Index) link in links.ToArray())
        {
            _sockets.Remove(link, out (MdnsSocket? Querier, MdnsSocket? Group) sockets);
            sockets.Querier?.Dispose();
            sockets.Group?.Dispose();
        }
    }
}
