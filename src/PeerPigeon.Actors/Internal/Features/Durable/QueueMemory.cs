using System.Collections.Immutable;
using PeerPigeon.Actors.Compatibility.V040;
using PeerPigeon.Actors.Internal.Base.Context;
using PeerPigeon.Actors.Internal.Overlay.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MembersProtocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>The home network, links and members that were reported to the durable actor. This object outlives its restarts.</summary>
/// <param name="home">The first home network.</param>
/// <param name="ignoresV030">Set in a managed network, where only a malicious member would announce an older version.</param>
internal sealed class QueueMemory(NetworkName home, bool ignoresV030)
{
    private MembersChanged? _reportedMembers;
    private LinkTable _reportedLinks = LinkTable.Empty;
    private ImmutableHashSet<PeerIdentity> _visitors = [];
    private bool? _hasV030Holder;

    public NetworkName Home { get; private set; } = home;

    /// <summary>The latest member list with its completeness; null before the first.</summary>
    public MembersChanged? Directory { get; private set; }

    public ImmutableArray<MemberFact> Members => Directory?.Members ?? [];

    public LinkTable Links { get; private set; } = LinkTable.Empty;

    /// <summary>The links to members that are not neighbours.</summary>
    public ImmutableDictionary<PeerIdentity, LinkEntry> OnDemandLinks { get; set; } = [];

    /// <summary>Whether a member or neighbour stores documents as version 0.2.0 or 0.3.0 does.</summary>
    public bool HasV030Holder => _hasV030Holder ??= Peers.Any(peer => IsV030Holder(peer.Capabilities));

    private IEnumerable<(PeerId Id, ImmutableArray<string> Capabilities)> Peers =>
        Members.Select(member => (member.Id, member.Capabilities)).Concat(Links.Entries.Values.Select(link => (link.Peer, link.Capabilities ?? [])));

    /// <summary>Whether a peer is a member or neighbour that stores documents.</summary>
    public bool IsHolder(PeerId id) =>
        Peers.Any(peer => peer.Id == id && (peer.Capabilities.Contains(Capabilities.DocumentFeeds) || IsV030Holder(peer.Capabilities)));

    public void Set(MembersChanged? members)
    {
        _reportedMembers = members;
        Directory = members is null ? null : V040Visitors.Hide(members, _visitors);
        _hasV030Holder = null;
    }

    public void Set(LinkTable links)
    {
        _reportedLinks = links;
        Links = V040Visitors.Hide(links, _visitors);
        _hasV030Holder = null;
    }

    public void SetVisitors(ImmutableHashSet<PeerIdentity> visitors)
    {
        _visitors = visitors;
        Set(_reportedMembers);
        Set(_reportedLinks);
    }

    public void MoveTo(NetworkName network)
    {
        Home = network;
        OnDemandLinks = [];
        _visitors = [];
        Set(members: null);
        Set(LinkTable.Empty);
    }

    private bool IsV030Holder(ImmutableArray<string> declared) =>
        !ignoresV030 && declared.Contains(Capabilities.Documents) && !declared.Contains(Capabilities.DocumentFeeds);
}
