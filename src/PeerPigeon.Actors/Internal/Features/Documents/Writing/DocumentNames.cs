using PeerPigeon.Actors.Compatibility.V030;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Internal.Features.Documents;

/// <summary>Resolves the names used by the application to document keys.</summary>
internal sealed class DocumentNames(MeshContext mesh, DocumentTable table, IActorClock clock)
{
    private readonly IPeerKey? _key = mesh.Ports.Key;

    /// <inheritdoc cref="DocumentTable.Current" />
    public EntryHead? Held(DhtKey key) => table.Current(key, clock.Now);

    /// <summary>
    /// Finds an existing document: by its full name, else the given owner's, else this peer's or the shared one. Returns null if there is none.
    /// </summary>
    /// <exception cref="MeshException">The name is invalid.</exception>
    public DhtKey? Find(string name, PeerId? owner, DocumentSpace? space = null)
    {
        DhtKey parsed = Parse(name);
        if (QueueKey.IsReserved(parsed.Label))
            return null;
        (PeerId? Owner, bool IsFrozen)[] places = parsed.Owner is { } of ? [(of, parsed.IsFrozen)]
            : space == DocumentSpace.Shared ? [(null, false)]
            : owner is { } given ? [(given, false), (given, true)]
            : _key is { Id: var own } && name.Length <= DocumentTable.MaxOwnedLabel ? [(own, false), (own, true), (null, false)]
            : [(null, false)];
        return places.Select(place => table.KeyOf(parsed.Label, place.Owner, place.IsFrozen))
            .FirstOrDefault(key => Held(key) is { IsDeleted: false } held && (space is null || DocumentMapper.SpaceOf(held) == space));
    }

    /// <summary>The key of another owner's private document that a read may mean, if nothing of that name is stored here.</summary>
    /// <exception cref="MeshException">The name is invalid.</exception>
    public DhtKey? FindElsewhere(string name, DocumentOptions options) =>
        options.Space is null or DocumentSpace.Private && Parse(name) is { IsFrozen: false } parsed && (parsed.Owner ?? options.Owner) is { } owner
        && !MayWrite(owner) && !QueueKey.IsReserved(parsed.Label) && Find(name, options.Owner) is null
            ? table.KeyOf(parsed.Label, owner, isFrozen: false)
            : null;

    /// <summary>Parses a name given by the application.</summary>
    /// <exception cref="MeshException">The name is invalid.</exception>
    public DhtKey Parse(string name) =>
        DhtKey.TryName(table.Network, name, out DhtKey? key, out string? error)
            ? key
            : throw new MeshException(MeshErrors.BadKey, error.Replace("key ", "name ", StringComparison.Ordinal));

    /// <summary>The key of a map, a set or a counter.</summary>
    /// <exception cref="MeshException">The name is invalid or has an owner prefix.</exception>
    public DhtKey CollectionKey(string name) => ParseUnreserved(name).IsOwned
        ? throw new MeshException(MeshErrors.BadKey, $"'{name}' has an owner prefix, but maps, sets and counters have no owner")
        : table.KeyOf(name, owner: null, isFrozen: false);

    public bool MayWrite(PeerId? owner) => owner is not { } id || _key?.Id.SameBytes(id) == true;

    /// <exception cref="MeshException">Another peer owns the document.</exception>
    public void RequireOwner(DhtKey key, string name)
    {
        if (!MayWrite(key.Owner))
            throw new MeshException(MeshErrors.NotOwner, $"document '{name}' belongs to peer {key.Owner}, and only its owner can write it");
    }

    /// <summary>Resolves the target of a write: this peer's existing document, unless another space is requested.</summary>
    /// <exception cref="MeshException">The name and space are invalid or conflict with an existing document.</exception>
    public (DhtKey Key, string Label, DocumentSpace Space) Target(string name, StoreOptions options)
    {
        DocumentSpace? asked = options.Space;
        DhtKey parsed = ParseUnreserved(name);
        DhtKey? found = Find(name, owner: null);
        EntryHead? held = found is null ? null : Held(found);
        bool exists = held is { IsDeleted: false };
        // A value meant to be private must not end up in a shared document. A caller that passes a version has evidently read that document,
        // and the version check reports a stale one.
        if (asked is null && exists && !found!.IsOwned && _key is not null && string.IsNullOrEmpty(options.IfVersion))
            throw new MeshException(
                MeshErrors.Conflict,
                $"there is a shared document '{name}', which every member can read; specify the space: shared to overwrite it, or private to create a separate document");
        DocumentSpace space = asked ?? (exists ? DocumentMapper.SpaceOf(held!)
            : parsed.IsFrozen ? DocumentSpace.Frozen : DocumentSpace.Private);
        if (parsed.Owner is not null)
        {
            RequireOwner(parsed, name);
            if (space == DocumentSpace.Shared || (space == DocumentSpace.Frozen) != parsed.IsFrozen)
                throw new MeshException(
                    MeshErrors.BadKey, $"'{name}' is not a valid name for a {space.ToString().ToLowerInvariant()} document; write the name without its owner");
            return (table.KeyOf(parsed.Label, parsed.Owner, parsed.IsFrozen), parsed.Label, space);
        }

        if (space == DocumentSpace.Shared)
        {
            if (exists && found!.IsOwned && Find(name, owner: null, DocumentSpace.Shared) is null)
                throw new MeshException(
                    MeshErrors.Conflict,
                    $"this peer owns a document '{name}', which would hide the shared one; delete it first, or choose another name");
            return (table.KeyOf(name, owner: null, isFrozen: false), name, space);
        }

        if (_key is null)
            throw new MeshException(
                MeshErrors.NotOwner,
                "this peer has an explicit id and no key, so it cannot own data; omit the id, or write a shared document");
        DhtKey key = table.KeyOf(name, _key.Id, space == DocumentSpace.Frozen);
        return !exists || !found!.IsOwned || found.Equals(key) ? (key, name, space) : throw new MeshException(
            MeshErrors.Conflict,
            $"this peer has a {DocumentMapper.SpaceOf(held!).ToString().ToLowerInvariant()} document '{name}'; delete it first, or choose another name");
    }

    private DhtKey ParseUnreserved(string name) => Parse(name) is var key && !QueueKey.IsReserved(key.Label) ? key : throw new MeshException(
        MeshErrors.BadKey, $"name '{name}' begins with '{QueueKey.Prefix}', which is reserved for durable messages; choose another name");
}
