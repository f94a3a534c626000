using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// The links and members that were reported to the storage actor. The actor cannot rediscover them, so this object outlives its restarts.
/// </summary>
internal sealed class StorageMemory
{
    /// <summary>The known members of the home network.</summary>
    public ImmutableArray<MemberFact> Members { get; private set; } = [];

    /// <summary>The latest member list with its completeness; null before the first.</summary>
    public MembersProtocol.MembersChanged? Directory { get; private set; }

    /// <summary>The latest snapshot of the home network.</summary>
    public LinkTable Links { get; private set; } = LinkTable.Empty;

    /// <summary>The known members of the home network that store documents, and whether each supports causality.</summary>
    /// <remarks>Neighbours are included, because a peer whose clock is far ahead discards every member announcement as stale.</remarks>
    public ImmutableSortedDictionary<PeerId, bool> Holders { get; private set; } = ImmutableSortedDictionary<PeerId, bool>.Empty;

    /// <summary>The members that are leaves.</summary>
    public IEnumerable<PeerId> Leaves => Members.Where(member => member.Capabilities.Contains(Capabilities.Leaf)).Select(member => member.Id);

    /// <summary>Whether one of them is of version 0.2.0.</summary>
    public bool HasLegacyHolder { get; private set; }

    /// <summary>Whether the hub reports no other member.</summary>
    public bool IsAlone { get; set; }

    /// <returns>Whether a link has opened, or a holder is new.</returns>
    public bool Set(LinkTable links)
    {
        bool hasOpened = links.ChangesSince(Links).Any(change => change is LinkChange.Opened);
        Links = links;
        return Update() || hasOpened;
    }

    /// <returns>Whether a holder is new.</returns>
    public bool Set(MembersProtocol.MembersChanged changed)
    {
        (Members, Directory) = (changed.Members, changed);
        return Update();
    }

    public void Clear()
    {
        (Members, Directory, Links, IsAlone) = ([], null, LinkTable.Empty, false);
        Update();
    }

    private bool Update()
    {
        ImmutableSortedDictionary<PeerId, bool> before = Holders;
        Holders = before.Clear().SetItems(
            Members.Select(member => (member.Id, member.Capabilities))
                .Concat(Links.Entries.Values.Select(link => (Id: link.Peer, Capabilities: link.Capabilities ?? [])))
                .Where(peer => peer.Capabilities.Contains(Capabilities.Documents))
                .Select(peer => KeyValuePair.Create(peer.Id, peer.Capabilities.Contains(Capabilities.CausalDocuments))));
        HasLegacyHolder = Holders.ContainsValue(false);
        return Holders.Keys.Any(holder => !before.ContainsKey(holder));
    }
}
