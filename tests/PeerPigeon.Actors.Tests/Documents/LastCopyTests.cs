using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>A peer without a state directory that stops with documents which it has not written itself.</summary>
public sealed class LastCopyTests : MessagingSpec
{
    private const long SlowLine = 20_000;

    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    private readonly RecordedWarnings _warnings;

    public LastCopyTests()
        : base("akka { loglevel = WARNING, stdout-loglevel = OFF, loggers = [] }") => _warnings = new RecordedWarnings(World);

    private string[] Warnings => _warnings.Of(MeshLog.LastCopiesLost);

    [Fact]
    public void Last_room_names_each_bucket_and_its_count()
    {
        static void KeepBoth(MeshOptions mesh) => mesh.Buckets = ["default", "orders"];
        MeshOptions options = new() { NetworkName = "fleet", AllowGlobalFallback = false };
        KeepBoth(options);
        MeshRegistry registry = World.AddService().Registry;
        MeshHandle room = World.Run(() => registry.OpenAsync("acme", options));
        TestPeer writer = Add("writer", KeepBoth);
        Store(writer.Mesh.Storage, count: 3);
        Store(writer.Mesh.Storage.Bucket("orders"), count: 2, characters: 200_000);
        World.Run(() => writer.Mesh.Storage.DeleteAsync("d0", new DocumentOptions { Space = DocumentSpace.Shared }));
        Pass(10);
        Stop(writer);
        Assert.Empty(Warnings);

        World.Run(() => room.DisposeAsync().AsTask());

        Assert.Equal([$"[acme] {WarningOf(2, "default")}", $"[acme] {WarningOf(2, "orders")}"], Warnings);
    }

    [Theory, InlineData(DocumentSpace.Shared), InlineData(DocumentSpace.Private)]
    public void Replicas_that_replace_each_other_do_not_warn(DocumentSpace space)
    {
        TestPeer old = Add("replica-0");
        World.Run(() => old.Mesh.Storage.StoreAsync("score", 7, new StoreOptions { Space = space, TimeToLive = TimeSpan.FromDays(1) }));
        for (var i = 1; i <= 3; i++)
        {
            TestPeer next = Add($"replica-{i}");
            Pass(10);
            Assert.InRange(Stop(old), 0, 0.2);
            old = next;
        }

        Assert.Empty(Warnings);
        Stop(old);
        Assert.Equal([WarningOf(1, "default")], Warnings);
    }

    [Fact]
    public void Peer_with_a_state_directory_does_not_warn()
    {
        Stop(AddHolder(count: 3, configure: mesh => mesh.StatePath = "disk"));

        Assert.Empty(Warnings);
    }

    [Theory, InlineData(0), InlineData(1)]
    public void Documents_on_the_disk_of_a_member_that_has_stopped_are_not_counted(int writtenLater)
    {
        TestPeer holder = AddHolder(count: 3);
        TestPeer server = Add("server", mesh => mesh.StatePath = "disk");
        Pass(10);
        Stop(server);
        Pass(10);
        if (writtenLater > 0)
            World.Run(() => holder.Mesh.Storage.StoreAsync("later", 1, Shared));

        Stop(holder);

        Assert.Equal(writtenLater > 0 ? [WarningOf(1, "default")] : [], Warnings);
    }

    [Fact]
    public void Member_that_does_not_keep_the_bucket_is_no_copy()
    {
        TestPeer holder = AddHolder(count: 3);
        Add("till", mesh => mesh.Buckets = []);
        Pass(10);

        Assert.InRange(Stop(holder), 0, 0.2);

        Assert.Equal([WarningOf(3, "default")], Warnings);
    }

    [Fact]
    public void Replicas_that_stop_together_do_not_rely_on_each_other()
    {
        TestPeer[] replicas = [AddHolder(count: 3), Add("second"), Add("third")];
        Pass(10);

        Assert.InRange(Stop(replicas), 0, 1);

        Assert.Contains(WarningOf(3, "default"), Warnings);
    }

    [Fact]
    public void Stop_lets_a_newcomer_finish_catching_up()
    {
        TestPeer holder = AddHolder(count: 30, characters: 5000);
        TestPeer newcomer = AddBehindSlowLine(holder);

        Assert.InRange(Stop(holder), 5, 30);

        Assert.Equal(30, World.Run(() => newcomer.Mesh.Storage.GetUsageAsync()).Entries);
        Assert.Empty(Warnings);
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Shutdown_timeout_ends_the_wait_for_a_newcomer()
    {
        TestPeer holder = AddHolder(count: 200, characters: 5000);
        AddBehindSlowLine(holder);

        Assert.InRange(Stop(holder), 30, 33);

        Assert.Single(Warnings);
    }

    [Fact]
    public void Member_that_does_not_answer_holds_up_the_stop_for_ten_seconds_at_most()
    {
        TestPeer holder = AddHolder(count: 3);
        TestPeer frozen = Add("frozen");
        Pass(10);
        using IDisposable pause = frozen.Pause();

        Assert.InRange(Stop(holder), 0, 13);

        Assert.Equal([WarningOf(3, "default")], Warnings);
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Large_store_that_a_member_has_is_confirmed_with_one_request()
    {
        TestPeer holder = AddHolder(count: 3000);
        Add("second");
        Pass(60);
        long before = World.Links.Counters.BytesDelivered;

        Stop(holder);

        Assert.Empty(Warnings);
        Assert.InRange(World.Links.Counters.BytesDelivered - before, 0, 20_000);
    }

    private static string WarningOf(int count, string bucket) =>
        $"This peer stops with the only known copy of documents ({count}) in bucket '{bucket}' of network 'fleet', and has no state directory; "
        + "set StatePath, or keep it running until another member has caught up";

    /// <summary>Adds a peer that is left alone with the documents of another.</summary>
    private TestPeer AddHolder(int count, int characters = 10, Action<MeshOptions>? configure = null)
    {
        TestPeer holder = Add("holder", configure);
        TestPeer writer = Add("writer");
        Store(writer.Mesh.Storage, count, characters);
        Pass(10);
        Stop(writer);
        Pass(5);
        return holder;
    }

    private TestPeer AddBehindSlowLine(TestPeer source)
    {
        TestPeer newcomer = Add("newcomer");
        World.Links.LimitBandwidth(newcomer.Id, SlowLine, SlowLine);
        World.WaitUntil(() => source.Mesh.GetPeers().Count == 1);
        return newcomer;
    }

    private void Store(IMeshStorage bucket, int count, int characters = 10) => World.Run(async () =>
    {
        for (var i = 0; i < count; i++)
            await bucket.StoreAsync($"d{i}", new string('x', characters), Shared);
    });

    /// <returns>The seconds that the stop has taken.</returns>
    private double Stop(params TestPeer[] peers) => SecondsOf(() =>
    {
        Task[] stops = [.. peers.Select(peer => peer.Process.Leave())];
        World.WaitUntil(() => stops.All(stop => stop.IsCompleted));
    });
}
