using System.Collections.Immutable;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Compatibility.Legacy;
using PeerPigeon.Actors.Compatibility.V030;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Remembers the id, public key and tags behind each name, in local notes. A name is pinned to the first id seen.</summary>
internal sealed class AddressBook(StorageContext context, DocumentTable table, Writers writers, DocumentWrites writes, BlockedOwners blocked)
{
    private const string Label = QueueKey.Prefix + "names";

    // Beyond this, only names that the application uses are added. Evicting would let a flood of names erase a pin.
    private const int MaxObserved = 4096;

    private readonly HashSet<string> _unsaved = new(StringComparer.Ordinal);
    private readonly Dictionary<PeerIdentity, bool> _isV030 = [];
    private Dictionary<string, (PeerId, bool, string)> _observed = new(StringComparer.Ordinal);
    private ImmutableArray<MemberFact> _observedMembers = [];
    private Dictionary<PeerIdentity, MemberFact>? _present;
    private long _revision;

    // Keyed by the stored form of the name, which is a keyed hash in a private network.
    private Dictionary<string, Address> Addresses => field ??= Load();

    private ImmutableArray<MemberFact> Members => context.Transport.Network.Members;

    private Dictionary<PeerIdentity, MemberFact> Present =>
        _present ??= Members.DistinctBy(member => (PeerIdentity)member.Id).ToDictionary(member => (PeerIdentity)member.Id);

    private IEnumerable<EntryHead> Notes => table.Entries.PlacesOf(Label, DocumentKind.Note).SelectMany(table.Entries.At);

    private MeshContext Mesh => context.Mesh;

    /// <summary>Records the names of the present members.</summary>
    public void Observe()
    {
        _isV030.Clear();
        if (_observedMembers == Members)
            return;
        Dictionary<string, (PeerId, bool, string)> before = _observed;
        (_observed, _observedMembers, _present) = (new(StringComparer.Ordinal), Members, null);

        // A member without a state directory cannot be an addressee, so its claim of a name changes nothing. A roster has all but the tags.
        bool isManaged = Mesh.Ports.Managed is not null;
        foreach (IGrouping<string, MemberFact> claims in Members
            .Where(member => member is { IsProven: true, Profile.HasState: true })
            .GroupBy(member => (isManaged ? null : member.Profile!.Name) ?? member.Id.ToLowerCase().ToString(), Labels.NameComparer)
            .Where(claims => claims.Count() == 1))
        {
            MemberFact member = claims.First();
            (PeerId id, bool isV030, string tags) = _observed[claims.Key] = (member.Id.ToLowerCase(), IsV030(member), TextOf(member.Profile!.Tags));
            if (before.GetValueOrDefault(claims.Key) == (id, isV030, tags) || Mesh.Ports.PeerKeys.Identity.Find(id) is not { } key)
                continue;
            Address? known = Find(claims.Key);
            if (known?.Tags != tags)
                Retag(id, tags);
            if (known is not null || (Addresses.Count < MaxObserved && (!isManaged || member.Profile.Tags.Count > 0)))
                Save(claims.Key, new(id, key, HasState: true, known?.Pinned ?? id, isV030) { Tags = tags });
        }

        // The same member may also be known by its id, or by a former name.
        foreach ((string item, Address known) in Addresses
            .Where(entry => entry.Value.IsV030 && Present.TryGetValue(entry.Value.Id, out MemberFact? member) && !IsV030(member)).ToArray())
            SaveItem(item, known with { IsV030 = false });
    }

    /// <summary>Forgets the members that were removed from a managed network.</summary>
    public void Forget(Func<PeerId, bool> isRemoved)
    {
        HashSet<string> items = [.. Addresses.Where(entry => isRemoved(entry.Value.Id)).Select(entry => entry.Key)];
        if (items.Count == 0)
            return;
        foreach (string item in items)
            Addresses.Remove(item);
        Array.ForEach([.. Notes.Where(note => items.Contains(note.Item))], table.Replica.Drop);
    }

    /// <summary>Whether a member was last seen with a version that receives durable messages only as documents.</summary>
    public bool IsV030(PeerId id)
    {
        if (!_isV030.TryGetValue(id, out bool isV030))
        {
            _isV030[id] = isV030 = !id.SameBytes(Mesh.Self) && Mesh.Ports.Managed is null
                && (Present.GetValueOrDefault(id) is { } present
                    ? IsV030(present)
                    : FindById(id)?.IsV030 ?? context.Transport.Network.HasV030Holder);
        }

        return isV030;
    }

