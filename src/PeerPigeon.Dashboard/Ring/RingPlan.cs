using System.Collections.Immutable;
using System.Globalization;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Ring;

/// <summary>A peer in the ring diagram, with its position and label.</summary>
/// <param name="Name">The name that it announces, or that this process gives it; otherwise null.</param>
/// <param name="IsSelf">Whether it is the peer that the page belongs to.</param>
/// <param name="IsLegacy">Whether it runs PeerPigeon 1.1.3, as far as can be told.</param>
/// <param name="Link">This peer's link to it, if any.</param>
/// <param name="Member">Its membership data; null if unknown.</param>
/// <param name="X">Its x coordinate, from 0 to <see cref="RingPlan.Size"/>.</param>
/// <param name="LabelX">The x coordinate of its label.</param>
/// <param name="LabelY">The y coordinate of its label.</param>
/// <param name="Anchor">The label's SVG <c>text-anchor</c>.</param>
internal sealed record RingPeer(
    PeerId Id, string? Name, string Network, bool IsSelf, bool IsLegacy, MeshPeer? Link,
    MeshMember? Member, double X, double Y, double LabelX, double LabelY, string Anchor)
{
    public const int IdLength = 6, MaxNameLength = 16;

    public string Shown => Name is null ? Id.ToString()[..IdLength]
        : new StringInfo(Name) is { LengthInTextElements: > MaxNameLength } name ? $"{name.SubstringByTextElements(0, MaxNameLength - 1)}…"
        : Name;
}

/// <summary>A link between two peers of the ring.</summary>
internal sealed record RingChord(PeerId From, PeerId To, string Network, bool IsLegacy, string Path);

/// <summary>The layout of the ring diagram. Peers are placed around a circle in id order, and spread out where their ids are close.</summary>
internal sealed record RingPlan(ImmutableArray<RingPeer> Peers, ImmutableArray<RingChord> Chords, double DotSize, bool ShowsNames)
{
    /// <summary>Width and height of the picture.</summary>
    public const double Size = 640;

    /// <summary>The maximum number of peers drawn. Neighbours have priority, and leaves come after other members.</summary>
    public const int MaxPeers = 256;

    private const double Radius = 250;
    private const int MaxNames = 28;

    // The width of one character of a label in the largest font, which phones use.
    private const double CharacterWidth = 11.5;

    /// <summary>Lines to the members that would otherwise look cut off, because this peer does not know their links.</summary>
    public ImmutableArray<RingChord> Forwarded { get; private init; } = [];

    /// <summary>The number of known peers that are not drawn.</summary>
    public int Omitted { get; private init; }

    public static RingPlan Of(IPeerPigeonMesh mesh, IReadOnlyDictionary<string, IPeerPigeonMesh> neighbourhood)
    {
        Dictionary<PeerId, Known> known = [];
        Dictionary<(PeerId, PeerId), (string Network, bool IsLegacy)> links = [];
        Dictionary<PeerId, string> names = neighbourhood.ToDictionary(other => other.Value.PeerId, other => other.Key);
        MeshStatus status = mesh.GetStatus();
        known[mesh.PeerId] = new(status.NetworkName.Value);
        Take(mesh, known, links, own: true);
        foreach (IPeerPigeonMesh other in neighbourhood.Values.Where(other => other.PeerId != mesh.PeerId))
        {
            known.TryAdd(other.PeerId, new(other.NetworkName.Value));
            Take(other, known, links, own: false);
        }

        PeerId[] ids = [
            .. known.OrderByDescending(peer => peer.Key == mesh.PeerId)
            .ThenByDescending(peer => peer.Value.Link is not null)
            .ThenBy(peer => peer.Value.Member?.NodeType == NodeType.Leaf)
            .ThenBy(peer => peer.Key.ToString()[^8..], StringComparer.Ordinal)      // a stable sample from all around the ring
            .Take(MaxPeers)
            .Select(peer => peer.Key)
            .Order()];
        double[] angles = Angles(ids);
        string? NameOf(PeerId id) => (id == mesh.PeerId ? status.Name : known[id].Member?.Name) ?? names.GetValueOrDefault(id);
        HashSet<PeerId> linked = [mesh.PeerId, .. links.Keys.SelectMany(ends => new[] { ends.Item1, ends.Item2 })];
        var peers = ids.Select((id, i) => Place(id, known[id], angles[i], id == mesh.PeerId, NameOf(id))).ToImmutableArray();
        Dictionary<PeerId, RingPeer> placed = peers.ToDictionary(peer => peer.Id);
        return new(
            peers,
            [.. links.Where(link => placed.ContainsKey(link.Key.Item1) && placed.ContainsKey(link.Key.Item2))
                .Select(
                    link => new RingChord(
                        link.Key.Item1, link.Key.Item2, link.Value.Network, link.Value.IsLegacy,
                        Path(placed[link.Key.Item1], placed[link.Key.Item2])))],
            Math.Clamp(260.0 / ids.Length, 3.4, 9),
            ids.Length <= MaxNames)
        {
            Omitted = known.Count - ids.Length,
            Forwarded =
            [
                .. peers.Where(peer => peer.Member is { IsSuspected: false } && peer.Network == status.NetworkName.Value && !linked.Contains(peer.Id))
                    .Select(peer => new RingChord(mesh.PeerId, peer.Id, peer.Network, IsLegacy: false, Path(placed[mesh.PeerId], peer))),
            ],
        };
    }

