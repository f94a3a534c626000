using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>The messages between the relays of a clustered hub.</summary>
internal static class RelayMessages
{
    /// <summary>To every process: the sender has this end now.</summary>
    public sealed record Bound(RelayEnd End) : IClusterMessage;

    /// <summary>Reply to <see cref="Bound"/>: the sender has this end, the counterpart of the one that was bound.</summary>
    public sealed record Found(RelayEnd End) : IClusterMessage;

    /// <summary>A data frame for a client of the receiver.</summary>
    /// <param name="Network">The network of both ends.</param>
    /// <param name="Frame">As the client sent it.</param>
    /// <param name="Position">To be returned in an <see cref="Ack"/>; 0 if none is wanted.</param>
    public sealed record Data(NetworkName Network, ReadOnlyMemory<byte> Frame, long Position) : IClusterMessage;

    /// <summary>Everything up to this position has arrived, or is lost.</summary>
    public sealed record Ack(long Position) : IClusterMessage;
}
