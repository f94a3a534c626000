using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Reads of a peer that has not caught up yet.</summary>
public sealed class JoiningReadTests : BucketBench
{
    [Theory]
    [InlineData("default")]
    [InlineData("settings")]
    public void First_reads_of_a_joining_peer_see_what_the_network_has(string bucket)
    {
        SimulatedPeer server = Add(bucket);
        Put(server, bucket, "interval", "60");
        Do(() => In(server, bucket).Map("limits").SetAsync("upper", 9));
        Do(() => In(server, bucket).Counter("visits").AddAsync(5));
        World.Advance(Minute);
        SimulatedPeer device = Add(bucket);
        IMeshStorage storage = In(device, bucket);
        Do(() => storage.Map("limits").SetAsync("lower", 1));
        Assert.Equal(CatchUpState.Pending, storage.CatchUp);

        (string?, int, long, int) read = Run(async () =>
        {
            var (document, map, counter, page) =
                (storage.GetAsync<string>("interval"), storage.Map("limits").GetAsync(), storage.Counter("visits").GetAsync(), storage.ListAsync());
            return (await document, (await map).Count, await counter, (await page).Documents.Length);
        });

        Assert.Equal(("60", 2, 5L, 1), read);
    }

    [Fact]
    public void Peer_that_connects_late_waits_again()
    {
        SimulatedPeer[] peers = Members(2);
        RestartOffline(peers[1]);
        Store(peers[0], "interval", "60");
        World.Advance(Minute);

        Assert.Equal("60", Run(async () =>
        {
            await peers[1].Mesh.ConnectAsync();
            return await peers[1].Mesh.Storage.GetAsync<string>("interval");
        }));
    }

    [Fact]
    public void Peer_that_is_offline_or_has_no_hub_answers_at_once()
    {
        SimulatedPeer peer = Members(2)[1];
        RestartOffline(peer);
        DateTimeOffset start = World.Now;

        Assert.Null(Read(peer, "interval"));
        Do(() => peer.Mesh.ConnectAsync(new("ws://absent.invalid")));
        Assert.Null(Read(peer, "interval"));

        Assert.Equal(CatchUpState.Pending, peer.Mesh.Storage.CatchUp);
        Assert.InRange(World.Now - start, TimeSpan.Zero, 2 * Second);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Long_download_fails_a_read_of_a_missing_document_but_not_a_watch_or_a_listing()
    {
        SimulatedPeer[] peers = Members(2);
        RestartOffline(peers[1]);
        for (var i = 0; i < 100; i++)
            Store(peers[0], $"photo-{i}", new string('.', 30_000));      // letters would pass for base64url, which shrinks on a link
        World.Links.LimitBandwidth(peers[1].Id, 8_000, 8_000);
        peers[1].Join();
        World.Advance(20 * Second);
        IMeshStorage storage = peers[1].Mesh.Storage;
        Task watch = World.Runtime.Begin(async () => await storage.Counter("visits").WatchAsync().FirstAsync());

        Assert.InRange(Names(peers[1]).Length, 1, 99);
        Assert.Equal(MeshErrors.Busy, Refused(() => World.Runtime.Run(() => storage.GetAsync("interval"), 6 * Minute)));
        Assert.False(watch.IsCompleted);
        World.Advance(5 * Minute);

        Assert.True(watch.IsCompletedSuccessfully);
        Assert.Null(Read(peers[1], "interval"));
    }

    [Fact]
    public void Linked_member_whose_answers_are_late_is_not_given_up_for_a_newcomer()
    {
        SimulatedPeer[] peers = Members(3);
        Array.ForEach(peers[1..], shop => RestartOffline(shop));
        for (var i = 0; i < 100; i++)
            Store(peers[0], $"photo-{i}", new string('.', 1_500));
        World.Links.LimitBandwidth(peers[0].Id, 8_000, null);
        Array.ForEach(peers[1..], shop => shop.Join());
        World.Advance(10 * Second);
        Assert.InRange(Names(peers[1]).Length, 1, 99);

        World.Links.LimitBandwidth(peers[0].Id, 200, null);
        World.Advance(25 * Second);

        Assert.All(peers[1..], shop => Assert.Equal(CatchUpState.Pending, shop.Mesh.Storage.CatchUp));
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(NodeType.Server, 2_000)]
    [InlineData(NodeType.Server, 500)]
    [InlineData(NodeType.Member, 2_000)]
    public void Newcomers_do_not_count_as_compared_while_the_only_source_is_overloaded(NodeType type, int bytesPerSecond)
    {
        SimulatedPeer office = Add(type, "default");
        SimulatedPeer[] shops = [.. Enumerable.Range(0, 12).Select(_ => Add("default"))];
        World.Advance(Minute);
        Array.ForEach(shops, shop => RestartOffline(shop));
        for (var i = 0; i < 20; i++)
            Store(office, $"photo-{i}", new string('.', 30_000));
        Array.ForEach(shops, shop => World.Links.LimitBandwidth(shop.Id, null, 8_000));
        Array.ForEach(shops, shop => shop.Join());
        World.Advance(10 * Second);

        World.Links.LimitBandwidth(office.Id, bytesPerSecond, null);
        for (var i = 0; i < 12; i++)
        {
            World.Advance(10 * Second);
            Assert.DoesNotContain(CatchUpState.Compared, shops.Select(shop => shop.Mesh.Storage.CatchUp));
        }

        World.Links.LimitBandwidth(office.Id, null, null);
        World.Advance(10 * Minute);
        Assert.All(shops, shop => Assert.Equal((CatchUpState.Compared, 20), (shop.Mesh.Storage.CatchUp, Names(shop).Length)));
    }

    // All newcomers ask the oldest member, and every search also crosses its line.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Tier", "Commit")]
    public void Late_answers_of_a_slow_source_cause_few_route_searches(ulong seed)
    {
        Seed = seed;
        SimulatedPeer oldest = Members(1)[0];
        Members(15);
        LimitUpload(oldest, 4_000);

        SimulatedPeer[] newcomers = Members(6);

        Assert.All(newcomers, peer => Assert.Equal(CatchUpState.Compared, peer.Mesh.Storage.CatchUp));
        Assert.InRange(newcomers.Sum(peer => peer.Counters.Routing.Of(RoutingEvent.SearchSent)), 0, newcomers.Length);
    }

    [Fact]
    public void Silent_member_delays_the_comparison_of_newcomers_for_ten_minutes()
    {
        SimulatedPeer[] peers = [Add("default"), Add("default"), Add("default")];
        World.Links.LimitBandwidth(peers[0].Id, 1, 1);
        World.Advance(2 * Minute);
        Assert.All(peers[1..], peer => Assert.Equal(CatchUpState.TimedOut, peer.Mesh.Storage.CatchUp));

        World.Advance(10 * Minute);

        Assert.All(peers[1..], peer => Assert.Equal(CatchUpState.Compared, peer.Mesh.Storage.CatchUp));
    }

    [Fact]
    public void Waiting_read_can_be_cancelled_and_delays_no_write()
    {
        Members(1);
        SimulatedPeer device = Add("default");
        using CancellationTokenSource stop = new();

        Assert.ThrowsAny<OperationCanceledException>(() => Do(async () =>
        {
            Task<Document?> read = device.Mesh.Storage.GetAsync("interval", cancellationToken: stop.Token);
            await device.Mesh.Storage.StoreAsync("other", 1, Shared);
            Assert.False(read.IsCompleted);
            stop.Cancel();
            await read;
        }));
    }
}
