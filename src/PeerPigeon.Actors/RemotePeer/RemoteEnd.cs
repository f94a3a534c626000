using System.Collections.Immutable;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The peer at the other end, and the link to it while one stands.</summary>
/// <param name="id">Its id.</param>
/// <param name="network">The network of every link to it.</param>
internal sealed class RemoteEnd(PeerId id, NetworkName network)
{
    public PeerId Id => id;

    public NetworkName Network => network;

    /// <summary>Whether it showed that it is a native peer. A legacy peer gets nothing that 1.1.3 does not understand.</summary>
    public bool IsNative { get; private set; }

    /// <summary>Whether it takes streams that resume and are confirmed.</summary>
    public bool TakesTransfers { get; private set; }

    public ILink? Link { get; private set; }

    /// <summary>The number of the handshake that the link came of. What belongs to another number comes too late. 0: there is no link.</summary>
    public int LinkNumber { get; private set; }

    public void MarkNative() => IsNative = true;

    /// <summary>The peer declares what it understands.</summary>
    public void Learn(ImmutableArray<string> capabilities)
    {
        IsNative |= capabilities.Contains(Capabilities.Topology);
        TakesTransfers = capabilities.Contains(Capabilities.Streams);
    }

    public void Attach(int number, ILink link) => (LinkNumber, Link) = (number, link);

    public void Detach() => (LinkNumber, Link) = (0, null);
}
