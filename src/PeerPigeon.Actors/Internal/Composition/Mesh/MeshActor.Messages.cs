using System.Collections.Immutable;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The commands and replies of the <see cref="MeshActor"/>, the only actor that the public API sends to.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MeshProtocol
{
    /// <summary>A command to the mesh; answered with <see cref="Done"/>, the router's reply, or <see cref="Refused"/>.</summary>
    public interface ICommand;

    /// <summary>Connects to this hub, or to the configured one, and stays connected.</summary>
    public sealed record ConnectMesh(Uri? Hub) : ICommand;

    /// <summary>Leaves all networks and closes all connections.</summary>
    public sealed record DisconnectMesh : ICommand;

    /// <summary>Changes the home network.</summary>
    public sealed record ChangeNetwork(NetworkName Network) : ICommand
    {
        /// <summary>The number of the pending change (<see cref="MeshChanges"/>); 0 if none was recorded.</summary>
        internal long Number { get; init; }
    }

    /// <summary>Allows or forbids fallback to the global network.</summary>
    public sealed record AllowFallback(bool Allow) : ICommand
    {
        /// <summary>The number of the pending change (<see cref="MeshChanges"/>); 0 if none was recorded.</summary>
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

    /// <summary>Send a value to one peer.</summary>
    public sealed record SendDirect(PeerId To, JToken Content, SendOptions Options) : ICommand;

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

    /// <summary>Runs a DHT command in the active network.</summary>
    /// <param name="Command">The command.</param>
    /// <param name="HomeOnly">Whether the active network must be home.</param>
    public sealed record UseDht(DhtProtocol.ICommand Command, bool HomeOnly) : ICommand
    {
        /// <summary>The network for which the key and value were prepared; null if they are the same in every network.</summary>
        internal NetworkName? Network { get; init; }
    }

    /// <summary>Runs a document storage command.</summary>
    internal sealed record UseStorage(StorageProtocol.ICommand Command) : ICommand
    {
        /// <summary>The home network in which the call began; null for the current one.</summary>
        public NetworkName? Network { get; init; }

        public BucketName Bucket { get; init; } = BucketName.Default;

        /// <summary>Selects a store by id instead, whether or not its name is known and it is still kept.</summary>
        public ulong? BucketId { get; init; }
    }

    /// <summary>Accepts newcomers to the home network through this hub connection, in addition to the mesh's own.</summary>
    internal sealed record MeetNewcomers(ISignalingConnection Hub) : ICommand;

    /// <summary>Requests the hub's list of networks; answered with <see cref="NetworksListed"/>.</summary>
    public sealed record ListNetworks : ICommand;

    /// <summary>Reply to <see cref="ListNetworks"/>: the networks that the hub lists.</summary>
    public sealed record NetworksListed(ImmutableArray<NetworkListing> Networks);

    /// <summary>Reply: the command succeeded.</summary>
    public sealed record Done;

    /// <summary>Reply: the command failed.</summary>
    /// <param name="Code">One of <see cref="MeshErrors"/>.</param>
    /// <param name="Message">A description that names the subject, the value, the limit and the remedy.</param>
    public sealed record Refused(string Code, string Message);
}
