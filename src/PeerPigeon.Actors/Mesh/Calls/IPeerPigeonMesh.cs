using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>A local peer in a named peer-to-peer network. Use it to send and receive messages, and to access shared data.</summary>
/// <remarks>
/// All members are thread-safe and may be called from an event handler. Events are raised one at a time, in order, outside the actors. A slow handler
/// applies backpressure to the neighbours and does not lose messages. Exceptions thrown by a handler are logged.
/// </remarks>
public partial interface IPeerPigeonMesh
{
    /// <summary>The id of this peer.</summary>
    PeerId PeerId { get; }

    /// <summary>The active network, in which this peer currently sends. It is the home network, or the global network during a fallback.</summary>
    NetworkName NetworkName { get; }

    /// <summary>The home network: the network that this peer was configured with.</summary>
    NetworkName OriginalNetworkName { get; }

    /// <summary>Whether this peer has fallen back to the global network because its home network has too few peers.</summary>
    bool IsUsingGlobalFallback { get; }

    /// <summary>
    /// Prefer <see cref="Storage"/>, unless you need browser peers. The distributed hash table (key-value store) of the active network.
    /// </summary>
    IMeshDht Dht { get; }

    /// <summary>The replicated document store of the home network.</summary>
    IMeshStorage Storage { get; }

    /// <summary>Occurs when the status of the mesh changes, for example its hub connection, its network or a setting.</summary>
    event EventHandler<MeshStatusChanged>? StatusChanged;

    /// <summary>
    /// Prefer a topic's handler or subscription, unless you need browser peers. Occurs when a broadcast or a direct message arrives. It is not raised
    /// for this peer's own messages.
    /// </summary>
    /// <remarks>A slow handler applies backpressure to the links. An exception is logged, and the other handlers still run.</remarks>
    event EventHandler<MeshMessage>? MessageReceived;

    /// <summary>
    /// Prefer <see cref="Accept"/>, unless you need browser peers. Occurs when a binary message arrives from a neighbour (a directly linked peer).
    /// </summary>
    event EventHandler<MeshBinary>? BinaryReceived;

    /// <summary>
    /// Prefer <see cref="Accept"/>, unless you need browser peers. Occurs when a peer starts sending a stream. The handler must read or abort it.
    /// Streams are refused while this event has no handler.
    /// </summary>
    event EventHandler<MeshStream>? StreamReceived;

    /// <summary>Occurs when a link to a peer opens.</summary>
    event EventHandler<PeerLinked>? PeerConnected;

    /// <summary>Occurs when a link to a peer closes.</summary>
    event EventHandler<PeerUnlinked>? PeerDisconnected;

    /// <summary>
    /// Occurs when a member is added to this peer's membership view: it joined, rejoined, or replaced a departed member in the view.
    /// </summary>
    event EventHandler<MemberJoined>? MemberJoined;

    /// <summary>Occurs when a member leaves the network or is considered failed.</summary>
    event EventHandler<MemberLeft>? MemberLeft;

    /// <summary>Occurs when this peer detects that it missed broadcasts of a member.</summary>
    /// <remarks>
    /// It occurs about ten seconds after the loss. A reported broadcast can still arrive, and the count can be too low for a new sender. Of a legacy
    /// sender, it reports only the broadcasts that a neighbour has skipped.
    /// </remarks>
    event EventHandler<MessagesMissed>? MessagesMissed
    {
        add { }
        remove { }
    }

    /// <summary>Changes the home network; an empty name selects "global". The mesh must be disconnected. A state directory saves it.</summary>
    /// <remarks>Watchers, subscriptions and handlers continue in the new network. Documents and durable messages stay with the former one.</remarks>
    /// <exception cref="MeshException"><see cref="MeshErrors.ConnectedAlready"/>, <see cref="MeshErrors.BadNetworkName"/>.</exception>
    void SetNetworkName(string name);

