using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Akka.Event;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>A received broadcast or direct message.</summary>
/// <param name="From">The sender named in the message. It is authenticated only if <paramref name="Verified"/> is true.</param>
/// <param name="Content">A string for a broadcast, or any JSON value for a direct message.</param>
/// <param name="NetworkName">The network in which the message arrived.</param>
/// <param name="MessageId">The id of the message.</param>
/// <param name="Timestamp">The send time by the sender's clock, in milliseconds since the Unix epoch.</param>
/// <param name="Hops">The number of peers that forwarded the message; 0 if it came straight from a neighbour.</param>
/// <param name="Direct">True for a direct message to this peer, false for a broadcast.</param>
/// <param name="Encrypted">Whether the message was encrypted for this peer or for one of its groups. The content is already decrypted.</param>
/// <param name="Verified">Whether the message has a valid signature of <paramref name="From"/>.</param>
public sealed record MeshMessage(
    PeerId From, JToken Content, NetworkName NetworkName,
    string MessageId, long Timestamp, int Hops, bool Direct, bool Encrypted, bool Verified)
{
    /// <summary>The content as a token tree, which is built on first use. <see cref="GetContent{T}"/> needs much less memory.</summary>
    [JsonConverter(typeof(ContentConverter))]
    public JToken Content { get => Json.Tree; init => Json = new(value); }

    // These are declared only to keep their place behind Content in serialized output.

    /// <summary>The network in which the message arrived.</summary>
    public NetworkName NetworkName { get; init; } = NetworkName;

    /// <summary>The id of the message.</summary>
    public string MessageId { get; init; } = MessageId;

    /// <summary>The send time by the sender's clock, in milliseconds since the Unix epoch.</summary>
    public long Timestamp { get; init; } = Timestamp;

    /// <summary>The number of peers that forwarded the message; 0 if it came straight from a neighbour.</summary>
    public int Hops { get; init; } = Hops;

    /// <summary>True for a direct message to this peer, false for a broadcast.</summary>
    public bool Direct { get; init; } = Direct;

    /// <summary>Whether the message was encrypted for this peer or for one of its groups. The content is already decrypted.</summary>
    public bool Encrypted { get; init; } = Encrypted;

    /// <summary>Whether the message has a valid signature of <see cref="From"/>.</summary>
    public bool Verified { get; init; } = Verified;

    internal LazyJson Json { get; private init; } = new(Content);

    /// <summary>Deserializes the content to <typeparamref name="T"/> with the serializer of the mesh.</summary>
    /// <exception cref="Newtonsoft.Json.JsonException">The content cannot be converted to that type.</exception>
    public T? GetContent<T>() => ApplicationJson.Read<T>(Json.Raw);

    /// <summary>
    /// The origin of the message if a bridge forwarded it from another network; otherwise null. For a bridged message, <see cref="From"/> is the
    /// bridge.
    /// </summary>
    public MeshBridged? Bridged { get; init; }
}

/// <summary>The origin of a bridged message, as claimed by the bridge. The receiver cannot verify these values.</summary>
/// <param name="Origin">The original sender.</param>
/// <param name="NetworkName">The network in which the message was originally sent.</param>
/// <param name="MessageId">The id of the message in that network.</param>
/// <param name="Verified">Whether the first bridge verified the signature of the original sender.</param>
/// <param name="Bridges">The bridges that the message crossed, each by its id in the destination network. The last one is the sender.</param>
public sealed record MeshBridged(PeerId Origin, NetworkName NetworkName, string MessageId, bool Verified, ImmutableArray<PeerId> Bridges);

/// <summary>A binary message received from a neighbour.</summary>
public sealed record MeshBinary(
    PeerId From, NetworkName NetworkName, [property: Newtonsoft.Json.JsonConverter(typeof(BytesConverter))] ReadOnlyMemory<byte> Data);

/// <summary>Event data for a link that opened.</summary>
/// <param name="PeerId">The remote peer.</param>
/// <param name="NetworkName">The network to which the link belongs.</param>
/// <param name="Link">The kind of link: <c>direct</c>, <c>memory</c> or <c>webrtc</c>.</param>
public sealed record PeerLinked(PeerId PeerId, NetworkName NetworkName, string Link) : IDeadLetterSuppression;

/// <summary>Event data for a link that closed.</summary>
/// <param name="PeerId">The remote peer.</param>
/// <param name="NetworkName">The network to which the link belonged.</param>
/// <param name="Link">The kind of link.</param>
/// <param name="Reason">A human-readable reason.</param>
public sealed record PeerUnlinked(PeerId PeerId, NetworkName NetworkName, string Link, string Reason) : IDeadLetterSuppression;

/// <summary>The kind of change in a <see cref="MeshStatusChanged"/>. The names match the <c>statusChanged</c> event of PeerPigeon 1.1.3.</summary>
public enum MeshStatusChange
{
    /// <summary>The hub connection is being opened.</summary>
    Connecting,

    /// <summary>The hub accepted this peer.</summary>
    Connected,

    /// <summary>The hub connection was lost; another attempt follows.</summary>
    Reconnecting,

    /// <summary>The application disconnected.</summary>
    Disconnected,

    /// <summary>The active or the home network changed.</summary>
    Network,

    /// <summary>A setting changed.</summary>
    Setting,

    /// <summary>Peers connected, disconnected or were discovered.</summary>
    Peers,

    /// <summary>An error occurred that the application should know about.</summary>
    Error,
}

/// <summary>Event data for a change of the mesh status.</summary>
/// <param name="Change">The kind of change.</param>
/// <param name="Message">A human-readable description.</param>
/// <param name="Status">The status after the change.</param>
/// <param name="ErrorCode">One of <see cref="MeshErrors"/> when <paramref name="Change"/> is <see cref="MeshStatusChange.Error"/>.</param>
public sealed record MeshStatusChanged(MeshStatusChange Change, string Message, MeshStatus Status, string? ErrorCode = null);
