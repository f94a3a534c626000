using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Members;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>
/// The links and members that were reported to the storage actor. The actor cannot rediscover them, so this object outlives its restarts.
/// </summary>
internal sealed class StorageMemory
{
    /// <summary>The network of the documents.</summary>
    public NetworkName Home { get; set; }

    /// <summary>The known members of the home network.</summary>
    public ImmutableArray<MemberFact> Members { get; private set; } = [];

    /// <summary>The latest member list with its completeness; null before the first.</summary>
    public MembersProtocol.MembersChanged? Directory { get; private set; }

    /// <summary>The latest snapshot of the home network.</summary>
    public LinkTable Links { get; private set; } = LinkTable.Empty;

    /// <summary>The links to members of the home network that are not neighbours.</summary>
    public ImmutableDictionary<PeerIdentity, LinkEntry> OnDemandLinks { get; set; } = [];

    /// <summary>The known members of the home network that store documents.</summary>
    /// <remarks>Neighbours are included, because a peer whose clock is far ahead discards every member announcement as stale.</remarks>
    public IReadOnlyDictionary<PeerIdentity, Keeper> Keepers { get; private set; } = ImmutableDictionary<PeerIdentity, Keeper>.Empty;

    /// <summary>The ids of the keepers, in a fixed order.</summary>
    public IEnumerable<PeerId> KeeperIds => Keepers.Values.Select(keeper => keeper.Id).Order();

    /// <summary>Whether the member list has been complete since the peer was last alone or cut off.</summary>
    public bool WasComplete { get; private set; }

    /// <summary>Whether the member list has been complete, and this peer is not a leaf that follows only some members.</summary>
    public bool KnowsAll => WasComplete && Directory?.Coverage is null;

    /// <summary>Whether the hub reports no other member. Legacy peers are not members.</summary>
    public bool IsAlone { get; set; }

    /// <summary>Whether a managed member has no keys for its stored documents yet. They are loaded again when the keys have arrived.</summary>
    public bool AwaitsKeys { get; set; }

    /// <returns>Whether a link has opened, or a keeper is new.</returns>
    public bool Set(LinkTable links)
    {
        bool hasOpened = links.ChangesSince(Links).Any(change => change is LinkChange.Opened);
        Links = links;
        return Update() || hasOpened;
    }

    /// <returns>Whether a keeper is new.</returns>
    public bool Set(MembersProtocol.MembersChanged changed)
    {
        Members = changed.Members;
        Directory = changed;
        bool isRefreshing = WasComplete && changed.Directory == DirectoryState.Pending;
        WasComplete = !Members.IsEmpty && (changed.Directory == DirectoryState.Complete || isRefreshing);
        return Update();
    }

    public void Clear()
    {
        Members = [];
        Directory = null;
        Links = LinkTable.Empty;
        IsAlone = false;
        WasComplete = false;
        OnDemandLinks = [];
        Update();
    }

    private bool Update()
    {
        IReadOnlyDictionary<PeerIdentity, Keeper> before = Keepers;
        Keepers = FindKeepers();
        return Keepers.Keys.Any(keeper => !before.ContainsKey(keeper));
    }

    private Dictionary<PeerIdentity, Keeper> FindKeepers()
    {
        Dictionary<PeerIdentity, Keeper> keepers = [];
        foreach (MemberFact member in Members.Where(member => member.Capabilities.Contains(Capabilities.DocumentFeeds)))
        {
            keepers[member.Id] =
                Keeper.Of(member.Id, member.Capabilities) with { IsSuspected = member.IsSuspected, Incarnation = member.Incarnation };
        }

        foreach (LinkEntry link in Links.Entries.Values)
        {
            if (link.Capabilities is { } capabilities && capabilities.Contains(Capabilities.DocumentFeeds))
                keepers.TryAdd(link.Peer, Keeper.Of(link.Peer, capabilities));
        }

        return keepers;
    }
}