    /// <summary>Sets whether this peer may fall back to the global network when its home network has too few peers.</summary>
    /// <remarks>
    /// With false, a peer in the global network returns at once, without sending the messages queued there. Every later call belongs to the home
    /// network, even with <c>InGlobal</c> or <c>Carry</c>. The call does not unlist the network.
    /// </remarks>
    void SetAllowGlobalFallback(bool allow);

    /// <summary>Gets the latest status snapshot of this mesh.</summary>
    MeshStatus GetStatus();

    /// <summary>
    /// Prefer <see cref="FindMembers"/>, unless you need the links themselves. Gets the remote peers to which a link is open or being opened.
    /// </summary>
    IReadOnlyList<MeshPeer> GetPeers();

    /// <summary>Gets the open links for busy sessions and streams, which <see cref="GetPeers"/> does not list.</summary>
    IReadOnlyList<MeshPeer> GetOnDemandLinks() => [];

    /// <summary>
    /// Prefer <see cref="FindMembers"/>, which selects by name, tag or role. Gets the known members of the active network, at any hop distance. This
    /// peer is not listed, and neither are legacy (PeerPigeon 1.1.3) peers, which do not announce their membership.
    /// </summary>
    MeshMembers GetMembers();

    /// <summary>Gets the networks that the hub lists, ordered by name, with their peer counts. Unlisted networks are omitted.</summary>
    /// <remarks>Queries the hub in use, or otherwise the configured hub.</remarks>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.NoSignalingUrl"/>; <see cref="MeshErrors.HubUnreachable"/>, also if the hub has no list, like a PeerPigeon 1.1.3 hub.
    /// </exception>
    Task<ImmutableArray<NetworkListing>> ListNetworksAsync(CancellationToken cancellationToken = default);

    /// <summary>Starts connecting to <paramref name="hub"/>, or to the configured hub if it is null.</summary>
    /// <remarks>Completes when the request is accepted, not when the connection opens. If the hub is down, the mesh retries indefinitely.</remarks>
    /// <exception cref="ArgumentException">The URL scheme is not ws, wss, http or https, or the URL contains a user name and password.</exception>
    /// <exception cref="MeshException"><see cref="MeshErrors.NoSignalingUrl"/> when no URL is configured or given.</exception>
    Task ConnectAsync(Uri? hub = null, CancellationToken cancellationToken = default);

