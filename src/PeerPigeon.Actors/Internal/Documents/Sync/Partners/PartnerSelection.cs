using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Chooses the partners for one bucket: the linked keepers, a parent, and the other holders of private documents.</summary>
/// <remarks>
/// The keepers are ranked, and each has a reliable parent of a better rank, so they stay connected when the members between them do not keep the
/// bucket or are full. A neighbour is the parent where possible.
/// </remarks>
internal sealed class PartnerSelection(StorageContext context, UnreliableMembers unreliable, Custody custody)
{
    // In a network of full stores, the search for a reliable parent ends after this many.
    private const int MaxTried = 16;

    private PeerId? _parent;

    private StorageMemory Memory => context.Memory;

    public Dictionary<PeerIdentity, PartnerInterest> Choose(bool isSelfPartial)
    {
        Dictionary<PeerIdentity, PartnerInterest> interests = [];
        foreach (PeerId holder in custody.OtherHolders.Where(holder => Memory.Keepers.ContainsKey(holder)))
            interests[holder] = PartnerInterest.Backup;
        Keeper[] linked = [.. Memory.Links.Entries.Keys.Select(peer => Memory.Keepers.GetValueOrDefault(peer)).OfType<Keeper>()];
        _parent = ChooseParent(linked, isSelfPartial)?.Id;
        if (_parent is { } parent)
            interests[parent] = IsOverlayEnough(linked) ? PartnerInterest.Backup : PartnerInterest.Prompt;
        foreach (PeerId member in linked.Select(keeper => keeper.Id).Concat(custody.Recruits.Where(member => Memory.Keepers.ContainsKey(member))))
            interests[member] = PartnerInterest.Prompt;
        return interests;
    }

    private bool IsOverlayEnough(Keeper[] linked) => context.Bucket.IsDefault && !Array.Exists(linked, unreliable.Contains)
        && !context.Bucket.KeepsOnlyQueues && Memory.Keepers.Values.All(keeper => keeper.KeepsDefault || keeper.IsLeaf);

    private Keeper? ChooseParent(Keeper[] linked, bool isSelfPartial)
    {
        Keeper self = Keeper.Of(context.Mesh) with { KeepsDefault = !context.Bucket.KeepsOnlyQueues };
        Keeper? current = _parent is { } id ? Memory.Keepers.GetValueOrDefault(id) : null;
        // No keeper chooses a partial one, so that needs a parent whatever its rank.
        bool IsBetter(Keeper keeper) => (ClassOf(keeper), keeper.Number).CompareTo((ClassOf(self), self.Number)) < 0;
        bool IsGood(Keeper keeper) => !unreliable.Contains(keeper) && (IsBetter(keeper) || (isSelfPartial && IsFullKeeper(keeper)));
        if (linked.Append(current).OfType<Keeper>().FirstOrDefault(IsGood) is { } known)
            return known;
        // Until the member list is complete, the neighbours and the sources for catching up do.
        if (!context.Transport.Network.WasComplete)
            return null;
        return (unreliable.Count < MaxTried ? Best(Memory.Keepers.Values.Where(IsGood)) : null)
            ?? linked.Append(current).OfType<Keeper>().FirstOrDefault(IsBetter) ?? Best(Memory.Keepers.Values.Where(IsBetter));

        Keeper? Best(IEnumerable<Keeper> keepers) => keepers.MinBy(keeper => (ClassOf(keeper), keeper.WeightFor(self.Number)));
    }

    private bool IsFullKeeper(Keeper keeper) => keeper.KeepsDefault || !context.Bucket.IsDefault;

    private int ClassOf(Keeper keeper) => (IsFullKeeper(keeper) ? 0 : 3) + (keeper.IsServer ? 0 : keeper.IsLeaf ? 2 : 1);
}
