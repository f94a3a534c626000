using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

// The commands. Their base type and the common replies are in the base layer, because every actor answers calls.
internal static partial class MeshProtocol
{
    /// <summary>Connects to this hub, or to the configured one, and stays connected.</summary>
    public sealed record ConnectMesh(Uri? Hub) : ICommand;

    /// <summary>Leaves all networks and closes all connections.</summary>
    public sealed record DisconnectMesh : ICommand;

    /// <summary>Changes the home network.</summary>
    public sealed record ChangeNetwork(NetworkName Network) : ICommand
    {
        /// <summary>The number of the pending change (<see cref="Networks.MeshChanges"/>); 0 if none was recorded.</summary>
        internal long Number { get; init; }
    }

    /// <summary>Allows or forbids fallback to the global network.</summary>
    public sealed record AllowFallback(bool Allow) : ICommand
    {
        /// <summary>The number of the pending change (<see cref="Networks.MeshChanges"/>); 0 if none was recorded.</summary>
        internal long Number { get; init; }
    }

    /// <summary>Broadcast text.</summary>
    public sealed record SendBroadcast(string Content, SendOptions Options) : ICommand;

    /// <summary>Republishes a message that a bridge received in another network. Only bridges send this.</summary>
    /// <param name="To">The target home network. The command is refused if the mesh has changed its home since.</param>
    /// <param name="Subtype">The gossip subtype.</param>
    /// <param name="Content">The original content.</param>
    /// <param name="Trail">The message's origin and the bridges that it passed.</param>
    public sealed record TellOn(NetworkName To, string Subtype, RawJson Content, BridgeTrail Trail) : ICommand;

    /// <summary>Sends an already serialized value to one peer.</summary>
    internal sealed record SendJson(PeerId To, RawJson Content, SendOptions Options) : ICommand;

    /// <summary>Send bytes to a neighbour.</summary>
    public sealed record SendBytes(PeerId To, ReadOnlyMemory<byte> Bytes) : ICommand;

    /// <summary>Begin a stream to a member; answered with <see cref="RemotePeerProtocol.StreamTaken"/>.</summary>
    public sealed record SendStream(PeerId To, RemotePeerProtocol.OpenStream Stream) : ICommand
    {
        /// <summary>The network in which the stream began, if it is resumed; null: the active one.</summary>
        internal NetworkName? Network { get; init; }
    }

    /// <summary>Runs a DHT command in the network that its rule selects.</summary>
    internal sealed record UseDht(DhtProtocol.ICommand Command, InFallback Rule) : ICommand
    {
        /// <summary>The network for which the key and value were prepared; null if they are the same in every network.</summary>
        internal NetworkName? Network { get; init; }
    }

    /// <summary>Accepts newcomers to the home network through this hub connection, in addition to the mesh's own.</summary>
    internal sealed record MeetNewcomers(ISignalingConnection Hub) : ICommand;

    /// <summary>Requests the hub's list of networks; answered with <see cref="NetworksListed"/>.</summary>
    public sealed record ListNetworks : ICommand;

    /// <summary>Reply to <see cref="ListNetworks"/>: the networks that the hub lists.</summary>
    public sealed record NetworksListed(ImmutableArray<NetworkListing> Networks) : IDeadLetterSuppression;
}