    /// <summary>Leaves the network gracefully. Completes when all links and the hub connection are closed.</summary>
    /// <remarks>
    /// Recent publications first wait for members that are returning from a fallback, by default for at most 20 seconds. Once the running request
    /// handlers have finished, new publications and requests fail with <see cref="MeshErrors.NotConnected"/>. Queued requests move to other
    /// instances. Running handlers are cancelled after two seconds, unless the call is waiting for such a member.
    /// </remarks>
    Task DisconnectAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Prefer <see cref="PublishAsync{T}(string, T, CancellationToken)"/>, unless you need browser peers. Broadcasts text to every member of the
    /// active network. Completes when a link has accepted the message or, with <see cref="SendOptions.Track"/>, when the confirmations have been
    /// collected.
    /// </summary>
    /// <param name="content">The text. It must not be empty or only white space.</param>
    /// <param name="options">The send options, or null for <see cref="SendOptions.Default"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. It does not recall a message that was already sent.</param>
    /// <exception cref="ArgumentOutOfRangeException"><see cref="SendOptions.Track"/> is less than 0.1 s or more than 5 minutes.</exception>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.Busy"/>: too many broadcasts are being tracked; <see cref="MeshErrors.BadContent"/>, <see cref="MeshErrors.TooLarge"/>,
    /// <see cref="MeshErrors.OutboxFull"/>, <see cref="MeshErrors.OutboxExpired"/>, <see cref="MeshErrors.NotConnected"/>.
    /// </exception>
    Task<SentMessage> SendMessageAsync(string content, SendOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Adds the key of a PeerPigeon 1.1.3 encryption group. Messages to the group are decrypted from now on, and <see cref="SendOptions.Group"/> can
    /// send to it. The key is kept until the process exits.
    /// </summary>
    void AddGroupKey(GroupKey key);

    /// <summary>
    /// Prefer <see cref="AskAsync{TReply}(To, string, object?, CancellationToken)"/>, unless you need browser peers. Sends a JSON value to one member
    /// of the active network, at any hop distance, and waits for its acknowledgement.
    /// </summary>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.UnknownPeer"/>: no peer with that id was found; <see cref="MeshErrors.NotAcknowledged"/>: a native peer did not
    /// acknowledge in time, or delivery to a legacy peer could not be confirmed; <see cref="MeshErrors.NotEncrypted"/>: the
    /// recipient's key did not arrive in time; and the codes of <see cref="SendMessageAsync"/>.
    /// </exception>
    Task<SentDirectMessage> SendDirectMessageAsync(
        PeerId to, JToken content, SendOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Prefer a byte stream from <see cref="OpenAsync(To, string, CancellationToken)"/>, unless you need browser peers. Sends a binary message to a
    /// neighbour (a directly linked peer).
    /// </summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.UnknownPeer"/>: no open link; <see cref="MeshErrors.TooLarge"/>;
    /// <see cref="MeshErrors.LinkFull"/>.</exception>
    Task SendBinaryAsync(PeerId to, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken = default);

    /// <summary>
    /// Prefer a byte stream from <see cref="OpenAsync(To, string, CancellationToken)"/>, unless you need browser peers. Sends a stream of bytes to a
    /// member. Completes when the receiver has confirmed it, or without <see cref="StreamOptions.Confirm"/> when the link has accepted all data.
    /// </summary>
    /// <remarks>
    /// If the member is not a neighbour, a link is opened for the stream. The stream resumes if its link breaks. Peers of older versions accept
    /// streams only from neighbours, and do not resume them.
    /// </remarks>
    /// <param name="to">The receiving member.</param>
    /// <param name="content">The data. It is read from its current position to its end, and is left open.</param>
    /// <param name="options">The metadata and options of the stream. If null, only the length is sent, provided that <paramref name="content"/> can
    /// seek.</param>
    /// <param name="progress">Receives reports of how many bytes the link has accepted.</param>
    /// <param name="cancellationToken">Aborts the stream and notifies the receiver.</param>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.UnknownPeer"/>: the peer is neither a neighbour nor a member that accepts streams from non-neighbours;
    /// <see cref="MeshErrors.PeerUnreachable"/>: no link could be opened; <see cref="MeshErrors.Busy"/>: too many concurrent streams;
    /// <see cref="MeshErrors.StreamAborted"/>: the receiver aborted the stream, or the link closed and was not replaced in time.
    /// </exception>
    Task<SentStream> SendStreamAsync(
        PeerId to, Stream content, StreamOptions? options = null, IProgress<StreamProgress>? progress = null,
        CancellationToken cancellationToken = default);

    /// <summary>
    /// Prefer <see cref="SubscribeAsync{T}(string, CancellationToken)"/>, unless you need browser peers. Streams the messages that arrive from now
    /// on, for use with <c>await foreach</c>. Ends when the mesh or its host stops.
    /// </summary>
    /// <param name="capacity">The number of messages to buffer for the reader. A full buffer applies backpressure to the links, so no message is
    /// lost. This also slows down forwarding to other peers.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    /// <remarks>
    /// Every reader and every <see cref="MessageReceived"/> handler receives each message. Other implementations of this interface drop the oldest
    /// messages when the buffer is full, unless they override this method.
    /// </remarks>
    async IAsyncEnumerable<MeshMessage> ReadMessagesAsync(int capacity = 1024, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var messages = Channel.CreateBounded<MeshMessage>(new BoundedChannelOptions(capacity) { FullMode = BoundedChannelFullMode.DropOldest });
        void Take(object? sender, MeshMessage message) => messages.Writer.TryWrite(message);
        MessageReceived += Take;
        try
        {
            await foreach (MeshMessage message in messages.Reader.ReadAllAsync(cancellationToken))
                yield return message;
        }
        finally
        {
            MessageReceived -= Take;
        }
    }
}
