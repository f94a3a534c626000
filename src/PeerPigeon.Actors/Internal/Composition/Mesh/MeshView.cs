using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The externally visible state and events of a mesh. The mesh actor writes the state, and any thread may read it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MeshView
{
    private MeshStatus _status;
    private volatile MeshCounters? _counters;
    private ImmutableArray<LinkTable> _links = [];
    private ImmutableArray<MessageFeed> _feeds = [];
    private MeshChanges _changes = MeshChanges.None;
    private ImmutableSortedDictionary<NetworkName, MembersSnapshot> _members = ImmutableSortedDictionary<NetworkName, MembersSnapshot>.Empty;

    /// <summary>Creates the view of a mesh that has not started yet.</summary>
    public MeshView(MeshStatus status) => _status = status;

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
    internal event Action<MessagesMissed>? MessagesMissed;

    /// <summary>Status changes for internal consumers. Raised inline, without waiting for the application's handlers.</summary>
    internal event Action<MeshStatusChanged>? StatusNoted;

    /// <summary>Opened links for internal consumers. Raised inline.</summary>
    internal event Action<PeerLinked>? LinkNoted;

    /// <summary>Delivered messages, for bridges: the frame, its content, whether it is verified, and its trail if it was bridged.</summary>
    internal event Action<GossipFrame, RawJson, bool, BridgeTrail?>? Delivered;

    /// <summary>The latest status, including the application's pending changes.</summary>
    public MeshStatus Status => Volatile.Read(ref _changes).Apply(Volatile.Read(ref _status));

    /// <inheritdoc cref="MeshChanges.Switches" />
    internal long Switches => Volatile.Read(ref _changes).Switches;

    /// <summary>The open links.</summary>
    public ImmutableArray<MeshPeer> Peers =>
        [.. _links.SelectMany(links => links.Entries.Values, (links, entry) => Describe(entry, entry.Link!, links.Network))];

    /// <summary>The open links for busy sessions and streams.</summary>
    internal ImmutableArray<MeshPeer> OnDemandLinks =>
    [
        .. (_counters?.OnDemandLinks.Open ?? [])
            .Select(entry => Describe(entry, entry.Link!, NameOf(entry.Link!.Network)) with { IsOnDemand = true }),
    ];

    /// <summary>The private networks of the mesh's key; null: it has none.</summary>
    public NetworkCiphers? Networks { get; init; }

    /// <inheritdoc cref="MeshPorts.Managed" />
    internal ManagedNetwork? Managed { get; init; }

    /// <summary>Records that each shard of the DHT holds here.</summary>
    public ImmutableArray<long> Shards => _counters?.Dht.HeldByShard ?? [];

    /// <summary>The members of the active network.</summary>
    public MeshMembers Members
    {
        get
        {
            NetworkName network = Status.NetworkName;
            return Volatile.Read(ref _members).GetValueOrDefault(network)?.Members ?? new(network, [], Estimate: 1);
        }
    }

    /// <summary>The latest snapshot of each network that has links, by name.</summary>
    internal ImmutableArray<LinkTable> Links => _links;

    /// <summary>The feeds of the active <c>ReadMessagesAsync</c> calls.</summary>
    internal ImmutableArray<MessageFeed> Feeds => _feeds;

    /// <summary>The shutdown state of the mesh.</summary>
    internal MeshShutdown Ending { get; } = new();

    internal EarlyStart EarlyStart { get; } = new();

    /// <summary>Whether no link of any kind is open.</summary>
    internal bool IsAlone => Status.ConnectedCount == 0 && _counters?.OnDemandLinks.Open.Count is null or 0;

    /// <summary>The tokens that were given in the URLs of hubs.</summary>
    internal HubUrlTokens HubTokens { get; init; } = new();

    /// <summary>Where the events are raised.</summary>
    internal IHandlers Handlers { get; init; } = InlineHandlers.Instance;

    /// <summary>Records a change that the actor has not applied yet.</summary>
    /// <returns>The number of the change.</returns>
    internal long AddPendingChange(Func<MeshChanges, MeshChanges> change)
    {
        while (true)
        {
            MeshChanges before = Volatile.Read(ref _changes), after = change(before);
            if (Interlocked.CompareExchange(ref _changes, after, before) == before)
                return after.Number;
        }
    }

    /// <summary>Removes a pending change after the actor has handled it.</summary>
    internal void CompleteChange(long number) => AddPendingChange(before => before.Without(number));

    internal void Add(MessageFeed feed) => ImmutableInterlocked.Update(ref _feeds, static (feeds, feed) => feeds.Add(feed), feed);

    internal void Remove(MessageFeed feed) => ImmutableInterlocked.Update(ref _feeds, static (feeds, feed) => feeds.Remove(feed), feed);

    internal void SetCounters(MeshCounters counters) => _counters = counters;

    /// <summary>Adds the figures that change without an event to a status for the application.</summary>
    internal MeshStatus WithCounters(MeshStatus status) => _counters is { } counters
        ? status with
        {
            Traffic = counters.Traffic.Totals,
            OnDemandLinkCount = counters.OnDemandLinks.Open.Count,
            Ports = Ports?.Status ?? [],
            WaitingInOtherNetworks = Queue.OtherNetworks.Waiting,
        }
        : status;

    /// <summary>Null in a simulation.</summary>
    internal ForwardedPorts? Ports { get; set; }

    /// <summary>Whether the last attempt to reach a hub has failed, and no other hub is being tried at once.</summary>
    internal volatile bool IsHubLost;

    /// <summary>Whether LAN discovery has found a member, or is still waiting for the answers to its first queries.</summary>
    internal volatile bool ExpectsLanPeers;

    /// <summary>The state of the document store.</summary>
    internal DocumentsView Documents { get; } = new();

    internal QueueView Queue { get; } = new();

    /// <summary>The subscribers to document changes.</summary>
    internal DocumentFeeds DocumentFeeds { get; } = new();

    /// <summary>The application's subscriptions and request handlers.</summary>
    internal EndpointRegistry Endpoints { get; } = new();

    /// <summary>The serializer that the application chose for the mesh.</summary>
    internal MeshSerializer Serializer { get; init; } = MeshSerializer.Of(chosen: null);

    /// <summary>Groups of PeerPigeon 1.1.3.</summary>
    internal GroupKeys Groups { get; } = new();

    /// <summary>Encrypts records for selected readers; null until the mesh runs.</summary>
    internal RecordReaders? Readers { get; set; }

    /// <summary>The dependencies of outgoing streams; set when the mesh runs.</summary>
    internal TaskCompletionSource<StreamContext> Streams { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Restores the home network's display name on a name received from a peer.</summary>
    internal NetworkName NameOf(NetworkName name)
    {
        NetworkName home = Status.OriginalNetworkName;
        return name == home ? home : name;
    }

    /// <summary>Whether a peer is a neighbour or a member. A leaf does not know all members, so it cannot rule any out.</summary>
    internal bool MayReach(PeerId peer) => Status.NodeType == NodeType.Leaf
        || Peers.Any(link => link.PeerId.SameBytes(peer)) || Members.Members.Any(member => member.PeerId.SameBytes(peer));

    /// <summary>The latest member list of a network; null if there is none.</summary>
    internal MembersProtocol.MembersChanged? MembersOf(NetworkName network) => Volatile.Read(ref _members).GetValueOrDefault(network)?.Source;

    internal static MeshMember Describe(MemberFact member, NetworkName network) =>
        new(member.Id, network, member.Capabilities, member.Agent, member.IsSuspected, member.IsProven)
        {
            Name = member.Profile?.Name,
            Tags = member.Profile?.Tags ?? MemberProfile.NoTags,
            Roles = member.Profile?.Roles ?? [],
        };

    internal MeshMember[] FindMembers(To filter) => MembersOf(Status.NetworkName) is { } known
        ? [.. known.Members.Select(member => Describe(member, known.Network) with { LastSeen = known.Time?.ToWallClock(member.SeenUntil) })
            .Where(filter.Matches)]
        : [];

    /// <summary>The id of a peer for logs, with its name if it is a member of the active network and has one.</summary>
    internal string LabelOf(PeerId peer) =>
        MemberLabel.Of(peer, MembersOf(Status.NetworkName)?.Members.FirstOrDefault(member => member.Id.SameBytes(peer))?.Profile?.Name);

    internal void PublishMembers(MembersProtocol.MembersChanged changed) =>
        Volatile.Write(ref _members, _members.SetItem(changed.Network, new(changed)));

    internal void ForgetMembers(NetworkName network) => Volatile.Write(ref _members, _members.Remove(network));

    internal LinkTable LinksOf(NetworkName network) =>
        _links.FirstOrDefault(links => links.Network == network) ?? LinkTable.Empty with { Network = network };

    internal void Publish(LinkTable links) => ImmutableInterlocked.InterlockedExchange(
        ref _links, [.. _links.Remove(LinksOf(links.Network)).Add(links).Where(table => table.Count > 0).OrderBy(table => table.Network)]);

    internal void Publish(MeshStatus status) => Volatile.Write(ref _status, status);

    /// <summary>Called before the actors start, which take their first status from here.</summary>
    internal void PublishDtls(string? dtls) => Publish(_status with { Dtls = dtls });

    internal void RaiseInline(MeshStatusChanged change) => StatusNoted?.Invoke(change);

    internal void RaiseInline(PeerLinked linked) => LinkNoted?.Invoke(linked);

    internal void Raise(MeshStatusChanged change) => StatusChanged?.Invoke(change);

    internal void Raise(MeshMessage message) => MessageReceived?.Invoke(message);

    internal void RaiseDelivered(GossipFrame frame, RawJson content, bool verified, BridgeTrail? trail) =>
        Delivered?.Invoke(frame, content, verified, trail);

    internal void Raise(MeshBinary binary) => BinaryReceived?.Invoke(binary);

    /// <summary>Whether the application has a handler for incoming streams.</summary>
    internal bool HasStreamReader => StreamReceived is not null;

    internal void Raise(MeshStream stream) => StreamReceived?.Invoke(stream);

    internal void Raise(PeerLinked linked) => PeerConnected?.Invoke(linked);

    internal void Raise(MemberJoined joined) => MemberJoined?.Invoke(joined);

    internal void Raise(MessagesMissed missed) => MessagesMissed?.Invoke(missed);

    internal void Raise(MemberLeft left) => MemberLeft?.Invoke(left);

    internal void Raise(PeerUnlinked unlinked) => PeerDisconnected?.Invoke(unlinked);

    private static MeshPeer Describe(LinkEntry entry, ILink link, NetworkName network) => new(
        entry.Peer, network, "connected", entry.IsOutgoing ? "outgoing" : "incoming", link.Kind, entry.OpenedAt.ToUnixTimeMilliseconds(),
        entry.Agent, link.BytesIn, link.BytesOut)
    {
        IsProven = link.IsProven,
        Path = link.IsRelayed ? MeshPeer.RelayPath : MeshPeer.DirectPath,
        RttMs = link.RoundTrip is { } roundTrip ? Math.Round(roundTrip.TotalMilliseconds, 2) : null,
        PathFault = (link as IRoamingLink)?.PathFault?.Cause,
        PathRemedy = (link as IRoamingLink)?.PathFault?.Remedy,
    };

    // Converts the member list lazily, because it changes far more often than it is read.
    private sealed class MembersSnapshot(MembersProtocol.MembersChanged changed)
    {
        public MembersProtocol.MembersChanged Source => changed;

        public MeshMembers Members =>
            field ??= new(changed.Network, [.. changed.Members.Select(member => Describe(member, changed.Network))], changed.Estimate);
    }
}
