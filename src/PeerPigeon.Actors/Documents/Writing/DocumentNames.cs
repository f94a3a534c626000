using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Documents;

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
        return Candidates(name, parsed, owner, space).Select(one => table.KeyOf(parsed.Label, one.Owner, one.IsFrozen))
            .FirstOrDefault(key => Held(key) is { IsDeleted: false } held && (space is null || DocumentMapper.SpaceOf(held) == space));
    }

    /// <summary>The key of another owner's private document that a read may mean, if nothing of that name is stored here.</summary>
    /// <exception cref="MeshException">The name is invalid.</exception>
    public DhtKey? FindElsewhere(string name, DocumentOptions options)
    {
        if (options.Space is not (null or DocumentSpace.Private))
            return null;
        DhtKey parsed = Parse(name);
        if (parsed.IsFrozen || QueueKey.IsReserved(parsed.Label))
            return null;
        PeerId? owner = parsed.Owner ?? options.Owner;
        bool isOfAnotherOwner = !MayWrite(owner);
        return isOfAnotherOwner && Find(name, options.Owner) is null ? table.KeyOf(parsed.Label, owner, isFrozen: false) : null;
    }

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
        bool hasOwnDocument = exists && found!.IsOwned;
        bool hasSharedDocument = exists && !found!.IsOwned;

        // A value meant to be private must not end up in a shared document. A caller that passes a version has evidently read that document,
        // and the version check reports a stale one.
        bool mayBeMeantAsPrivate = asked is null && _key is not null && string.IsNullOrEmpty(options.IfVersion);
        if (hasSharedDocument && mayBeMeantAsPrivate)
            throw new MeshException(
                MeshErrors.Conflict,
                $"there is a shared document '{name}', which every member can read; specify the space: shared to overwrite it, "
                + "or private to create a separate document");
        DocumentSpace defaultSpace = parsed.IsFrozen ? DocumentSpace.Frozen : DocumentSpace.Private;
        DocumentSpace space = asked ?? (exists ? DocumentMapper.SpaceOf(held!) : defaultSpace);
        if (parsed.Owner is not null)
        {
            RequireOwner(parsed, name);
            if (space == DocumentSpace.Shared || (space == DocumentSpace.Frozen) != parsed.IsFrozen)
                throw new MeshException(
                    MeshErrors.BadKey, $"'{name}' is not a valid name for a {TextOf(space)} document; write the name without its owner");
            return (table.KeyOf(parsed.Label, parsed.Owner, parsed.IsFrozen), parsed.Label, space);
        }

        if (space == DocumentSpace.Shared)
        {
            if (hasOwnDocument && Find(name, owner: null, DocumentSpace.Shared) is null)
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
        if (hasOwnDocument && !found!.Equals(key))
            throw new MeshException(
                MeshErrors.Conflict,
                $"this peer has a {TextOf(DocumentMapper.SpaceOf(held!))} document '{name}'; delete it first, or choose another name");
        return (key, name, space);
    }

    private static string TextOf(DocumentSpace space) => space.ToString().ToLowerInvariant();

    // The documents that a name may mean, in the order in which they are looked for.
    private (PeerId? Owner, bool IsFrozen)[] Candidates(string name, DhtKey parsed, PeerId? owner, DocumentSpace? space)
    {
        (PeerId?, bool) shared = (null, false);
        if (parsed.Owner is not null)
            return [(parsed.Owner, parsed.IsFrozen)];
        if (space == DocumentSpace.Shared)
            return [shared];
        if (owner is not null)
            return [(owner, false), (owner, true)];
        if (_key is not null && name.Length <= DocumentTable.MaxOwnedLabel)
            return [(_key.Id, false), (_key.Id, true), shared];
        return [shared];
    }

    private DhtKey ParseUnreserved(string name)
    {
        DhtKey key = Parse(name);
        if (QueueKey.IsReserved(key.Label))
            throw new MeshException(
                MeshErrors.BadKey, $"name '{name}' begins with '{QueueKey.Prefix}', which is reserved for durable messages; choose another name");
        return key;
    }
}