    /// <exception cref="MeshException">The addressee is unknown, ambiguous or changed, or cannot receive durable messages.</exception>
    public (PeerId Id, string Key) Resolve(To to, bool acceptsChange)
    {
        // The roster has every member's key, and proves its name, so nothing needs pinning.
        if (Mesh.Ports.Managed?.Access.Resolve(to) is { } member)
            return (member.Id, member.Admission.Statement.SubjectKeyText);
        string name = to.MemberName ?? to.MemberId!.Value.ToLowerCase().ToString();
        Address? known = to.MemberId is { } wanted ? FindById(wanted) : Find(name);
        Address? found = FindPresent(to) ?? known ?? (to.MemberId is { } id ? Describe(id, hasState: true) : null);
        if (found is null)
            throw LegacyAddressee.Explain(to, context.Transport.Network.Links) ?? NeverSeen(to);
        if (!found.HasState)
            throw NoState($"the {to}");
        if (to.MemberName is not null && known is not null && known.Pinned != found.Id && !acceptsChange)
            throw NameChanged($"the name '{name}'", known.Pinned, found.Id);
        Address? own = Find(name);
        string? tags = to.MemberName is not null && Present.GetValueOrDefault(found.Id)?.Profile is { } profile ? TextOf(profile.Tags)
            : own?.Id == found.Id ? own.Tags
            : null;
        Save(name, found with { Pinned = found.Id, Tags = tags });
        return (found.Id, found.Key);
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
                .Where(entry => (entry.Value.Tags is not null || entry.Key != ItemOf($"{entry.Value.Id}")) && Matches(entry.Value.Id, entry.Value))
                .ToArray())
            {
                if (known.Pinned != known.Id && !acceptsChange)
                    throw NameChanged($"the name of the selected member {context.View.LabelOf(known.Id)}", known.Pinned, known.Id);
                SaveItem(item, known with { Pinned = known.Id });
                found[known.Id] = known.Key;
            }

