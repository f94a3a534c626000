using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>One end of a relayed channel. The network is part of its identity, so a channel never joins two networks.</summary>
internal readonly record struct RelayEnd(NetworkName Network, UInt128 Key)
{
    public RelayEnd Counterpart() => this with { Key = RelayFrame.Counterpart(Key) };
}

/// <summary>The relays of the other processes of a clustered hub. Members are thread-safe and never block.</summary>
internal interface IRelayCluster
{
    void OnBound(RelayEnd end);

    void OnUnbound(RelayEnd end);

    /// <summary>Passes a data frame to the process that has its receiver, or drops it.</summary>
    void Forward(RelayEnd to, ReadOnlyMemory<byte> frame);
}
