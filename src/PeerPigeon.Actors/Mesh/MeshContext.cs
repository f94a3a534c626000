using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Who a mesh is, and what it is made of; the same for all of its actors.</summary>
/// <param name="Self">The id of this peer.</param>
/// <param name="Ports">What lies outside.</param>
/// <param name="Settings">How its actors behave.</param>
/// <param name="Counters">What it counts.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MeshContext(PeerId Self, MeshPorts Ports, MeshSettings Settings, MeshCounters Counters)
{
    /// <summary>Ids that this peer had before; nobody who has one of them is counted as somebody else.</summary>
    public ImmutableSortedSet<PeerId> FormerIds { get; init; } = [];

    /// <summary>The secret that members of the home network share, for sightings; null: the network's name stands in for it.</summary>
    public string? NetworkSecret { get; init; }

    /// <summary>The hubs that it may use, the preferred one first. It also goes to one that is not among them, if it is told to.</summary>
    public ImmutableArray<Uri> Hubs { get; init; } = [];

    /// <summary>The <see cref="StorageActor"/> of the mesh; null for actors that run without a mesh actor.</summary>
    internal IActorRef? Storage { get; init; }

    /// <summary>Whether the actors with this context serve "global" as the fallback of another home network.</summary>
    internal bool IsFallbackNetwork { get; init; }

    /// <summary>Whether an actor above has failed.</summary>
    internal FaultMark Fault { get; init; } = new();

    /// <summary>What this build calls itself in announcements.</summary>
    public static string Agent { get; } = $"peerpigeon-actors/{typeof(MeshContext).Assembly.GetName().Version!.ToString(3)}";

    /// <summary>What this mesh announces that it understands.</summary>
    public ImmutableArray<string> Capabilities { get; } =
    [
        Protocol.Capabilities.Topology, Protocol.Capabilities.Probe, Protocol.Capabilities.Counts, Protocol.Capabilities.LazyGossip,
        Protocol.Capabilities.Routing, Protocol.Capabilities.Members, Protocol.Capabilities.Dht, Protocol.Capabilities.DhtBatches,
        Protocol.Capabilities.SharedSignatures, Protocol.Capabilities.LinkRecords, Protocol.Capabilities.Documents,
        Protocol.Capabilities.Backlog, Protocol.Capabilities.Streams, Protocol.Capabilities.CausalDocuments,
        .. Ports.Key is null ? ImmutableArray<string>.Empty : [Protocol.Capabilities.Signatures, Protocol.Capabilities.TakeOver],
        .. Ports is { Key: not null, Cipher: not null } ? [Protocol.Capabilities.Hpke] : ImmutableArray<string>.Empty,
        .. Ports.Links.Select(link => LinkCapability(link.Kind)),
    ];

    /// <summary>What the peer's own clock shows, in milliseconds since the Unix epoch.</summary>
    /// <param name="now">The clock of the actor system.</param>
    public long Stamp(DateTimeOffset now) => (Ports.WallClock?.Invoke() ?? now).ToUnixTimeMilliseconds();

    /// <summary>For an actor and those below it.</summary>
    internal MeshContext Guarded() => this with { Fault = new(Fault) };

    /// <summary>The capability by which a peer says that it has a kind of link.</summary>
    public static string LinkCapability(string kind) => $"{kind}/1";

    /// <summary>The kind of link for a peer: the first of ours that it says it has. A legacy peer says nothing and has WebRTC.</summary>
    /// <returns>Null where there is none in common.</returns>
    public ILinkTransport? LinkFor(ImmutableArray<string> capabilities) => capabilities.IsEmpty
        ? Ports.Links.FirstOrDefault(link => link.Kind == WebRtcLinkTransport.KindName)
        : Ports.Links.FirstOrDefault(link => capabilities.Contains(LinkCapability(link.Kind)));

    /// <summary>The kind of link to try after <paramref name="failedKind"/>: the next one that both have, and after the last the first again.</summary>
    internal ILinkTransport? LinkAfter(string? failedKind, ImmutableArray<string> capabilities) => Ports.Links
        .SkipWhile(link => link.Kind != failedKind)
        .Skip(1)
        .FirstOrDefault(link => capabilities.Contains(LinkCapability(link.Kind))) ?? LinkFor(capabilities);

    /// <summary>The id alone: a record shows all that it has, also in logs, and the secret stays out of them.</summary>
    public override string ToString() => $"mesh {Self}";
}
