using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Members;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Executes the operator's calls that need more than one bucket's store: usage, blocking and pruning.</summary>
/// <param name="keepers">Knows who keeps each bucket.</param>
/// <param name="capacity">The limits of the whole store.</param>
internal sealed class StoreOperations(StorageContext context, BucketTable buckets, BucketKeepers keepers, Capacity capacity)
{
    /// <param name="scope">The bucket that the caller asks about. It is listed even if this peer does not keep it.</param>
    public StorageUsage GetUsage(BucketName scope)
    {
        ulong id = buckets.IdOf(scope);
        List<BucketUsage> all =
        [
            .. buckets.All.Where(store => store.Bucket.Id == id || IsListed(store))
                .Select(store => DocumentUsage.Of(store, capacity, KeepersOf(store.Bucket.Id, store.Bucket.IsKept))),
        ];
        bool isKept = context.Mesh.Settings.Documents.Buckets.Keeps(scope);
        int index = all.FindIndex(bucket => bucket.Id == Bucket.TextOf(id));
        if (index >= 0)
            all[index] = all[index] with { Name = scope.Value };
        else
            all.Add(
                new BucketUsage(scope.Value, Bucket.TextOf(id), isKept, KeepersOf(id, isKept)) { CatchUp = buckets.Default.Bucket.State.CatchUp });
        return new(
            capacity.Entries, capacity.Bounds.MaxRecords, capacity.Bytes, capacity.Bounds.MaxBytes, index < 0 ? [] : all[index].Shares,
            buckets.Default.Blocked.Owners)
        {
            Buckets = [.. all.OrderByDescending(bucket => bucket.Bytes)],
        };
    }

    /// <summary>Blocks or unblocks an owner in all buckets.</summary>
    public void Block(Block block, Action<object> reply) => buckets.Default.Write(block, answer =>
    {
        long dropped = answer is Total ? buckets.All.Skip(1).Sum(store => store.Blocked.Sweep()) : 0;
        foreach (BucketStore store in buckets.All.Where(store => store.IsActive))
            store.Sync.Resync();
        reply(answer is Total total ? new Total(total.Value + dropped) : answer);
    });

    /// <exception cref="MeshException">This peer cannot determine who has departed, or a named owner is present.</exception>
    public PrunePlan Plan(BucketStore store, PruneOptions options)
    {
        (IReadOnlyList<EntryHead> entries, ImmutableArray<IWrite> writes) = (options, store.Dropped) switch
        {
            ({ DroppedBuckets: true }, { IsHandingOver: true } dropped) => ([.. dropped.Entries], [new DeferredWrite("", end =>
            {
                dropped.Erase();
                end(new Done());
            })]),
            ({ Unreadable: true }, null) => store.Pruning.OfUnreadable(options),
            ({ Unreadable: false, DroppedBuckets: false }, null) => store.Pruning.OfDeparted(options, FindPresent(store, options)),
            _ => ([], []),
        };
        return new(DocumentUsage.SharesOf(store.Bucket, entries), writes, context.IsOperator(context.Mesh.Self));
    }

    // A member that keeps all buckets also has stores for those that are only announced, or were only read.
    private bool IsListed(BucketStore store)
    {
        bool isConfigured = store.Bucket.Name is { } name && context.Mesh.Settings.Documents.Buckets.Names.Contains(name);
        return isConfigured || store.Bucket.IsDefault || store.Table.Entries.Count > 0;
    }

    private ImmutableArray<PeerId> KeepersOf(ulong bucket, bool isKept) =>
        [.. isKept ? [context.Mesh.Self] : Array.Empty<PeerId>(), .. keepers.Of(bucket).Select(member => member.Id).Order()];

    private HashSet<PeerIdentity> FindPresent(BucketStore store, PruneOptions options)
    {
        HashSet<PeerIdentity> present =
            [context.Mesh.Self, .. context.Memory.Members.Select(member => member.Id), .. context.Memory.Links.Entries.Keys];
        if (options.Owners.Where(owner => present.Contains(owner)).Take(1).ToArray() is [var member])
            throw new MeshException(MeshErrors.Conflict, $"peer {member} has not departed; stop it first, or let it delete its own documents");
        if (options.Owners.Count > 0)
            return present;
        if (context.Mesh.Settings.NodeType == NodeType.Leaf)
            throw new MeshException(
                MeshErrors.Conflict, "a leaf does not know all members; prune on a server or an ordinary member, or name the owners");
        if (context.View.Status.IsInFallbackMode)
            throw new MeshException(MeshErrors.NotConnected, "all members seem absent during a fallback; prune after the return, or name the owners");
        bool knowsMembers = context.Memory.IsAlone || context.Memory.Directory?.Directory == DirectoryState.Complete;
        if (context.View.Status.IsActive && knowsMembers && store.Bucket.State.CatchUp != CatchUpState.Pending)
            return present;
        throw new MeshException(
            MeshErrors.NotConnected,
            "this peer cannot tell which members have departed until it is connected and has caught up; wait, or name the owners");
    }
}
