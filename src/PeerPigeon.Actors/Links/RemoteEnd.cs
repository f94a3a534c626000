using System.Collections.Immutable;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>
/// The state shared by the parts of a <see cref="RemotePeerActor"/>: the remote peer's id and capabilities, and the open link, if any.
/// </summary>
/// <param name="network">The network of every link to it.</param>
internal sealed class RemoteEnd(PeerId id, NetworkName network)
{
    public PeerId Id => id;

    public NetworkName Network => network;

    /// <summary>Whether the peer has identified itself as native. A legacy peer is sent only frames that 1.1.3 understands.</summary>
    public bool IsNative { get; private set; }

    /// <summary>Whether the peer supports transfers: resumable, acknowledged streams.</summary>
    public bool SupportsTransfers { get; private set; }

    public PeerFeatures Features { get; private set; }

    public ILink? Link { get; private set; }

    /// <summary>The attempt number of the handshake that opened the link, or 0 without a link. Link events with another number are stale.</summary>
    public int LinkNumber { get; private set; }

    public void MarkNative() => IsNative = true;

    /// <summary>Stores the peer's declared capabilities.</summary>
    public void Learn(ImmutableArray<string> capabilities)
    {
        IsNative |= capabilities.Contains(Capabilities.Topology);
        SupportsTransfers = capabilities.Contains(Capabilities.Streams);
        Features = PeerFeatures.Of(capabilities);
    }

    public void Attach(int number, ILink link)
    {
        LinkNumber = number;
        Link = link;
    }

    public void Detach()
    {
        LinkNumber = 0;
        Link = null;
    }
}
