using System.Collections.Immutable;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Remembers the id, public key and tags behind each name, in local notes. A name is pinned to the first id seen.</summary>
internal sealed partial class AddressBook(QueueContext context, AddressNotes notes, TemporaryAddressees temporary)
{
    // Beyond these, only names that the application uses are added. Evicting would let a flood of names erase a pin.
    private const int MaxAddressees = 4096, MaxEntries = 4 * MaxAddressees;

    private readonly HashSet<string> _unsaved = new(StringComparer.Ordinal);
    private readonly Dictionary<To, (PeerId Id, string Key)> _resolved = [];
    private (Roster? Roster, string? OwnName) _resolvedWith;
    private Dictionary<string, (PeerId, string)> _observed = new(StringComparer.Ordinal);
    private ImmutableArray<MemberFact> _observedMembers = [];
    private Dictionary<PeerIdentity, MemberFact>? _present;

    /// <summary>The stored entries, by the item of their note.</summary>
    public IReadOnlyDictionary<string, Address> Entries => Addresses;

    public TemporaryAddressees Temporary => temporary;

    // Keyed by the stored form of the name, which is a keyed hash in a private network.
    private Dictionary<string, Address> Addresses { get; } = new(StringComparer.Ordinal);

    private ImmutableArray<MemberFact> Members => context.Memory.Members;

    private Dictionary<PeerIdentity, MemberFact> Present =>
        _present ??= Members.DistinctBy(member => (PeerIdentity)member.Id).ToDictionary(member => (PeerIdentity)member.Id);

    private MeshContext Mesh => context.Mesh;

    private bool HasRoom => Addresses.Count < MaxAddressees
        || (Addresses.Count < MaxEntries && Addresses.Values.Count(address => address.IsAddressee) < MaxAddressees);

    /// <summary>Takes the notes of earlier runs.</summary>
    public void Restore(IEnumerable<DocumentEntry> stored)
    {
        temporary.Changed += _resolved.Clear;
        foreach (DocumentEntry note in notes.Restore(stored))
        {
            if (Address.Read(note.Value) is { } address)
                Addresses[note.Item] = address;
        }
    }

    /// <summary>Records the names of the present members.</summary>
    public void Observe()
    {
        _resolved.Clear();
        if (_observedMembers == Members)
            return;
        Dictionary<string, (PeerId, string)> before = _observed;
        _observed = new(StringComparer.Ordinal);
        _observedMembers = Members;
        _present = null;

        // A member without a state directory cannot be an addressee, so its claim of a name changes nothing. A roster has all but the tags.
        bool isManaged = Mesh.Ports.Managed is not null;
        foreach (IGrouping<string, MemberFact> claims in Members
            .Where(member => member is { IsProven: true, Profile.HasState: true })
            .GroupBy(member => (isManaged ? null : member.Profile!.Name) ?? member.Id.ToLowerCase().ToString(), Labels.NameComparer)
            .Where(claims => claims.Count() == 1))
        {
            MemberFact member = claims.First();
            (PeerId id, string tags) = _observed[claims.Key] = (member.Id.ToLowerCase(), TextOf(member.Profile!.Tags));
            bool isUnchanged = before.GetValueOrDefault(claims.Key) == (id, tags) && temporary.Contains(id) == IsTemporary(member);
            if (isUnchanged || Mesh.Ports.PeerKeys.Identity.Find(id) is not { } key)
                continue;
            Address? known = Find(claims.Key);
            if (known?.Tags != tags)
                Retag(id, tags);
            bool isTemporary = IsTemporary(member);
            bool isWanted = isManaged ? member.Profile.Tags.Count > 0 : !isTemporary;
            if (known is null && !(isWanted && HasRoom))
                continue;
            Save(claims.Key, new Address(id, key, HasState: true, known?.Pinned ?? id)
            {
                Tags = tags, IsTemporary = isTemporary, IsForgotten = isTemporary && known is { IsAddressee: false },
            });
        }

        // The same member may also be known by its id, or by a former name.
        foreach ((string item, Address known) in Addresses.ToArray())
        {
            Address current = Present.TryGetValue(known.Id, out MemberFact? member) ? Refresh(known, member) : known;
            if (current != known)
                SaveItem(item, current);
        }

        temporary.Observe(Members.Where(IsTemporary).Select(DescribeTemporary).OfType<Address>(), HasCeased);

        bool HasCeased(PeerId id) => Present.GetValueOrDefault(id) is { Profile.IsTemporary: false }
            || context.Memory.Directory?.Stopped.Any(id.SameBytes) == true;
    }

