using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Chooses the partners for one bucket: the linked keepers, the other holders of private documents, and a parent if one is needed.</summary>
/// <remarks>
/// The keepers are ranked. Where some members do not keep the bucket, each keeper has a reliable parent of a better rank, so they form a tree. Where
/// all do, the links connect them except at unreliable or older members, whose neighbours all take the best reliable keeper as their parent.
/// </remarks>
internal sealed class PartnerSelection(StorageContext context, UnreliableMembers unreliable, Custody custody)
{
    // In a network of full stores, the search for a reliable parent ends after this many.
    private const int MaxTried = 16;

    private PeerId? _parent;

    private StorageMemory Memory => context.Memory;

    private Keeper Self => Keeper.Of(context.Mesh) with { KeepsDefault = !context.Bucket.KeepsOnlyQueues };

    private bool KnowsOnlyPartialKeepers => Memory.Keepers.Count > 0 && Memory.Keepers.Values.All(unreliable.IsPartial);

    public Dictionary<PeerIdentity, PartnerInterest> Choose(bool isSelfPartial)
    {
        Dictionary<PeerIdentity, PartnerInterest> interests = [];
        foreach (PeerId holder in custody.OtherHolders.Where(holder => Memory.Keepers.ContainsKey(holder)))
            interests[holder] = PartnerInterest.Private;
        Keeper[] linked = [.. Memory.Links.Entries.Keys.Select(peer => Memory.Keepers.GetValueOrDefault(peer)).OfType<Keeper>()];
        bool doAllKeep = Memory == context.Transport.Network
            && Memory.Keepers.Values.Append(Self).All(keeper => keeper.KeepsDefault || keeper.IsLeaf);
        // Until the member list is complete, the neighbours and the sources for catching up are enough.
        if (context.Transport.Network.WasComplete)
            _parent = (doAllKeep && !Self.IsLeaf ? ChooseDetour(isSelfPartial) : ChooseParent(linked, isSelfPartial))?.Id;

        // A leaf knows few members, and has to ask for more.
        if (Self.IsLeaf && !isSelfPartial && KnowsOnlyPartialKeepers)
            context.Transport.Tell(new MembersProtocol.Need(new MemberSelector { Bucket = context.Bucket.Id }));
        IEnumerable<PeerId> prompt = linked.Select(keeper => keeper.Id).Concat(custody.Recruits).Concat(_parent is { } parent ? [parent] : []);
        foreach (PeerId member in prompt.Where(member => Memory.Keepers.ContainsKey(member)))
            interests[member] = PartnerInterest.All;
        return interests;
    }

    private Keeper? ChooseDetour(bool isSelfPartial)
    {
        (int, ulong) own = RankOf(Self);
        bool isCut = Memory.Links.Entries.Values.Any(link => link.Role != LinkRole.Leaf
            && Memory.Keepers.GetValueOrDefault(link.Peer) is { } keeper && unreliable.Contains(keeper));
        if (!isCut)
            return null;
        return Memory.Keepers.Values
            .Where(keeper => !unreliable.Contains(keeper) && IsFullKeeper(keeper))
            .Where(keeper => unreliable.Count < MaxTried || keeper.Id == _parent)
            .Where(keeper => isSelfPartial || RankOf(keeper).CompareTo(own) < 0).MinBy(RankOf);
    }

    private Keeper? ChooseParent(Keeper[] linked, bool isSelfPartial)
    {
        Keeper self = Self;
        Keeper[] near = [.. linked.Append(_parent is { } id ? Memory.Keepers.GetValueOrDefault(id) : null).OfType<Keeper>()];
        return Array.Find(near, IsGood) ?? (unreliable.Count < MaxTried ? Best(Memory.Keepers.Values.Where(IsGood)) : null)
            ?? Array.Find(near, IsBetter) ?? Best(Memory.Keepers.Values.Where(IsBetter));

        bool IsBetter(Keeper keeper) => RankOf(keeper).CompareTo(RankOf(self)) < 0;

        // No keeper chooses a partial keeper as its parent, so a partial keeper needs a parent regardless of its rank.
        bool MayBeParent(Keeper keeper) => IsBetter(keeper) || (isSelfPartial && IsFullKeeper(keeper));

        bool IsGood(Keeper keeper) => !unreliable.Contains(keeper) && MayBeParent(keeper);

        Keeper? Best(IEnumerable<Keeper> keepers) => keepers.MinBy(keeper => (RankOf(keeper).Class, keeper.WeightFor(self.Number)));
    }

    private bool IsFullKeeper(Keeper keeper) => keeper.KeepsDefault || !context.Bucket.IsDefault;

    private (int Class, ulong Number) RankOf(Keeper keeper) =>
        ((IsFullKeeper(keeper) ? 0 : 3) + (keeper.IsServer ? 0 : keeper.IsLeaf ? 2 : 1), keeper.Number);
}
