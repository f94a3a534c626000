using System.Globalization;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Decides who holds a private document: its owner, its present and former readers, and the owner's custodians.</summary>
/// <remarks>
/// Custodians are chosen by rendezvous hashing, so members agree on them without messages. Former readers get later versions, because only those
/// replace the one that they can read.
/// </remarks>
internal sealed class Custody
{
    /// <summary>The label of the note by which an owner asks for more custodians. Its item is their number.</summary>
    public const string CopiesLabel = "copies";

    public const int DefaultCopies = 3, MaxCopies = 64;

    /// <summary>After an upgrade this peer holds the documents of all owners, and compares with the custodians of only this many at a time.</summary>
    public const int MaxHandovers = 4;

    // The maximum number of unreliable custodians that other keepers substitute for.
    private const int MaxSubstitutes = 6;

    private readonly StorageContext _context;
    private readonly UnreliableMembers _unreliable;
    private readonly SortedDictionary<PeerIdentity, Holding> _holdings = [];
    private readonly Dictionary<PeerIdentity, int> _copies = [];
    private readonly HashSet<ulong> _formerlyPublic = [];
    private readonly HashSet<PeerIdentity> _declined = [];
    private readonly List<PeerId> _recruits = [];

    public Custody(StorageContext context, DocumentTable table, UnreliableMembers unreliable)
    {
        _context = context;
        _unreliable = unreliable;
        table.Replica.Added += OnAdded;
        table.Replica.Dropped += OnDropped;
        table.Replica.Changed += OnChanged;
    }

    /// <summary>Raised when <see cref="Review"/> is due, because there may be other holders.</summary>
    public event Action? Changed;

    /// <summary>Raised for a member that is now entitled to documents that were not announced to it.</summary>
    public event Action<PeerId>? Entitled;

    /// <summary>The substitutes for custodians that do not confirm this peer's writes.</summary>
    public IReadOnlyList<PeerId> Recruits => _recruits;

    /// <summary>The members with which this peer has to exchange private documents.</summary>
    public IEnumerable<PeerId> OtherHolders => _holdings.Values.Where(IsResponsible)
        .SelectMany(holding => holding.Custodians.Concat(holding.Readers.Select(reader => reader.Id)).Append(holding.Owner))
        .Concat(_holdings.Values.Where(holding => holding.Readers.Contains(Self)).Concat(Surplus.Take(MaxHandovers))
            .SelectMany(one => one.Custodians))
        .Where(member => !member.SameBytes(Self));

    /// <summary>The owners of documents that this peer need not hold, first those whose handover was tried least.</summary>
    public IEnumerable<Holding> Surplus => _holdings.Values.Where(holding => !IsResponsible(holding) && holding.Heads.Any(IsSurplus))
        .OrderBy(holding => holding.Handovers);

    private PeerId Self => _context.Mesh.Self.ToLowerCase();

    /// <summary>Whether it is a private document. Durable messages are private too, but every member holds them.</summary>
    public static bool Covers(EntryHead head) =>
        head is { IsPrivate: true, Kind: DocumentKind.Document, IsDeleted: false, IsQueued: false, IsOwned: true };

    public static bool IsNote(EntryHead head) => CopiesOf(head) is not null;

    /// <summary>Whether a member is the owner of a private document, or has ever been its reader.</summary>
    public static bool Concerns(PeerId member, EntryHead head) =>
        head.Description.Audience?.Contains(member.ToLowerCase()) == true || head.Owner!.Value.SameBytes(member);

    public int CopiesOf(PeerId owner) => _copies.GetValueOrDefault(owner, DefaultCopies);

    public bool Holds(PeerId owner) => _holdings.ContainsKey(owner);

    public bool IsEntitled(PeerId member, EntryHead head)
    {
        PeerId owner = head.Owner!.Value;
        if (CustodiansOf(owner).Contains(member.ToLowerCase()))
            return true;
        if (Concerns(member, head) || _formerlyPublic.Contains(head.Place))
            return true;
        return _recruits.Count > 0 && owner.SameBytes(Self) && _recruits.Contains(member.ToLowerCase());
    }

    public bool IsSurplus(EntryHead head) => !IsEntitled(Self, head);

    /// <summary>An owner's custodians, best first, and possibly this peer among them. An unreliable one is listed, but does not count.</summary>
    public PeerId[] CustodiansOf(PeerId owner) => _holdings.GetValueOrDefault(owner)?.Custodians ?? Choose(owner);

    /// <summary>Those of an owner's custodians that can be counted on.</summary>
    public IEnumerable<PeerId> ReliableCustodiansOf(PeerId owner) =>
        CustodiansOf(owner).Where(member => _context.Memory.Keepers.GetValueOrDefault(member) is { } keeper && !_unreliable.Contains(keeper));

    /// <summary>Offers this peer's private documents to one more member.</summary>
    public void Recruit(PeerId member)
    {
        _recruits.Add(member.ToLowerCase());
        if (Holds(Self))
            Entitled?.Invoke(member);
        Changed?.Invoke();
    }

    public void Dismiss(PeerId member)
    {
        _recruits.Remove(member.ToLowerCase());
        Changed?.Invoke();
    }

    /// <summary>An attempt to release the surplus has ended, so it is the turn of other owners.</summary>
    public void OnHandedOver() => Changed?.Invoke();

