using System.Collections.Immutable;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Tests.ByHand;

/// <summary>A passive in-memory peer for the ring diagram: it has an id, links and members, and does nothing.</summary>
internal sealed class PassiveMesh : IPartialMesh
{
    private static readonly int[] Steps = [1, 7, 61];      // offsets of its neighbours from its own index

    private readonly MeshMembers _members;
    private readonly ImmutableArray<MeshPeer> _peers;
    private MeshStatus _status;

    private PassiveMesh(int number, PeerId[] all)
    {
        NetworkName network = NetworkName.Parse("gaming");
        PeerId = all[number];
        _status = new()
        {
            PeerId = PeerId, NetworkName = network, OriginalNetworkName = network, AllowGlobalFallback = true, MinPeers = 2, MaxPeers = 3
        };
        _members = new(
            network,
            [.. all.Where(id => id != PeerId).Select(
                id => new MeshMember(id, network, [], "peerpigeon-actors/0.1.0", IsSuspected: false, Verified: true))],
            all.Length);
        _peers = [
            .. Steps.Select(
                step => new MeshPeer(
                    all[(number + step) % all.Length], network, "connected", "outgoing", "memory", 0, "peerpigeon-actors/0.1.0", 0, 0))];
    }

    private PassiveMesh(PeerId[] all) : this(0, all)
    {
        _status = _status with
        {
            Name = "office", NodeType = NodeType.Server, ConnectedCount = all.Length - 1, IsActive = true, OnDemandLinkCount = 1,
            Hub = new(Connected: true, Url: null, HomeCount: all.Length),
            Traffic = new(new(12_300_000, 45_600_000), new(78_900, 0), new(2_100_000, 1_900_000)),
        };
        _members = _members with
        {
            Members = [.. _members.Members.Select((member, index) => member with { Name = $"shop-{index + 1:000}", Capabilities = ["leaf/1"] })],
        };
        MeshPeer link = _peers[0] with { Link = "webrtc", ConnectedAt = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), RttMs = 38 };
        _peers = [.. all[1..].Select((id, index) => link with { PeerId = id, Path = index % 10 == 0 ? "relay" : "direct" })];
    }

    public event EventHandler<MeshStatusChanged>? StatusChanged { add { } remove { } }

    public event EventHandler<MeshMessage>? MessageReceived { add { } remove { } }

    public event EventHandler<MeshBinary>? BinaryReceived { add { } remove { } }

    public event EventHandler<MeshStream>? StreamReceived { add { } remove { } }

    public event EventHandler<PeerLinked>? PeerConnected { add { } remove { } }

    public event EventHandler<PeerUnlinked>? PeerDisconnected { add { } remove { } }

    public event EventHandler<MemberJoined>? MemberJoined { add { } remove { } }

    public event EventHandler<MemberLeft>? MemberLeft { add { } remove { } }

    public PeerId PeerId { get; }

    public NetworkName NetworkName => _status.NetworkName;

    public NetworkName OriginalNetworkName => _status.OriginalNetworkName;

    public bool IsUsingGlobalFallback => false;

    /// <summary>The member table, which a test may replace while a page is open.</summary>
    public IReadOnlyList<MeshMembers.Entry> Table { get; set; } = [];

    public IReadOnlyList<MeshStatus.Problem> Problems { get; set; } = [];

    public IMeshDht Dht => throw Idle();

    /// <summary>Creates peers that all know each other and have three links each.</summary>
    public static Dictionary<string, IPeerPigeonMesh> Crowd(int count)
    {
        PeerId[] ids = Ids(count);
        return Enumerable.Range(0, count).ToDictionary(
            number => $"peer {number}", IPeerPigeonMesh (number) => new PassiveMesh(number, ids), StringComparer.Ordinal);
    }

    /// <summary>Creates a server that is linked with each of its leaves. Every tenth link is relayed.</summary>
    public static IPeerPigeonMesh Server(int leaves) => new PassiveMesh(Ids(leaves + 1));

    /// <summary>Creates the server of a managed network. Two of its shops are offline, and one has problems.</summary>
    public static PassiveMesh Office(int shops)
    {
        PassiveMesh office = new(Ids(shops + 1));
        office._status = office._status with { OriginalNetworkName = NetworkName.Parse("chain"), NetworkName = NetworkName.Parse("chain") };
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        MeshMembers.Entry self = new(office.PeerId)
        {
            Name = "office", Roles = ["admin"], NodeType = NodeType.Server, Agent = "peerpigeon-actors/0.5.0", IsOnline = true, Path = "self",
        };
        MeshStatus.Problem disk = new(
            MeshStatus.Problem.Disk, "the disk or the store is full, or fails", "free disk space, or see `pigeon store usage`");
        office.Table = [self, .. office._members.Members.Select((member, index) => Vary(index + 1, self with
        {
            PeerId = member.PeerId, Name = member.Name, Roles = ["shop"], NodeType = NodeType.Leaf, Path = office._peers[index].Path,
        }))];
        return office;

        MeshMembers.Entry Vary(int number, MeshMembers.Entry shop) => number switch
        {
            2 => shop with { Agent = "peerpigeon-actors/0.4.0" },
            3 => shop with { Problems = [disk] },
            4 => shop with { IsOnline = false, Path = null, LastSeen = now.AddMinutes(-190), OfflineReason = "it stopped answering" },
            5 => shop with { IsOnline = false, Path = null, LastSeen = now.AddDays(-3), OfflineReason = "it was stopped", Problems = [disk] },
            _ => shop,
        };
    }

    public IReadOnlyList<MeshMembers.Entry> GetMemberTable() => Table;

    public IReadOnlyList<MeshStatus.Problem> GetProblems() => Problems;

    public void SetNetworkName(string name) => throw Idle();

    public void SetAllowGlobalFallback(bool allow) => throw Idle();

    public MeshStatus GetStatus() => _status;

    public IReadOnlyList<MeshPeer> GetPeers() => _peers;

    public IReadOnlyList<MeshPeer> GetOnDemandLinks() =>
        [.. _peers.TakeLast(_status.OnDemandLinkCount).Select(link => link with { IsOnDemand = true })];

    public MeshMembers GetMembers() => _members;

    public Task<ImmutableArray<NetworkListing>> ListNetworksAsync(CancellationToken cancellationToken = default) =>
        Task.FromResult<ImmutableArray<NetworkListing>>([]);

    public Task ConnectAsync(Uri? hub = null, CancellationToken cancellationToken = default) => throw Idle();

    public Task DisconnectAsync(CancellationToken cancellationToken = default) => throw Idle();

    public Task<SentMessage> SendMessageAsync(string content, SendOptions? options = null, CancellationToken cancellationToken = default) =>
        throw Idle();

    public Task<SentDirectMessage> SendDirectMessageAsync(
        PeerId to, JToken content, SendOptions? options = null, CancellationToken cancellationToken = default) => throw Idle();

    public Task SendBinaryAsync(PeerId to, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken = default) => throw Idle();

    public Task<SentStream> SendStreamAsync(
        PeerId to, Stream content, StreamOptions? options = null, IProgress<StreamProgress>? progress = null,
        CancellationToken cancellationToken = default) => throw Idle();

    private static PeerId[] Ids(int count)
    {
        Random random = new(7);
        return [.. Enumerable.Range(0, count).Select(_ =>
        {
            byte[] bytes = new byte[20];
            random.NextBytes(bytes);
            return PeerId.Parse(Convert.ToHexStringLower(bytes));
        })];
    }

    private static InvalidOperationException Idle() => new("a bystander does nothing");
}