    /// <summary>Erases the entries of the members that were removed from a managed network.</summary>
    public void Remove(Func<PeerId, bool> isRemoved)
    {
        foreach (string item in Addresses.Where(entry => isRemoved(entry.Value.Id)).Select(entry => entry.Key).ToArray())
        {
            Addresses.Remove(item);
            notes.Write(item, value: default, static _ => { });      // after a failure, the next start erases it
        }
    }

    /// <summary>The id and key of an addressee. The result is cached until the members, the roster or an entry change.</summary>
    /// <exception cref="MeshException">The addressee is unknown, ambiguous or changed, or cannot receive durable messages.</exception>
    public (PeerId Id, string Key) Resolve(To to, bool acceptsChange)
    {
        (Roster?, string?) current = (Mesh.Ports.Managed?.Roster, context.View.Status.Name);
        if (_resolvedWith != current || _resolved.Count >= MaxAddressees)
            _resolved.Clear();
        _resolvedWith = current;
        if (_resolved.TryGetValue(to, out (PeerId Id, string Key) addressee))
            return addressee;
        addressee = ResolveAndPin(to, acceptsChange);
        if (_unsaved.Count == 0 || !IsUnsaved(ItemOf(to.Label)))
            _resolved[to] = addressee;
        return addressee;
    }

    /// <summary>The other members of a selection, whether they are present or not, unless they are blocked. There is at least one.</summary>
    /// <exception cref="MeshException">None is known, or the name of one has changed its id.</exception>
    public (PeerId Id, string Key)[] ResolveAll(To to, bool acceptsChange)
    {
        if (to.IsSingle)
            return [Resolve(to, acceptsChange)];
        Dictionary<PeerId, string> found = [];
        if (Mesh.Ports.Managed is { } managed)
        {
            // A machine that is being replaced stands for its successor.
            foreach (RosterEntry member in managed.Roster.Members.Concat(managed.Roster.Former.AwaitingSuccessor.Select(former => former.Entry))
                .Where(member => Matches(member.Id, Find($"{member.Id}"), member.Roles)))
                found[member.Id] = member.Admission.Statement.SubjectKeyText;
        }
        else
        {
            // An entry by id without tags is that of a replaced machine, or repeats an entry by name.
            foreach ((string item, Address known) in Addresses
                .Where(entry => entry.Value.IsAddressee)
                .Where(entry => (entry.Value.Tags is not null || entry.Key != ItemOf($"{entry.Value.Id}")) && Matches(entry.Value.Id, entry.Value))
                .ToArray())
            {
                if (known.Pinned != known.Id && !acceptsChange)
                    throw NameChanged($"the name of the selected member {context.View.LabelOf(known.Id)}", known.Pinned, known.Id);
                SaveItem(item, known with { Pinned = known.Id });
                if (!known.IsTemporary)
                    found[known.Id] = known.Key;
            }

            foreach (Address known in temporary.All.Where(known => Matches(known.Id, known)))
                found[known.Id] = known.Key;

            foreach (MemberFact member in Members.Where(member => member is { IsProven: true, Profile.HasState: true } && Matches(member.Id, null)))
            {
                if (Describe(member.Id, hasState: true) is { } present)
                    found[present.Id] = present.Key;
            }
        }

        return found.Count > 0 ? [.. found.Select(member => (member.Key, member.Value)).OrderBy(member => member.Key)] : throw new MeshException(
            MeshErrors.UnknownPeer,
            $"this peer has never seen another {to} with a state directory in '{context.Network}', or has forgotten it; "
            + "check the spelling, or run both at the same time once");

        bool Matches(PeerId id, Address? known, IReadOnlyList<string>? roles = null) => !id.SameBytes(Mesh.Self) && !context.IsBlocked(id)
            && to.Matches(id, name: null, TagsOf(id, known), roles);

        IReadOnlyDictionary<string, string> TagsOf(PeerId id, Address? known) =>
            Present.GetValueOrDefault(id)?.Profile is { } profile ? profile.Tags : Address.ParseTags(known?.Tags);
    }

    /// <summary>Whether the tags of a managed network's member are stored. Unlike the member table, they are part of a backup.</summary>
    public bool HasTagsOf(PeerId member) => Find($"{member}")?.Tags is not null;

    /// <summary>The id that a name is pinned to. The application uses the name, so it is added even if the table is full.</summary>
    public PeerId? FindPin(string name)
    {
        if (Find(name) is null && _observed.FirstOrDefault(claim => Labels.NameComparer.Equals(claim.Key, name)) is { Key: not null } claim
            && Describe(claim.Value.Item1, hasState: true) is { } address)
            Save(name, address);
        return Find(name)?.Pinned;
    }