    /// <summary>Offers the private versions in a place to all members, because some hold a public version that they replace.</summary>
    /// <returns>Whether they were not offered before.</returns>
    public bool MarkFormerlyPublic(ulong place) => _formerlyPublic.Add(place);

    /// <summary>Chooses the custodians again.</summary>
    /// <returns>Whether this peer has become a custodian of documents that it has declined.</returns>
    public bool Review()
    {
        foreach (Holding holding in _holdings.Values)
        {
            PeerId[] before = holding.Custodians;
            holding.Custodians = Choose(holding.Owner);
            foreach (PeerId member in holding.Custodians.Except(before))
                Entitled?.Invoke(member);
        }

        if (!_context.Transport.Network.WasComplete)
            return false;
        int accepted = _declined.RemoveWhere(owner => IsSelfOrNobodyCustodianOf(owner.Id));
        return accepted > 0;
    }

    /// <summary>Whether this peer is a custodian of an owner, or the owner has none.</summary>
    public bool IsSelfOrNobodyCustodianOf(PeerId owner)
    {
        PeerId[] custodians = CustodiansOf(owner);
        return custodians.Length == 0 || custodians.Contains(Self);
    }

    private static int? CopiesOf(EntryHead head)
    {
        if (head is not { Kind: DocumentKind.Note, IsFrozen: false, IsOwned: true, StoredLabel: CopiesLabel })
            return null;
        bool isCanonical = int.TryParse(head.Item, NumberStyles.None, CultureInfo.InvariantCulture, out int copies) && head.Item[0] != '0';
        return isCanonical && copies is > DefaultCopies and <= MaxCopies ? copies : null;
    }

    private bool IsResponsible(Holding holding) => holding.Owner == Self || holding.Custodians.Contains(Self);

    private PeerId[] Choose(PeerId owner)
    {
        // A joining peer knows only its neighbours, and would give them all its private documents.
        if (!_context.Transport.Network.WasComplete)
            return [];
        ulong key = OwnerPrefix.Of(owner);
        int copies = CopiesOf(owner);
        Keeper self = Keeper.Of(_context.Mesh) with { KeepsDefault = !_context.Bucket.KeepsOnlyQueues };
        IEnumerable<Keeper> ranked = _context.Memory.Keepers.Values.Append(self)
            .Where(keeper => !keeper.IsLeaf && !keeper.Id.SameBytes(owner))
            .Where(keeper => keeper.KeepsDefault || !_context.Bucket.IsDefault)
            .OrderBy(keeper => (!keeper.HasDisk, !keeper.IsServer, keeper.WeightFor(key))).Take(copies + MaxSubstitutes);
        List<PeerId> custodians = [];
        var reliable = 0;
        foreach (Keeper keeper in ranked)
        {
            custodians.Add(keeper.Id.ToLowerCase());
            if (!_unreliable.Contains(keeper))
                reliable++;
            if (reliable == copies)
                break;
        }

        return [.. custodians];
    }

    private void OnAdded(EntryHead head)
    {
        if (CopiesOf(head) is { } copies && copies > CopiesOf(head.Owner!.Value))
        {
            _copies[head.Owner!.Value] = copies;
            Changed?.Invoke();
        }

        if (!Covers(head))
            return;
        PeerId owner = head.Owner!.Value.ToLowerCase();
        if (!_holdings.TryGetValue(owner, out Holding? holding))
        {
            holding = new(owner) { Custodians = Choose(owner) };
            _holdings[owner] = holding;
        }

        int readers = holding.Readers.Count;
        holding.Heads.Add(head);
        holding.Readers.UnionWith((head.Description.Audience ?? []).Select(reader => (PeerIdentity)reader));
        if (holding.Heads.Count == 1 || holding.Readers.Count > readers || !IsResponsible(holding))
            Changed?.Invoke();
    }

    private void OnDropped(EntryHead head)
    {
        if (Covers(head))
            _holdings[head.Owner!.Value].Heads.Remove(head);
        else if (IsNote(head))
            _copies.Remove(head.Owner!.Value);
    }

    // A writer of version 0.3.0 makes a public document private without a removal, so only the private version removes the public one.
    private void OnChanged(IReadOnlyList<EntryHead> before, IReadOnlyList<EntryHead> after)
    {
        if (after.FirstOrDefault(Covers) is { } hidden)
        {
            if (before.Any(head => head is { IsPrivate: false, IsDeleted: false } && SharesOrigin(head, hidden)))
                _formerlyPublic.Add(hidden.Place);
        }
        else if (before.FirstOrDefault(Covers) is { } gone)
        {
            _formerlyPublic.Remove(gone.Place);
            PeerId owner = gone.Owner!.Value;
            if (_holdings.GetValueOrDefault(owner) is not { Heads.Count: 0 })
                return;
            _holdings.Remove(owner);
            Changed?.Invoke();
        }

        static bool SharesOrigin(EntryHead one, EntryHead other) =>
            one.Causality is null || other.Causality is null || one.Causality.Origins.Intersect(other.Causality.Origins).Any();
    }

    /// <summary>The private documents of one owner that this peer holds.</summary>
    internal sealed class Holding(PeerId owner)
    {
        public PeerId Owner => owner;

        public required PeerId[] Custodians { get; set; }

        public HashSet<EntryHead> Heads { get; } = [];

        public HashSet<PeerIdentity> Readers { get; } = [];

        /// <summary>How often this peer has tried to hand these documents over.</summary>
        public int Handovers { get; set; }
    }
}
