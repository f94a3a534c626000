using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The identity, dependencies, settings and counters that all actors of a mesh share.</summary>
/// <param name="Self">The id of this peer.</param>
/// <param name="Ports">The external dependencies.</param>
/// <param name="Settings">The settings of the actors.</param>
/// <param name="Counters">The metrics counters.</param>
internal sealed record MeshContext(PeerId Self, MeshPorts Ports, MeshSettings Settings, MeshCounters Counters)
{
    /// <summary>Ids that this peer used before. They are not counted as other peers.</summary>
    public ImmutableSortedSet<PeerId> FormerIds { get; init; } = [];

    /// <summary>The secret that members of the home network share, for sightings; if null, the network's name is used.</summary>
    public string? NetworkSecret { get; init; }

    /// <summary>The configured hubs, in order of preference. An explicit connect may name a hub that is not listed.</summary>
    public ImmutableArray<Uri> Hubs { get; init; } = [];

    /// <summary>The name of a mesh that was opened at run time; null for a declared one.</summary>
    internal string? Room { get; init; }

    /// <summary>The actors that have registered for a kind of datagram in all networks. They also learn of the on-demand links.</summary>
    internal ImmutableSortedDictionary<UnicastKind, IActorRef> Receivers { get; init; } = ImmutableSortedDictionary<UnicastKind, IActorRef>.Empty;

    /// <summary>The <see cref="RosterActor"/> of the mesh; null unless its home network is managed.</summary>
    internal IActorRef? Roster { get; init; }

    /// <summary>Whether the actors with this context serve "global" as the fallback of another home network.</summary>
    internal bool IsFallbackNetwork { get; private init; }

    /// <summary>Whether the peer has a state directory, real or simulated.</summary>
    internal bool HasState => Ports.Documents is not Core.MemoryDocumentStorage;

    /// <summary>Whether the mesh is stopping and its key is not stored, so that no peer will have its id again.</summary>
    internal Func<bool> IsIdEnding { get; init; } = static () => false;

    /// <summary>Set when a supervising actor has failed.</summary>
    internal FaultFlag Fault { get; init; } = new();

    /// <summary>Shared by all links of the mesh, in every network, because they share one line.</summary>
    internal SendScheduler Sending { get; } = new();

    /// <summary>The clocks of the other members.</summary>
    internal MemberClocks Clocks { get; } = new(capacity: 15);

    internal OutdatedPeers Outdated { get; } = new();

    /// <summary>The <c>MonitorActor</c> of the mesh; null for actors that run without a mesh actor.</summary>
    internal IActorRef? Monitor { get; init; }

    /// <summary>The agent string that this build sends in announcements.</summary>
    public static string Agent { get; } = $"peerpigeon-actors/{ProductVersion.Text}";

    /// <summary>The capabilities that this mesh announces.</summary>
    public ImmutableArray<string> Capabilities { get; private init; } = ImmutableArray.Create<string>(
    [
        Protocol.Capabilities.Topology, Protocol.Capabilities.Probe, Protocol.Capabilities.Counts, Protocol.Capabilities.LazyGossip,
        Protocol.Capabilities.Routing, Protocol.Capabilities.Members, Protocol.Capabilities.Dht, Protocol.Capabilities.DhtBatches,
        Protocol.Capabilities.SharedSignatures, Protocol.Capabilities.LinkRecords,
        Protocol.Capabilities.Backlog, Protocol.Capabilities.Streams, Protocol.Capabilities.Quiet,
        Protocol.Capabilities.DocumentFeeds, Protocol.Capabilities.Binary, Protocol.Capabilities.Level,
        .. Settings.Documents.Buckets.Keeps(BucketName.Default)
            ? [Protocol.Capabilities.Documents, Protocol.Capabilities.CausalDocuments]
            : ImmutableArray<string>.Empty,
        .. Ports.Documents is Core.MemoryDocumentStorage ? ImmutableArray<string>.Empty : [Protocol.Capabilities.Disk],
        .. Settings.NodeType switch
        {
            NodeType.Server => [Protocol.Capabilities.Server],
            NodeType.Leaf => [Protocol.Capabilities.Leaf],
            _ => ImmutableArray<string>.Empty,
        },
        .. Ports.Key is null ? ImmutableArray<string>.Empty : [Protocol.Capabilities.Signatures, Protocol.Capabilities.TakeOver],
        .. Ports is { Key: not null, Cipher: not null }
            ?
            [
                Protocol.Capabilities.Hpke, Protocol.Capabilities.Messaging, Protocol.Capabilities.Messaging2, Protocol.Capabilities.SessionLinks,
                Protocol.Capabilities.Queue,
            ]
            : ImmutableArray<string>.Empty,
        .. Ports.Managed is null ? ImmutableArray<string>.Empty : [Protocol.Capabilities.Roster],
        .. Ports.Links.Select(link => LinkCapability(link.Kind)),
    ]);

