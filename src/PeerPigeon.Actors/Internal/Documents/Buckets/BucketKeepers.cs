using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Finds the members that keep each bucket, and shows a named bucket's store only those members and the links to them.</summary>
/// <param name="context">Has all members and links.</param>
/// <param name="home">The home network.</param>
internal sealed class BucketKeepers(StorageContext context, NetworkName home)
{
    private ImmutableArray<MemberFact> _indexed = [];
    private ILookup<ulong, MemberFact> _byBucket = Enumerable.Empty<MemberFact>().ToLookup(_ => 0UL);

    /// <summary>The members that keep all buckets.</summary>
    public ImmutableArray<MemberFact> OfAll { get; private set; } = [];

    /// <summary>The buckets that members list by id.</summary>
    public IEnumerable<ulong> Announced => _byBucket.Select(bucket => bucket.Key);

    public IEnumerable<MemberFact> Of(ulong bucket) => bucket == BucketName.DefaultId
        ? _indexed.Where(member => member.Capabilities.Contains(Capabilities.Documents))
        : OfAll.Concat(_byBucket[bucket]);

    /// <summary>Indexes the current members.</summary>
    public void Update()
    {
        if (_indexed == context.Memory.Members)
            return;
        _indexed = context.Memory.Members;
        OfAll = [.. _indexed.Where(member => member.Buckets is { IsAll: true })];
        _byBucket = _indexed.SelectMany(member => member.Buckets?.Ids ?? [], (member, id) => (member, id))
            .ToLookup(pair => pair.id, pair => pair.member);
    }

    /// <summary>Reports the current keepers to a store.</summary>
    /// <param name="store">The store.</param>
    /// <param name="isAnyNew">Whether the network has a new member or link.</param>
    public void Feed(BucketStore store, bool isAnyNew)
    {
        if (!store.Bucket.IsDefault)
            isAnyNew = Filter(store.Bucket.Id, store.Memory);
        store.Sync.OnMembers(isAnyNew);
        if (IsOnlyKeeper(store.Bucket.Id) && !store.Bucket.IsDefault)
            store.Memory.IsAlone = true;
        if (store.Memory.IsAlone && !store.Bucket.IsDefault)
            store.Sync.CatchUp.OnAlone();
    }

    /// <summary>Whether the member list is complete for a selector. A leaf first has to ask its uplink for those members.</summary>
    public bool Knows(MemberSelector selector)
    {
        if (context.Memory.Directory is not { Directory: DirectoryState.Complete } directory)
            return false;
        if (directory.Coverage?.Covers(selector) != false)
            return true;
        context.Networks.Tell(new NetworkProtocol.ToRouter(home, new MembersProtocol.Need(selector)), ActorRefs.NoSender);
        return false;
    }

    private bool Filter(ulong bucket, StorageMemory memory)
    {
        ImmutableArray<MemberFact> keepers = [.. Of(bucket)];
        bool isAnyNew = !keepers.SequenceEqual(memory.Members) && memory.Set(new MembersProtocol.MembersChanged(keepers, keepers.Length + 1));
        LinkEntry[] links = [.. keepers.Select(member => context.Memory.Links.Find(member.Id)).OfType<LinkEntry>()];
        if (links.Length != memory.Links.Count || !Array.TrueForAll(links, link => ReferenceEquals(link, memory.Links.Find(link.Peer))))
            isAnyNew |= memory.Set(new LinkTable(home, links.ToImmutableSortedDictionary(link => link.Peer, link => link)));
        memory.IsAlone = context.Memory.IsAlone;
        return isAnyNew;
    }

    // A leaf knows the servers, and follows the other keepers only if no server keeps the bucket. There may be thousands.
    private bool IsOnlyKeeper(ulong bucket) =>
        !Of(bucket).Any(member => member.Capabilities.Contains(Capabilities.Server)) && Knows(new() { Bucket = bucket }) && !Of(bucket).Any();
}
