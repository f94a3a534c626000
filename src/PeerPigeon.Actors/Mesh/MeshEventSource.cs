using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Mesh;

/// <summary>The events of a mesh, and their subscribers. Thread-safe.</summary>
internal sealed class MeshEventSource
{
    private ImmutableArray<MessageFeed> _feeds = [];

    /// <summary>Raised when the status changes.</summary>
    public event Action<MeshStatusChanged>? StatusChanged;

    /// <summary>Messages for the application.</summary>
    public event Action<MeshMessage>? MessageReceived;

    /// <summary>Bytes for the application.</summary>
    public event Action<MeshBinary>? BinaryReceived;

    /// <summary>Streams for the application.</summary>
    public event Action<MeshStream>? StreamReceived;

    /// <summary>Links that opened.</summary>
    public event Action<PeerLinked>? PeerConnected;

    /// <summary>Links that ended.</summary>
    public event Action<PeerUnlinked>? PeerDisconnected;

    /// <summary>Members that came into view.</summary>
    public event Action<MemberJoined>? MemberJoined;

    /// <summary>Members that are gone.</summary>
    public event Action<MemberLeft>? MemberLeft;

    /// <summary>Broadcasts that did not arrive.</summary>
    public event Action<MessagesMissed>? MessagesMissed;

    /// <summary>Status changes for internal consumers. Raised inline, without waiting for the application's handlers.</summary>
    public event Action<MeshStatusChanged>? StatusNoted;

    /// <summary>Opened links for internal consumers. Raised inline.</summary>
    public event Action<PeerLinked>? LinkNoted;

    /// <summary>Delivered messages, for bridges: the frame, its content, whether it is verified, and its trail if it was bridged.</summary>
    public event Action<GossipFrame, RawJson, bool, BridgeTrail?>? Delivered;

    /// <summary>The feeds of the active <c>ReadMessagesAsync</c> calls.</summary>
    public ImmutableArray<MessageFeed> Feeds => _feeds;

    /// <summary>Whether the application has a handler for incoming streams.</summary>
    public bool HasStreamReader => StreamReceived is not null;

    /// <summary>Where the events are raised.</summary>
    public IHandlers Handlers { get; init; } = InlineHandlers.Instance;

    public void Add(MessageFeed feed) => ImmutableInterlocked.Update(ref _feeds, static (feeds, feed) => feeds.Add(feed), feed);

    public void Remove(MessageFeed feed) => ImmutableInterlocked.Update(ref _feeds, static (feeds, feed) => feeds.Remove(feed), feed);

    public void RaiseInline(MeshStatusChanged change) => StatusNoted?.Invoke(change);

    public void RaiseInline(PeerLinked linked) => LinkNoted?.Invoke(linked);

    public void Raise(MeshStatusChanged change) => StatusChanged?.Invoke(change);

    public void Raise(MeshMessage message) => MessageReceived?.Invoke(message);

    public void RaiseDelivered(GossipFrame frame, RawJson content, bool verified, BridgeTrail? trail) =>
        Delivered?.Invoke(frame, content, verified, trail);

    public void Raise(MeshBinary binary) => BinaryReceived?.Invoke(binary);

    public void Raise(MeshStream stream) => StreamReceived?.Invoke(stream);

    public void Raise(PeerLinked linked) => PeerConnected?.Invoke(linked);

    public void Raise(MemberJoined joined) => MemberJoined?.Invoke(joined);

    public void Raise(MessagesMissed missed) => MessagesMissed?.Invoke(missed);

    public void Raise(MemberLeft left) => MemberLeft?.Invoke(left);

    public void Raise(PeerUnlinked unlinked) => PeerDisconnected?.Invoke(unlinked);
}
