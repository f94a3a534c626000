using PeerPigeon.Simulation;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Members that keep different buckets.</summary>
[Trait("Tier", "Commit")]
public sealed class BucketTests : BucketBench
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_keepers_store_a_bucket(bool isPrivate)
    {
        Key = isPrivate ? NetworkKey.Create(new Random(1)) : null;
        SimulatedPeer writer = Add("default", "caf\u00e9"), reader = Add("cafe\u0301"), all = Add("*"), other = Add("default");
        World.Advance(Minute);

        Put(writer, "caf\u00e9", "apple", "3");
        Put(writer, "default", "pear", "4");
        World.Advance(Minute);

        Assert.Equal([("default", 1), ("caf\u00e9", 2)], Usage(all).Buckets.Select(bucket => (bucket.Name, bucket.Entries)).OrderBy(one => one.Entries));
        Assert.All([reader, all], peer => Assert.Equal("3", Get(peer, "caf\u00e9", "apple")));
        Assert.Null(Read(writer, "apple"));
        Assert.Equal((1, 2), (Usage(other).Entries, Usage(reader).Entries));
        Assert.Equal(new[] { writer.Id, reader.Id, all.Id }.Order(), UsageOf(other, "caf\u00e9").Keepers.Order());
    }

    [Fact]
    public void Bucket_that_is_not_kept_refuses_calls_and_names_the_remedy()
    {
        SimulatedPeer peer = Add("prices");

        foreach (IMeshStorage storage in (IMeshStorage[])[peer.Mesh.Storage, In(peer, "photos")])
        {
            Assert.All(
                (Func<Task>[])
                [
                    () => storage.GetAsync("a"), () => storage.StoreAsync("a", 1), () => storage.ListAsync(), () => storage.Counter("a").AddAsync(),
                    async () => await storage.SubscribeAsync().FirstAsync(), async () => await storage.Map("a").SubscribeAsync().FirstAsync(),
                ],
                call => Assert.Equal(MeshErrors.BucketNotKept, Refused(() => Do(call))));
        }

        Assert.Contains("it keeps 'prices'. Add the bucket to", Assert.Throws<MeshException>(() => Read(peer, "a")).Message, StringComparison.Ordinal);
        Assert.All(["", "*", "a b", "a,b", new string('x', 65)], name => Assert.Equal(MeshErrors.BadKey, Refused(() => In(peer, name))));
    }

    [Theory]
    [InlineData(NodeType.Member)]
    [InlineData(NodeType.Leaf)]
    public void Keepers_find_each_other_without_a_link(NodeType type)
    {
        Key = NetworkKey.Create(new Random(1));
        Add(NodeType.Server, "default");
        SimulatedPeer[] peers = [.. Enumerable.Range(0, 7).Select(_ => Add(type, "default", "prices"))];
        World.Advance(Minute);
        SimulatedPeer far = peers.Skip(1).First(peer => peers[0].Mesh.GetPeers().All(link => link.PeerId != peer.Id));
        foreach (SimulatedPeer between in peers.Skip(1).Where(peer => peer != far))
        {
            Reconfigure(between, "default");
            between.Join();
        }

        World.Advance(Minute);
        Put(peers[0], "prices", "apple", "3");
        World.Advance(10 * Second);

        Assert.Equal(("3", 0), (Get(far, "prices", "apple"), In(peers[0], "prices").PendingCount));
    }

    [Fact]
    public void Member_that_keeps_all_buckets_learns_those_of_departed_members_from_another_member()
    {
        SimulatedPeer shop = Add("sales"), office = Add("*");
        World.Advance(Minute);
        Put(shop, "sales", "monday", "7");
        World.Advance(Minute);
        shop.Leave();
        Restart(office);

        SimulatedPeer spare = Add("*");
        World.Advance(Minute);

        Assert.Contains(Usage(spare).Buckets, bucket => bucket is { Name: "sales", Entries: 2 });
    }

    [Fact]
    public void Leaves_share_the_default_bucket_through_a_server_that_keeps_none()
    {
        Add(NodeType.Server);
        SimulatedPeer writer = Add(NodeType.Leaf, "default"), reader = Add(NodeType.Leaf, "default");
        World.Advance(Minute);

        Put(writer, "default", "apple", "3");
        World.Advance(10 * Second);

        Assert.Equal("3", Read(reader, "apple"));
    }

    [Fact]
    public void Members_without_buckets_exchange_durable_messages_through_a_third()
    {
        SimulatedPeer sender = Add(), receiver = Add(), office = Add("default");
        Store(office, "photo", "large");
        World.Advance(Minute);
        receiver.Leave();
        Do(() => ((IPeerPigeonMesh)sender.Mesh).EnqueueAsync(receiver.Id, "orders", 7, Day));
        Do(() => sender.Mesh.Storage.WaitForCopiesAsync(1, 30 * Second));
        sender.Leave();
        var order = 0;
        _ = ((IPeerPigeonMesh)receiver.Mesh).Handle<int, int>("orders", (value, _) => Task.FromResult(order = value));

        receiver.Join();
        World.Advance(Minute);

        Assert.Equal(7, order);
        Assert.DoesNotContain(Usage(receiver).Shares, share => share.Kind == Protocol.DocumentKind.Document);
    }

    [Fact]
    public void Only_keeper_of_a_bucket_catches_up_without_a_timeout()
    {
        Members(2);

        SimulatedPeer peer = Add("default", "diary");

        Assert.Equal(CatchUpState.Alone, Run(() => In(peer, "diary").WaitUntilCaughtUpAsync(20 * Second)));
    }

    [Fact]
    public void Subscription_reports_only_its_bucket()
    {
        SimulatedPeer writer = Add("default", "prices"), all = Add("*");
        IAsyncEnumerable<DocumentChange> changes = In(all, "prices").SubscribeAsync();
        World.Advance(Minute);

        Put(writer, "default", "pear", "4");
        World.Advance(Minute);
        Put(writer, "prices", "apple", "3");

        Assert.Equal("apple", Run(async () => await changes.FirstAsync()).Name);
    }

    [Theory]
    [InlineData("prices")]
    [InlineData("default")]
    public void Dropped_bucket_is_erased_only_after_it_is_handed_over(string bucket)
    {
        SimulatedPeer keeper = Add(bucket), leaver = Add(bucket), reader = Add(bucket);
        World.Advance(Minute);
        Put(keeper, bucket, "apple", "3");
        World.Advance(Minute);
        RestartOffline(leaver);
        Put(leaver, bucket, "pear", "4");

        keeper.Leave();
        foreach (SimulatedPeer peer in (SimulatedPeer[])[reader, leaver])
        {
            Reconfigure(peer);
            peer.Join();
        }

        World.Advance(2 * Minute);
        Assert.All([reader, leaver], peer => Assert.True(UsageOf(peer, bucket) is { IsKept: false, Entries: > 0 }));
        keeper.Join();
        World.Advance(3 * Minute);

        Assert.Equal(0, Usage(reader).Bytes);
        Assert.Equal("4", Get(keeper, bucket, "pear"));
        Reconfigure(leaver, "*");
        Assert.Equal(0, Usage(leaver).Bytes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Dropped_bucket_keeps_a_private_document_until_its_restored_owner_has_it_on_disk(bool isRewritten)
    {
        SimulatedPeer owner = Add("default"), custodian = Add("default");
        Action restore = owner.Disk.BackUp();
        Store(owner, "diary", "rain", DocumentSpace.Private);
        World.Advance(Minute);

        RestartOffline(owner, restore);
        owner.Disk.IsFull = true;
        Reconfigure(custodian, "defualt");
        Restart(owner, custodian);
        World.Advance(2 * Minute);
        owner.Crash();
        owner.Disk.IsFull = false;
        custodian.Leave();
        owner.StartOffline();
        if (isRewritten)
            Store(owner, "diary", "sun", DocumentSpace.Private);
        Restart(owner, custodian);
        World.Advance(5 * Minute);

        Assert.Contains("rain", Values(owner, "diary"), StringComparer.Ordinal);
        Assert.Equal(0, Usage(custodian).Bytes);
    }

    [Fact]
    public void Dropped_bucket_is_erased_although_an_owner_has_replaced_its_private_document()
    {
        SimulatedPeer owner = Add("notes"), custodian = Add("notes");
        Do(() => In(owner, "notes").StoreAsync("diary", "rain"));
        World.Advance(Minute);
        Reconfigure(custodian);
        Do(() => In(owner, "notes").StoreAsync("diary", "sun"));

        custodian.Join();
        World.Advance(3 * Minute);

        Assert.Equal(0, Usage(custodian).Bytes);
    }

    [Fact]
    public void Operator_can_erase_a_dropped_bucket_that_nobody_takes_over()
    {
        SimulatedPeer peer = Add("diary");
        Put(peer, "diary", "monday", "rain");
        Reconfigure(peer, "default");
        Assert.NotEqual(0, Usage(peer).Bytes);

        PruneResult result = Run(() => In(peer, "diary").PruneAsync(new() { DroppedBuckets = true }));

        Assert.Contains(result.Removed, share => share is { Bucket: "diary", Entries: 1 });
        Assert.Equal(0, Usage(peer).Bytes);
    }

    [Fact]
    public void Blocking_and_reencryption_cover_all_buckets()
    {
        Key = NetworkKey.Create(new Random(1));
        NetworkKey rotated = Key.Rotate(World.Now, new Random(2));
        SimulatedPeer owner = Add("default", "news"), office = Add("*");
        foreach (string bucket in (string[])["default", "news"])
            Do(() => In(owner, bucket).StoreAsync("today", "rain", new() { Space = DocumentSpace.Public }));
        Put(owner, "news", "shared", "sun");
        World.Advance(Minute);
        owner.Leave();

        Assert.Equal(2, Run(() => office.Mesh.Storage.BlockOwnerAsync(owner.Id)));
        office.SetNetworkKey(rotated);
        RestartOffline(office);
        Assert.Equal(1, Run(() => office.Mesh.Storage.ReencryptAsync()).Rewritten);
        World.Advance(Second);
        office.SetNetworkKey(rotated.WithoutOld(World.Now));
        RestartOffline(office);

        Assert.Contains(Usage(office).Buckets, bucket => bucket is { Name: "news", Unreadable: 0 });
        Assert.Equal("sun", Get(office, "news", "shared"));
    }
}
