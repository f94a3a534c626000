using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Members;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Finds the members that keep each bucket, and shows a named bucket's store only those members and the links to them.</summary>
/// <param name="context">Has all members and links.</param>
internal sealed class BucketKeepers(StorageContext context, NetworkName home)
{
    // Members without the default bucket still hold durable messages, whose receipts should arrive before this peer counts as caught up.
    private static readonly TimeSpan QueueExchange = TimeSpan.FromSeconds(3);

    private ImmutableArray<MemberFact> _indexed = [];
    private ILookup<ulong, MemberFact> _byBucket = Enumerable.Empty<MemberFact>().ToLookup(_ => 0UL);

    /// <summary>The members that keep all buckets.</summary>
    public ImmutableArray<MemberFact> OfAll { get; private set; } = [];

    /// <summary>The buckets that members list by id.</summary>
    public IEnumerable<ulong> Announced => _byBucket.Select(bucket => bucket.Key);

    /// <summary>Whether every bucket is announced by a known member, or listed by one that keeps all.</summary>
    public bool KnowsAllBuckets { get; private set; }

    public IEnumerable<MemberFact> Of(ulong bucket) => bucket == BucketName.DefaultId
        ? _indexed.Where(member => member.Capabilities.Contains(Capabilities.Documents))
        : OfAll.Concat(_byBucket[bucket]);

    /// <summary>Indexes the current members.</summary>
    public void Update()
    {
        if (_indexed != context.Memory.Members)
        {
            _indexed = context.Memory.Members;
            OfAll = [.. _indexed.Where(member => member.Buckets is { IsAll: true })];
            _byBucket = _indexed.SelectMany(member => member.Buckets?.Ids ?? [], (member, id) => (member, id))
                .Where(pair => pair.id != BucketName.DefaultId).ToLookup(pair => pair.id, pair => pair.member);
        }

        KnowsAllBuckets = context.Mesh.Settings.Documents.Buckets.KeepsAll
            && (OfAll.Any(Serves) || Knows(new MemberSelector { Bucket = MemberSelector.AnyBucket }));
    }

    /// <summary>Reports the current keepers to a store.</summary>
    /// <param name="isAnyNew">Whether the network has a new member or link.</param>
    public void Feed(BucketStore store, bool isAnyNew)
    {
        if (store.Memory != context.Memory)
            isAnyNew = Filter(store, store.Memory);
        store.Sync.OnMembers(isAnyNew);
        bool isOnlyKeeper = (!store.Bucket.KeepsOnlyQueues || store.Access is not null) && IsOnlyKeeper(store);
        if (!store.Bucket.IsDefault)
        {
            store.Memory.IsAlone |= isOnlyKeeper;
            if (store.Memory.IsAlone)
                store.Sync.CatchUp.OnAlone();
        }
        else if (!isOnlyKeeper || _indexed.IsEmpty)
            context.Clock.Cancel(this);
        else if (context.Memory.Keepers.Count == 0)
            store.Sync.CatchUp.OnAlone();
        else if (store.Bucket.State.CatchUp == CatchUpState.Pending && !context.Clock.IsRunning(this))
            context.Clock.Once(this, QueueExchange, store.Sync.CatchUp.OnAlone);
    }

    /// <summary>Whether the member list is complete for a selector. A leaf first has to ask its uplink for those members.</summary>
    private bool Knows(MemberSelector selector)
    {
        if (context.Memory.Directory is not { Directory: DirectoryState.Complete } directory)
            return false;
        if (directory.Coverage?.Covers(selector) != false)
            return true;
        context.Networks.Tell(new NetworkProtocol.ToRouter(home, new MembersProtocol.Need(selector)), ActorRefs.NoSender);
        return false;
    }

    // In a managed network, durable messages need no partners, because no member has an older version.
    private IEnumerable<MemberFact> PartnersOf(BucketStore store) => store.Access is not { } access
        ? Of(store.Bucket.Id)
        : Of(store.Bucket.Id).Where(member => !store.Bucket.KeepsOnlyQueues && access.IsSharedWith(member.Id));

    private bool Filter(BucketStore store, StorageMemory memory)
    {
        ImmutableArray<MemberFact> keepers = [.. PartnersOf(store)];
        bool isAnyNew = false;
        if (!keepers.SequenceEqual(memory.Members))
            isAnyNew = memory.Set(new MembersProtocol.MembersChanged(keepers, keepers.Length + 1));
        LinkEntry[] links = [.. keepers.Select(member => context.Memory.Links.Find(member.Id)).OfType<LinkEntry>()];
        if (links.Length != memory.Links.Count || !Array.TrueForAll(links, link => ReferenceEquals(link, memory.Links.Find(link.Peer))))
            isAnyNew |= memory.Set(new LinkTable(home, links.ToImmutableSortedDictionary(link => link.Peer, link => link)));
        memory.IsAlone = context.Memory.IsAlone;
        return isAnyNew;
    }

    private bool IsOnlyKeeper(BucketStore store)
    {
        bool seesAllMembers = store.Memory == context.Memory;
        if (!seesAllMembers && store.Bucket.KeepsOnlyQueues)
            return true;

        // This comes first, because a leaf that does not know the keepers asks for them.
        bool hasNoKeeperNearby = seesAllMembers ? HasOnlyNeighboursWithoutDocuments() : !PartnersOf(store).Any(Serves);
        return hasNoKeeperNearby && Knows(new MemberSelector { Bucket = store.Bucket.Id }) && !PartnersOf(store).Any();
    }

    private bool HasOnlyNeighboursWithoutDocuments() => context.Memory.Links is { Count: > 0 } links
        && links.Entries.Values.All(link => link.Capabilities?.Contains(Capabilities.Documents) == false);

    // A leaf follows the keepers of a bucket only if none serves it, because there may be thousands.
    private bool Serves(MemberFact member) =>
        member.Capabilities.Contains(Capabilities.Server) || context.Memory.Links.Find(member.Id) is { Role: LinkRole.Uplink };
}