            foreach (MemberFact member in Members.Where(member => member is { IsProven: true, Profile.HasState: true } && Matches(member.Id, null)))
            {
                if (Describe(member.Id, hasState: true) is { } present)
                    found[present.Id] = present.Key;
            }
        }

        return found.Count > 0 ? [.. found.Select(member => (member.Key, member.Value)).OrderBy(member => member.Key)] : throw new MeshException(
            MeshErrors.UnknownPeer,
            $"this peer has never seen another {to} with a state directory in '{table.Network}'; check the spelling, or run both at the same time once");

        bool Matches(PeerId id, Address? known, IReadOnlyList<string>? roles = null) => !id.SameBytes(Mesh.Self) && !blocked.Blocks(id)
            && to.Matches(id, name: null, Present.GetValueOrDefault(id)?.Profile is { } profile ? profile.Tags : TagsOf(known?.Tags), roles);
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

    public PeerId? FindLastSeen(string name) => Find(name)?.Id;

    /// <summary>The public key of a member, for a leaf; empty if it is unknown, or if the name has changed its id.</summary>
    public string FindKey(string nameOrId) =>
        (Find(nameOrId) ?? (PeerId.TryParse(nameOrId, out PeerId id) ? FindById(id) : null)) is { HasState: true, IsV030: false } known
        && known.Id == known.Pinned ? known.Key : "";

    /// <summary>Pins a name to the key that a server remembers for it, unless this peer has seen the name itself.</summary>
    /// <returns>False if the key is invalid, or not that of the id.</returns>
    public bool Introduce(To to, string key)
    {
        if (!Mesh.Ports.Verifier.TryGetId(key, out PeerId id) || to.MemberId?.SameBytes(id) == false)
            return false;
        id = id.ToLowerCase();
        if ((to.MemberName ?? id.ToString()) is var name && Find(name) is null)
            Save(name, new(id, key, HasState: true, id, IsV030: false));
        return true;
    }

    public static MeshException NoState(string who) => new(
        MeshErrors.NoState, $"{who} has no state directory, which durable messages need on both sides; start it with StatePath or --state");

    private MeshException NeverSeen(To to) => new(
        MeshErrors.UnknownPeer,
        $"this peer has never seen a {to} with a state directory in '{table.Network}'; check the spelling, or "
        + (Mesh.Settings.NodeType == NodeType.Leaf ? "let it run once together with a server of this leaf" : "run both at the same time once"));

    private static MeshException NameChanged(string name, PeerId pinned, PeerId seen) => new(
        MeshErrors.NameChanged,
        $"{name} belonged to {pinned}, and was last seen with {seen}; "
        + "if that is expected, enqueue once with CallOptions.AcceptChangedId, or address the member by its id");

    private static string TextOf(IReadOnlyDictionary<string, string> tags) => string.Join('\n', tags.Select(tag => $"{tag.Key}={tag.Value}"));

    private static Dictionary<string, string> TagsOf(string? text) => (text ?? "").Split('\n').Select(line => line.Split('=', 2))
        .Where(tag => tag.Length == 2).DistinctBy(tag => tag[0]).ToDictionary(tag => tag[0], tag => tag[1], StringComparer.Ordinal);

    private static bool IsV030(MemberFact member) => !member.Capabilities.Contains(Capabilities.Queue);

    private Address? FindById(PeerId id) =>
        Find(id.ToLowerCase().ToString()) ?? Addresses.Values.FirstOrDefault(address => address.Id.SameBytes(id));

    // Version 0.3.0 stored each name as it was spelt.
    private Address? Find(string name) =>
        Addresses.GetValueOrDefault(ItemOf(name)) ?? Addresses.GetValueOrDefault(table.Encryption.HideItem(name));

    private string ItemOf(string name) => table.Encryption.HideItem(Labels.NormalizeName(name));

    private Address? FindPresent(To to)
    {
        MemberFact[] members = [.. Members.Where(member => to.Matches(member.Id, member.Profile?.Name, MemberProfile.NoTags))];
        PeerId[] self = to.Matches(Mesh.Self, context.View.Status.Name, MemberProfile.NoTags) ? [Mesh.Self] : [];
        if (members.Length + self.Length > 1)
        {
            string ids = string.Join(", ", self.Concat(members.Select(member => member.Id)).Take(16));
            throw new MeshException(
                MeshErrors.AmbiguousName, $"'{table.Network}' has more than one {to}: {ids}; use an id, or give each member its own name");
        }

        if (members is not [var found])
            return self.Length == 0 ? null : new(Mesh.Self, Mesh.Ports.Key!.PublicKey, HasState: true, Mesh.Self, IsV030: false);

        // A member that announces no profile reports a missing state directory in its receipt.
        return found.Capabilities.Contains(Capabilities.Messaging) ? Describe(found.Id, found.Profile?.HasState ?? true) : throw new MeshException(
            MeshErrors.NoHandler, $"the {to} cannot receive durable messages; upgrade it, and start it without PeerId or --peer-id");
    }

    private Address? Describe(PeerId id, bool hasState) =>
        writes.FindPublicKey(id) is { } key ? new(id.ToLowerCase(), key, hasState, id.ToLowerCase(), IsV030(id)) : null;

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

    private void SaveItem(string item, Address address)
    {
        if (!_unsaved.Remove(item) && Addresses.GetValueOrDefault(item) == address)
            return;
        Addresses[item] = address;
        RawJson value = RawJson.From(new JArray(
            address.Id.ToString(), address.Key, address.HasState, address.Pinned.ToString(), address.IsV030, new JValue(address.Tags),
            new JValue(address.Name)));
        try
        {
            EntryHead note = writers.Entries.Make(Label, new(writers.Run.NextWrite(), Clock: 0), () => DocumentEntry.Create(
                DhtKey.Plain(table.Network, Label), value, Mesh.Self, time: ++_revision, kind: DocumentKind.Note, item: item));
            writers.Entries.Write(Label, [note], deleted: [], refused => _ = refused is not null && _unsaved.Add(item));
        }
        catch (MeshException)
        {
            _unsaved.Add(item);      // the store is full; the next use of the name tries again
        }
    }

    private Dictionary<string, Address> Load()
    {
        Dictionary<string, Address> addresses = new(StringComparer.Ordinal);
        foreach (EntryHead note in Notes)
        {
            _revision = Math.Max(_revision, note.Time);
            if (table.Cache.Find(note)?.Entry.Value.ToToken() is JArray { Count: >= 4 } row)
            {
                addresses[note.Item] = new(
                    PeerId.Parse((string)row[0]!), (string)row[1]!, (bool)row[2]!, PeerId.Parse((string)row[3]!), row.Count < 5 || (bool)row[4])
                {
                    Tags = row.Count > 5 ? (string?)row[5] : null,
                    Name = row.Count > 6 ? (string?)row[6] : null,
                };
            }
        }

        return addresses;
    }

    /// <summary>Answered with the result of <see cref="FindKey"/>.</summary>
    public sealed record GetKey(string NameOrId) : StorageProtocol.IQueueCommand;

    /// <summary>Answered with the result of <see cref="Introduce"/>.</summary>
    public sealed record AddKey(To Member, string Key) : StorageProtocol.IQueueCommand;

    /// <summary>The member that was last seen with a name, and the id that the name is expected to have.</summary>
    private sealed record Address(PeerId Id, string Key, bool HasState, PeerId Pinned, bool IsV030)
    {
        /// <summary>One line for each tag, as <c>key=value</c>; null if the member was not seen under this name or id.</summary>
        public string? Tags { get; init; }

        /// <summary>Null in an entry by id, and in one of an earlier version.</summary>
        public string? Name { get; init; }
    }
}