    /// <summary>The clock of this mesh, for one of its actors.</summary>
    internal MeshClock ClockOf(IActorContext actor) => new(actor.System.Scheduler, Ports.WallClock);

    /// <summary>Creates the log of one of the mesh's actors.</summary>
    internal ILoggingAdapter LogOf(IActorContext actor) => RoomLog.Wrap(actor.GetLogger(), Room);

    /// <summary>Whether to compress on a link, or on the overlay if it is null. Within a LAN, compressing takes longer than sending.</summary>
    internal bool CompressesOn(ILink? link) =>
        Settings.Messaging.Compresses && link is not { IsRelayed: false, RoundTrip.TotalMilliseconds: < 2 };

    /// <summary>Null for actors that run without a mesh actor.</summary>
    internal IActorRef? ReceiverOf(UnicastKind kind) => Receivers.GetValueOrDefault(kind);

    /// <summary>The roster of a network; null unless it is the managed home network.</summary>
    /// <remarks>A name that was read from a frame does not show whether it is private, and a managed peer joins no other named network.</remarks>
    internal ManagedNetwork? ManagedIn(NetworkName network) => network.IsGlobal ? null : Ports.Managed;

    /// <summary>The other members that match, apart from servers, as far as the <see cref="MemberTable"/> and the roster show.</summary>
    internal IEnumerable<PeerId> FindWithoutServer(MemberSelector selector, NetworkName network)
    {
        Core.Roster? roster = ManagedIn(network)?.Roster;
        HashSet<PeerIdentity> excluded =
        [
            Self, .. Ports.Members.ServersIn(network, roster).Select(server => server.Id), .. roster?.NamedServers.Select(server => server.Id) ?? [],
        ];
        return Ports.Members.Find(selector, network, roster).Where(member => !excluded.Contains(member));
    }

    /// <summary>Returns a copy for the actors of one network, with the capabilities that the peer serves there.</summary>
    internal MeshContext In(NetworkName network, NetworkName home) => this with
    {
        IsFallbackNetwork = network != home,
        Capabilities = NetworkRules.CapabilitiesIn(network, isFallback: network != home, Capabilities),
    };

    /// <summary>Returns a copy with a new fault flag, for an actor and its descendants.</summary>
    internal MeshContext WithOwnFaultFlag() => this with { Fault = new(Fault) };

    /// <summary>The capability that advertises a link kind.</summary>
    public static string LinkCapability(string kind) => $"{kind}/1";

    /// <summary>Selects the first of our transports that the peer advertises. A legacy peer advertises nothing and uses WebRTC.</summary>
    /// <returns>Null where there is none in common.</returns>
    public ILinkTransport? LinkFor(ImmutableArray<string> capabilities) => capabilities.IsEmpty
        ? Ports.Links.FirstOrDefault(link => link.Kind == WebRtcLinkTransport.KindName)
        : Ports.Links.FirstOrDefault(link => capabilities.Contains(LinkCapability(link.Kind)));

    /// <summary>
    /// The kind of link to try after <paramref name="failedKind"/>: the next one that both have, and after the last the first again.
    /// </summary>
    internal ILinkTransport? LinkAfter(string? failedKind, ImmutableArray<string> capabilities) => Ports.Links
        .SkipWhile(link => link.Kind != failedKind)
        .Skip(1)
        .FirstOrDefault(link => capabilities.Contains(LinkCapability(link.Kind))) ?? LinkFor(capabilities);

    /// <summary>Returns only the id. The generated method would print every property, and leak the secret into logs.</summary>
    public override string ToString() => $"mesh {Self}";

    /// <summary>Notes the version of a peer that asks for a link or is introduced, and reports an outdated one in the home network.</summary>
    internal bool RefusesAsOutdated(PeerId peer, ImmutableArray<string> capabilities, string? agent)
    {
        bool isOutdated = Outdated.Observe(peer, capabilities, agent);
        if (!IsFallbackNetwork && isOutdated)
            Monitor?.Tell(new MonitorProtocol.PeerOutdated(peer, agent), ActorRefs.NoSender);
        return isOutdated;
    }
}