    /// <summary>The id that a name is pinned to, if it was last seen with that id.</summary>
    public (PeerId Id, string Key)? FindPinned(string name) => Find(name) is { } known && known.Id == known.Pinned ? (known.Id, known.Key) : null;

    /// <summary>The names with which members were seen, also absent ones. A member that was renamed has several.</summary>
    public ILookup<PeerId, string> FindNames() =>
        Addresses.Values.Where(address => address.Name is not null).ToLookup(address => address.Id, address => address.Name!);

    /// <summary>Whether an id is in the member list, or is this peer's own.</summary>
    public bool IsListed(PeerId id) => id.SameBytes(Mesh.Self) || Members.Any(member => member.Id.SameBytes(id));

    public bool HasKeyOf(PeerId id) =>
        id.SameBytes(Mesh.Self) || temporary.Contains(id) || (FindById(id)?.Key ?? FindPublicKey(id)) is not null;

    /// <summary>Whether the last change of an entry is only in memory, because the store refused it.</summary>
    public bool IsUnsaved(string item) => _unsaved.Contains(item);

    public PeerId? FindLastSeen(string name) => Find(name)?.Id;

    /// <summary>The public key of a member, for a leaf; empty if it is unknown or temporary, or if the name has changed its id.</summary>
    public string FindKey(string nameOrId)
    {
        Address? known = Find(nameOrId) ?? (PeerId.TryParse(nameOrId, out PeerId id) ? FindById(id) : null);
        return known is { HasState: true, IsTemporary: false } && known.Id == known.Pinned ? known.Key : "";
    }

    /// <summary>Pins a name to the key that a server remembers for it, unless this peer has seen the name itself.</summary>
    /// <returns>False if the key is invalid, or not that of the id.</returns>
    public bool Introduce(To to, string key)
    {
        if (!Mesh.Ports.Verifier.TryGetId(key, out PeerId id) || to.MemberId?.SameBytes(id) == false)
            return false;
        id = id.ToLowerCase();
        string name = to.MemberName ?? id.ToString();
        if (Find(name) is null)
            Save(name, new Address(id, key, HasState: true, id));
        return true;
    }

    /// <summary>Adds a member that this peer knows only as the writer of a stored document.</summary>
    public void AddWriter(PeerId id, string key)
    {
        id = id.ToLowerCase();
        if (FindById(id) is null)
            Save(id.ToString(), new Address(id, key, HasState: true, id));
    }

    /// <summary>Changes an entry at once, and calls back with null when it is on the disk, or with the error.</summary>
    public void SaveItem(string item, Address address, Action<MeshProtocol.Refused?>? then = null)
    {
        if (!_unsaved.Remove(item) && Addresses.GetValueOrDefault(item) == address)
        {
            then?.Invoke(null);
            return;
        }

        Addresses[item] = address;
        _resolved.Clear();
        notes.Write(item, address.ToJson(), error =>
        {
            // The store is full. The next use of the name tries again.
            if (error is not null)
            {
                _unsaved.Add(item);
                _resolved.Clear();
            }

            then?.Invoke(error is null ? null : new MeshProtocol.Refused(MeshErrors.StoreFull, $"the address book was not changed: {error}"));
        });
    }

    public static MeshException NoState(string who) => new(
        MeshErrors.NoState,
        $"{who} has no state directory, which the sender and the named addressee of a durable message need; start it with StatePath or --state");

    private (PeerId Id, string Key) ResolveAndPin(To to, bool acceptsChange)
    {
        // The roster has every member's key, and proves its name, so nothing needs pinning.
        if (Mesh.Ports.Managed?.Access.Resolve(to) is { } member)
            return (member.Id, member.Admission.Statement.SubjectKeyText);
        string name = to.MemberName ?? to.MemberId!.Value.ToLowerCase().ToString();
        Address? known = to.MemberId is { } wanted ? FindById(wanted) : Find(name);
        Address? found = FindPresent(to) ?? known ?? temporary.FindOnly(to) ?? (to.MemberId is { } id ? Describe(id, hasState: true) : null);
        if (found is null)
            throw LegacyAddressee.Explain(to, context.Memory.Links) ?? NeverSeen(to);
        if (!found.HasState)
            throw NoState($"the {to}");
        bool requiresPinnedId = to.MemberName is not null && !acceptsChange;
        if (requiresPinnedId && known is not null && known.Pinned != found.Id)
            throw NameChanged($"the name '{name}'", known.Pinned, found.Id);
        Address? own = Find(name);
        string? tags = null;
        if (to.MemberName is not null && Present.GetValueOrDefault(found.Id)?.Profile is { } profile)
            tags = TextOf(profile.Tags);
        else if (own?.Id == found.Id)
            tags = own.Tags;
        Save(name, found with { Pinned = found.Id, Tags = tags });
        return (found.Id, found.Key);
    }

