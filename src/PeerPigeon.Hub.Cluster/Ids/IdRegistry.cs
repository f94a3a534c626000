using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Partitions peer ids over a fixed number of registries, each of which is one sharded entity.</summary>
internal static class IdRegistry
{
    /// <summary>The number of registries. All processes of a hub must agree on it, whatever their version.</summary>
    public const int Count = 256;

    /// <summary>The registry that is responsible for an id.</summary>
    public static int Of(PeerId peer)
    {
        Span<byte> bytes = stackalloc byte[PeerId.ByteLength];
        peer.CopyTo(bytes);
        return bytes[0];
    }
}
