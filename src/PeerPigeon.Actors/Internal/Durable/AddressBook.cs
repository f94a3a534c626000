using Newtonsoft.Json.Linq;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Remembers the id and public key behind each name, in notes that are not replicated. A name is pinned to the first id seen.</summary>
internal sealed class AddressBook(StorageContext context, DocumentTable table, Writers writers, DocumentWrites writes)
{
    private const string Label = QueueKey.Prefix + "names";

    // Beyond this, only names that the application uses are added. Evicting would let a flood of names erase a pin.
    private const int MaxObserved = 4096;

    private readonly HashSet<string> _unsaved = new(StringComparer.Ordinal);
    private Dictionary<string, PeerId> _observed = new(StringComparer.Ordinal);
    private long _revision;

    // By the name as it is stored, which is a keyed hash in a private network.
    private Dictionary<string, Address> Addresses => field ??= Load();

    private MeshContext Mesh => context.Mesh;

    public static bool IsNote(EntryHead head) => head is { Kind: DocumentKind.Note, Name: Label };

    /// <summary>Records the names of the present members.</summary>
    public void Observe()
    {
        Dictionary<string, PeerId> before = _observed;
        _observed = new(StringComparer.Ordinal);
        foreach (IGrouping<string, MemberFact> claims in context.Memory.Members.Where(member => member is { IsProven: true, Profile.Name: not null })
            .GroupBy(member => member.Profile!.Name!, Labels.NameComparer).Where(claims => claims.Count() == 1))
        {
            MemberFact member = claims.First();
            PeerId id = _observed[claims.Key] = member.Id.ToLowerCase();
            if (before.GetValueOrDefault(claims.Key) == id || Mesh.Ports.PeerKeys.Identity.Find(id) is not { } key)
                continue;
            Address? known = Find(claims.Key);
            if (known is not null || (member.Profile!.HasState && Addresses.Count < MaxObserved))
                Save(claims.Key, new(id, key, member.Profile!.HasState, known?.Pinned ?? id));
        }
    }

    /// <exception cref="MeshException">The addressee is unknown, ambiguous or changed, or cannot receive durable messages.</exception>
    public (PeerId Id, string Key) Resolve(To to, bool acceptsChange)
    {
        string name = to.MemberName ?? to.MemberId!.Value.ToLowerCase().ToString();
        Address? known = Find(name) ?? Addresses.Values.FirstOrDefault(address => to.MemberId?.SameBytes(address.Id) == true);
        Address found = FindPresent(to) ?? known ?? (to.MemberId is { } id ? Describe(id, hasState: true) : null) ?? throw new MeshException(
            MeshErrors.UnknownPeer,
            $"this peer has never seen a {to} with a state directory in '{table.Network}'; check the spelling, or "
            + (Mesh.Settings.NodeType == NodeType.Leaf ? "address it once from this leaf while it is online" : "run both at the same time once"));
        if (!found.HasState)
            throw NoState($"the {to}");
        if (to.MemberName is not null && known is not null && known.Pinned != found.Id && !acceptsChange)
        {
            throw new MeshException(
                MeshErrors.NameChanged,
                $"the name '{name}' belonged to {known.Pinned}, and was last seen with {found.Id}; "
                + "if that is expected, enqueue once with CallOptions.AcceptChangedId, or address the member by its id");
        }

        Save(name, found with { Pinned = found.Id });
        return (found.Id, found.Key);
    }

    public static MeshException NoState(string who) => new(
        MeshErrors.NoState, $"{who} has no state directory, which durable messages need on both sides; start it with StatePath or --state");

    // Version 0.3.0 stored each name as it was spelt.
    private Address? Find(string name) =>
        Addresses.GetValueOrDefault(ItemOf(name)) ?? Addresses.GetValueOrDefault(table.Encryption.HideItem(name));

    private string ItemOf(string name) => table.Encryption.HideItem(Labels.NormalizeName(name));

    private Address? FindPresent(To to)
    {
        MemberFact[] members = [.. context.Memory.Members.Where(member => to.Matches(member.Id, member.Profile?.Name, MemberProfile.NoTags))];
        PeerId[] self = to.Matches(Mesh.Self, context.View.Status.Name, MemberProfile.NoTags) ? [Mesh.Self] : [];
        if (members.Length + self.Length > 1)
        {
            string ids = string.Join(", ", self.Concat(members.Select(member => member.Id)).Take(16));
            throw new MeshException(
                MeshErrors.AmbiguousName, $"'{table.Network}' has more than one {to}: {ids}; use an id, or give each member its own name");
        }

        if (members is not [var found])
            return self.Length == 0 ? null : new(Mesh.Self, Mesh.Ports.Key!.PublicKey, HasState: true, Mesh.Self);

        // A member that announces no profile reports a missing state directory in its receipt.
        return found.Capabilities.Contains(Capabilities.Messaging) ? Describe(found.Id, found.Profile?.HasState ?? true) : throw new MeshException(
            MeshErrors.NoHandler, $"the {to} cannot receive durable messages; upgrade it, and start it without PeerId or --peer-id");
    }

    private Address? Describe(PeerId id, bool hasState) =>
        writes.FindPublicKey(id) is { } key ? new(id.ToLowerCase(), key, hasState, id.ToLowerCase()) : null;

    private void Save(string name, Address address)
    {
        string item = ItemOf(name);
        if (!_unsaved.Remove(item) && Addresses.GetValueOrDefault(item) == address)
            return;
        Addresses[item] = address;
        RawJson value = RawJson.From(new JArray(address.Id.ToString(), address.Key, address.HasState, address.Pinned.ToString()));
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
        foreach (EntryHead note in table.Entries.PlacesOf(Label, DocumentKind.Note).SelectMany(table.Entries.At))
        {
            _revision = Math.Max(_revision, note.Time);
            if (table.Cache.Find(note)?.Entry.Value.ToToken() is JArray and [var id, var key, var hasState, var pinned, ..])
                addresses[note.Item] = new(PeerId.Parse((string)id!), (string)key!, (bool)hasState!, PeerId.Parse((string)pinned!));
        }

        return addresses;
    }

    /// <summary>The member that was last seen with a name, and the id that the name is expected to have.</summary>
    private sealed record Address(PeerId Id, string Key, bool HasState, PeerId Pinned);
}