    private string? FindPublicKey(PeerId peer) =>
        Mesh.Ports.PeerKeys.Identity.Find(peer) is { } key && Mesh.Ports.Verifier.TryGetId(key, out PeerId id) && id.SameBytes(peer) ? key : null;

    private MeshException NeverSeen(To to) => new(
        MeshErrors.UnknownPeer,
        $"this peer has never seen a {to} with a state directory in '{context.Network}', or it was temporary and has left; check the spelling, or "
        + (Mesh.Settings.NodeType == NodeType.Leaf ? "let it run once together with a server of this leaf" : "run both at the same time once"));

    private static MeshException NameChanged(string name, PeerId pinned, PeerId seen) => new(
        MeshErrors.NameChanged,
        $"{name} belonged to {pinned}, and was last seen with {seen}; "
        + "if that is expected, enqueue once with CallOptions.AcceptChangedId, or address the member by its id");

    private static string TextOf(IReadOnlyDictionary<string, string> tags) => string.Join('\n', tags.Select(tag => $"{tag.Key}={tag.Value}"));

    private Address? FindById(PeerId id) =>
        Find(id.ToLowerCase().ToString()) ?? Addresses.Values.FirstOrDefault(address => address.Id.SameBytes(id));

    // Version 0.3.0 stored each name as it was spelt.
    private Address? Find(string name) =>
        Addresses.GetValueOrDefault(ItemOf(name)) ?? Addresses.GetValueOrDefault(notes.ItemOf(name));

    private string ItemOf(string name) => notes.ItemOf(Labels.NormalizeName(name));

    private Address? FindPresent(To to)
    {
        MemberFact[] members = [.. Members.Where(member => to.Matches(member.Id, member.Profile?.Name, MemberProfile.NoTags))];
        PeerId[] self = to.Matches(Mesh.Self, context.View.Status.Name, MemberProfile.NoTags) ? [Mesh.Self] : [];
        if (members.Length + self.Length > 1)
        {
            string ids = string.Join(", ", self.Concat(members.Select(member => member.Id)).Take(16));
            throw new MeshException(
                MeshErrors.AmbiguousName, $"'{context.Network}' has more than one {to}: {ids}; use an id, or give each member its own name");
        }

        if (members is not [var found])
            return self.Length == 0 ? null : new(Mesh.Self, Mesh.Ports.Key!.PublicKey, HasState: true, Mesh.Self);

        // A member that announces no profile reports a missing state directory in its receipt.
        return found.Capabilities.Contains(Capabilities.Messaging) ? Describe(found.Id, found.Profile?.HasState ?? true) : throw new MeshException(
            MeshErrors.NoHandler, $"the {to} cannot receive durable messages; start it without PeerId or --peer-id");
    }

    private bool IsTemporary(MemberFact? member) =>
        Mesh.Ports.Managed is null && member is { IsProven: true, Profile: { HasState: true, IsTemporary: true } };

    private Address? Describe(PeerId id, bool hasState) => FindPublicKey(id) is { } key
        ? new Address(id.ToLowerCase(), key, hasState, id.ToLowerCase()) { IsTemporary = IsTemporary(Present.GetValueOrDefault(id)) }
        : null;

    private Address? DescribeTemporary(MemberFact member) =>
        Describe(member.Id, hasState: true) is { } address ? address with { Name = member.Profile!.Name, Tags = TextOf(member.Profile.Tags) } : null;

    private Address Refresh(Address known, MemberFact present)
    {
        bool isTemporary = present.Profile is null ? known.IsTemporary : IsTemporary(present);
        return known with { IsTemporary = isTemporary, IsForgotten = known.IsForgotten && isTemporary, Absence = null };
    }

    // A member that has changed its name has several entries.
    private void Retag(PeerId id, string tags)
    {
        foreach ((string item, Address known) in Addresses.Where(entry => entry.Value.Id == id && entry.Value.Tags is not null).ToArray())
            SaveItem(item, known with { Tags = tags });
    }

    // The member that had the name stays reachable by its id.
    private void Save(string name, Address address)
    {
        if (Find(name) is { } former && former.Id != address.Id && former.Id == former.Pinned)
            SaveItem(ItemOf(former.Id.ToString()), former with { Tags = null, Name = null });
        SaveItem(ItemOf(name), address with { Name = name == address.Id.ToString() ? null : Labels.NormalizeName(name) });
    }
}