    /// <summary>The angle of each id, in order: its place on the ring, at least a dot's width from the one before.</summary>
    internal static double[] Angles(IReadOnlyList<PeerId> ids)
    {
        double gap = Math.Min(0.16, 2 * Math.PI / Math.Max(1, ids.Count) * 0.92);
        double[] wanted = [
            .. ids.Select(
                id => uint.Parse(id.ToString().AsSpan(0, 8), NumberStyles.HexNumber, CultureInfo.InvariantCulture) / 4_294_967_296.0 * 2 * Math.PI)];
        double[] angles = [.. wanted];

        // Repeatedly push close neighbours apart, then enforce the minimum gap in one pass.
        for (var round = 0; round < 60; round++)
        {
            for (var i = 1; i < angles.Length; i++)
            {
                double lacks = gap - (angles[i] - angles[i - 1]);
                if (lacks > 0)
                {
                    angles[i - 1] = angles[i - 1] - lacks / 2;
                    angles[i] = angles[i] + lacks / 2;
                }
            }
        }

        for (var i = 1; i < angles.Length; i++)
            angles[i] = Math.Max(angles[i], angles[i - 1] + gap);
        return angles;
    }

    private static void Take(IPeerPigeonMesh mesh, Dictionary<PeerId, Known> known, Dictionary<(PeerId, PeerId), (string, bool)> links, bool own)
    {
        foreach (MeshMember member in mesh.GetMembers().Members)
        {
            Known? before = known.GetValueOrDefault(member.PeerId);
            if (before?.Member is null && (own || known.Count < MaxPeers * 2))
                known[member.PeerId] = (before ?? new(member.NetworkName.Value)) with { Member = member };
        }

        foreach (MeshPeer peer in mesh.GetPeers())
        {
            Known before = known.GetValueOrDefault(peer.PeerId, new(peer.NetworkName.Value));
            bool isLegacy = before.Member is null && peer.Agent is null;
            known[peer.PeerId] = before with { Link = own ? peer : before.Link, IsLegacy = isLegacy };
            (PeerId, PeerId) ends = mesh.PeerId.CompareTo(peer.PeerId) < 0 ? (mesh.PeerId, peer.PeerId) : (peer.PeerId, mesh.PeerId);
            links[ends] = (peer.NetworkName.Value, isLegacy);
        }
    }

    private static RingPeer Place(PeerId id, Known peer, double angle, bool self, string? name)
    {
        (double sin, double cos) = Math.SinCos(angle - Math.PI / 2);
        double middle = Size / 2;
        // A long name at the side would leave the picture, so it goes inside the ring.
        double width = name is { Length: > RingPeer.IdLength } ? Math.Min(name.Length, RingPeer.MaxNameLength) * CharacterWidth : 0;
        int outward = Math.Abs(cos) * (Radius + 19) + width > middle ? -1 : 1;
        double labelRadius = Radius + outward * 19;
        return new(
            id, name, peer.Network, self, peer.IsLegacy, peer.Link, peer.Member,
            middle + cos * Radius, middle + sin * Radius, middle + cos * labelRadius, middle + sin * labelRadius + 4 + outward * sin * 7,
            outward * cos > 0.25 ? "start" : outward * cos < -0.25 ? "end" : "middle");
    }

    private static string Path(RingPeer from, RingPeer to)
    {
        double middle = Size / 2;
        // The farther apart, the nearer to the middle.
        double pull = 1 - 0.65 * Math.Sqrt(Math.Pow(from.X - to.X, 2) + Math.Pow(from.Y - to.Y, 2)) / (2 * Radius);
        double bendX = middle + ((from.X + to.X) / 2 - middle) * pull, bendY = middle + ((from.Y + to.Y) / 2 - middle) * pull;
        return string.Create(CultureInfo.InvariantCulture, $"M{from.X:0.#} {from.Y:0.#}Q{bendX:0.#} {bendY:0.#} {to.X:0.#} {to.Y:0.#}");
    }

    private sealed record Known(string Network)
    {
        public MeshPeer? Link { get; init; }

        public MeshMember? Member { get; init; }

        public bool IsLegacy { get; init; }
    }
}
