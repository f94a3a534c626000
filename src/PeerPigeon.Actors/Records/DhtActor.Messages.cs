using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Records;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The messages that the DHT actor of a network receives, and its replies.</summary>
internal static partial class DhtProtocol
{
    /// <summary>
    /// A command from the application. Each command documents its reply; a failure is answered with <see cref="MeshProtocol.Refused"/>.
    /// </summary>
    public interface ICommand : IDeadLetterSuppression;

    /// <summary>Write a value; answered with <see cref="PutDone"/>.</summary>
    public sealed record Put(string Name, RawJson Value, DhtPutOptions Options) : ICommand, IAwaitsReply
    {
        /// <summary>Gets the current record, and returns a value to write instead, or null. It may throw a <see cref="MeshException"/>.</summary>
        internal Func<ProvenRecord, RawJson?>? Revise { get; init; }
    }

    /// <summary>Read a value; answered with <see cref="Got"/>.</summary>
    public sealed record Get(string Name, DhtGetOptions Options) : ICommand, IAwaitsReply
    {
        /// <summary>Whether the peer has yet to find the members of its network. Called on the actor's thread.</summary>
        internal Func<bool> IsJoining { get; init; } = static () => false;
    }

    /// <summary>Delete a value; answered with <see cref="PutDone"/>.</summary>
    public sealed record Delete(string Name, DhtGetOptions Options) : ICommand, IAwaitsReply;

    /// <summary>Subscribes to changes of a key; answered with <see cref="MeshProtocol.Done"/>.</summary>
    /// <param name="Watch">The id of the subscription.</param>
    /// <param name="Name">The key.</param>
    /// <param name="Options">The options that determine the full key.</param>
    /// <param name="Changed">Receives the new value, or null if the record was deleted. Called on the actor's thread.</param>
    public sealed record Subscribe(long Watch, string Name, DhtGetOptions Options, Action<DhtChange> Changed) : ICommand, IAwaitsReply
    {
        /// <summary>The key in each network, because a private network hides it; null for <see cref="Name"/> everywhere.</summary>
        internal Func<NetworkName, string>? NameIn { get; init; }

        /// <summary>The state of a subscription that outlives the DHT actor.</summary>
        internal RecordWatch? State { get; init; }
    }

    /// <summary>End a subscription. It is not answered.</summary>
    public sealed record Unsubscribe(long Watch) : ICommand;

    /// <summary>Sends the current record of a key to all linked legacy peers. There is no reply.</summary>
    internal sealed record SendToLegacyPeers(DhtRecord Record) : ICommand;

    /// <summary>Reply to a write or delete: the record has reached its holders.</summary>
    public sealed record PutDone(DhtKey Key, int Owners) : IDeadLetterSuppression
    {
        /// <summary>The reason why no member stored the record; null if one did.</summary>
        public string? Shortfall { get; init; }
    }

    /// <summary>Reply to <see cref="Get"/>: the record, or null if there is none or only a tombstone.</summary>
    public sealed record Got(DhtKey Key, ProvenRecord? Record) : IDeadLetterSuppression;

    /// <summary>A DHT message from a legacy neighbour. The sender is the link's actor.</summary>
    public sealed record NeighbourSaid(PeerId Peer, DhtMessage Message) : IDeadLetterSuppression;
}
