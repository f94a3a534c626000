using System.Runtime.CompilerServices;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Simulation;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Every document call completes, and every acknowledged write is stored, whatever happens meanwhile.</summary>
[Trait("Tier", "Commit")]
public sealed class DocumentCallTests : DocumentBench
{
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(20);

    public DocumentCallTests() : base("peerpigeon.storage.bytes = 1 MiB")
    {
    }

    [Fact]
    public void Thousands_of_calls_of_one_name_need_no_deep_stack()
    {
        const int Calls = 4000, Stack = 512 * 1024;
        Exception? fault = null;
        Thread thread = new(
            () => fault = Record.Exception(() =>
            {
                SimulatedPeer peer = Members(1)[0];
                peer.Disk.Latency = Slow;
                bool[] added = Run(() => Task.WhenAll(Enumerable.Range(0, Calls).Select(_ => peer.Mesh.Storage.Set("fruit").AddAsync("pear"))));
                Assert.Single(added, isNew => isNew);
            }),
            Stack);
        thread.Start();
        thread.Join();

        Assert.Null(fault);
    }

    [Theory]
    [InlineData("")]
    [InlineData("/storage")]
    [InlineData("/networks")]
    public void Calls_complete_and_subscriptions_continue_after_a_fault(string part)
    {
        World.Runtime.AllowException<MeshException>();
        SimulatedPeer[] peers = Members(2);
        List<string> heard = [];
        IAsyncEnumerable<DocumentChange> changes = peers[0].Mesh.Storage.SubscribeAsync();
        World.Runtime.Begin(async () =>
        {
            await foreach (DocumentChange change in changes)
                heard.Add(change.Name);
        });
        peers[0].Disk.Latency = Second;
        Task[] calls = [.. Enumerable.Range(0, 2).Select(i => World.Runtime.Begin(() => peers[0].Mesh.Storage.StoreAsync("b", i, Shared)))];
        World.Advance(TimeSpan.FromMilliseconds(100));

        peers[0].Fail(part);
        World.Advance(2 * Minute);
        Assert.All(calls, call => Assert.True(call.IsCompleted));
        Store(peers[0], "here", 1);
        Store(peers[1], "there", 1);
        World.Advance(2 * Minute);

        Assert.Equal(["here", "there"], heard.Where(name => name != "b").Order());
    }

    [Fact]
    public void Subscription_referenced_only_by_its_reader_survives_garbage_collection()
    {
        SimulatedPeer peer = Members(1)[0];
        List<string> heard = [];
        Subscribe(peer, heard);
        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect();

        Store(peer, "a", 1);
        World.Advance(Second);

        Assert.Equal(["a"], heard);
    }

    [Fact]
    public void A_subscription_can_be_read_again()
    {
        SimulatedPeer peer = Members(1)[0];
        List<string> heard = [];
        Task reading = World.Runtime.Begin(async () =>
        {
            IAsyncEnumerable<DocumentChange> changes = peer.Mesh.Storage.SubscribeAsync();
            await foreach (DocumentChange change in changes)
            {
                heard.Add(change.Name);
                break;
            }

            await foreach (DocumentChange change in changes)
                heard.Add(change.Name);
        });

        foreach (string name in (string[])["a", "b", "c"])
        {
            Store(peer, name, 1);
            World.Advance(Second);
        }

        Assert.False(reading.IsCompleted);
        Assert.Equal(["a", "b", "c"], heard);
    }

    [Fact]
    public void Writes_that_were_acknowledged_together_are_all_there_in_a_full_store()
    {
        SimulatedPeer peer = Members(1)[0];
        peer.Disk.Latency = Slow;
        string?[] written = Run(() => Task.WhenAll(Enumerable.Range(0, 30).Select(async i =>
        {
            try
            {
                return (await peer.Mesh.Storage.StoreAsync($"d{i}", new string('x', 50_000), Shared)).Name;
            }
            catch (MeshException)
            {
                return null;
            }
        })));

        Assert.Equal(written.OfType<string>().Order(StringComparer.Ordinal), Names(peer));
        Assert.Equal(MeshErrors.StoreFull, Refused(() => Store(peer, "more", new string('x', 50_000))));
    }

    [Fact]
    public void Document_written_while_the_clock_was_ahead_can_be_changed_and_deleted()
    {
        SimulatedPeer[] peers = Members(2);
        peers[0].Crash();
        foreach (string name in (string[])["changed", "deleted"])
            peers[0].Disk.Plant($"family:{name}", new(EntryOf(name, World.Now + (300 * Day)), RecordProof.Unsigned));
        peers[0].Join();
        World.Advance(Minute);

        Store(peers[0], "changed", "new");
        Assert.True(Delete(peers[0], "deleted"));
        World.Advance(Minute);

        Assert.All(peers, peer => Assert.Equal(["changed"], Names(peer)));
        Assert.Equal("new", Read(peers[1], "changed"));
    }

    [Fact]
    public void A_write_that_waits_while_the_home_changes_is_refused()
    {
        SimulatedPeer peer = Members(1)[0];
        Run(async () =>
        {
            await peer.Mesh.DisconnectAsync();
            return true;
        });
        peer.Disk.Latency = Second;
        peer.Mesh.SetNetworkName("club");
        Task call = World.Runtime.Begin(() => peer.Mesh.Storage.StoreAsync("secret of the club", 1, Shared));
        World.Advance(TimeSpan.FromMilliseconds(100));
        peer.Mesh.SetNetworkName("work");
        World.Advance(Minute);

        Assert.IsType<MeshException>(call.Exception?.InnerException);
        Assert.Empty(Names(peer));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_value_that_is_nested_too_deep_is_refused_by_name(bool isPrivate)
    {
        SimulatedPeer peer = Members(1, isPrivate ? NetworkKey.Create(new Random(1)) : null)[0];

        foreach (DocumentSpace space in (DocumentSpace[])[DocumentSpace.Shared, DocumentSpace.Private])
            Assert.Equal(MeshErrors.BadContent, Refused(() => Store(peer, "deep", Nested(40), space)));
        Assert.Equal(MeshErrors.BadContent, Refused(() => Run(async () =>
        {
            await peer.Mesh.Storage.Map("deep").SetAsync("field", Nested(40));
            return true;
        })));
        Assert.Empty(World.Faults);
    }

    [Fact]
    public void Value_that_legacy_peers_cannot_read_is_harmless()
    {
        SimulatedPeer[] peers = Members(2);
        LegacyPeer tab = World.AddLegacyPeer(peers[0].Home, TimeSpan.Zero);
        Store(peers[0], "flat", 1);
        World.Advance(Minute);
        LegacyLookup lookup = tab.Records.Get("flat");
        World.Advance(10 * Second);
        Assert.NotNull(lookup.Found);
        peers[0].Disk.Latency = Slow;

        Store(peers[0], "flat", Nested(28));
        World.Advance(Minute);

        Assert.Empty(World.Faults);
        Assert.Equal(Nested(28), Run(() => peers[1].Mesh.Storage.GetAsync("flat"))!.Value);
    }

    [Fact]
    public void Counter_sum_recovered_after_a_disk_loss_is_not_continued()
    {
        SimulatedPeer[] peers = Members(3);
        Add(peers[0], 5);
        World.Advance(Minute);
        peers[1].Crash();
        Add(peers[0], 5);
        World.Advance(Minute);
        peers[0].Crash();
        peers[2].Crash();
        peers[0].Disk.Clear();
        peers[1].Join();
        peers[0].Join();
        World.Advance(2 * Minute);
        Restart(peers[0]);
        World.Advance(Minute);

        Add(peers[0], 1);
        peers[2].Join();
        World.Advance(5 * Minute);

        Assert.All(peers, peer => Assert.Equal(11, Run(() => peer.Mesh.Storage.Counter("visits").GetAsync())));
    }

    [Fact]
    public void Counter_whose_key_is_gone_fails_and_works_again_after_clearing()
    {
        NetworkKey key = NetworkKey.Create(new Random(1));
        SimulatedPeer peer = Members(1, key)[0];
        Add(peer, 5);
        peer.SetNetworkKey(key.Rotate(World.Now, new Random(2)).WithoutOld(World.Now));
        Restart(peer);

        Assert.Equal(MeshErrors.NotReadable, Refused(() => Add(peer, 1)));
        Do(() => peer.Mesh.Storage.Counter("visits").ClearAsync());
        Assert.Equal(1, Add(peer, 1));
        Assert.Equal(3, Add(peer, 2));
    }

    private static StoreOptions Shared => new() { Space = DocumentSpace.Shared };

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Subscribe(SimulatedPeer peer, List<string> heard) => World.Runtime.Begin(async () =>
    {
        await foreach (DocumentChange change in peer.Mesh.Storage.SubscribeAsync())
            heard.Add(change.Name);
    });

    private long Add(SimulatedPeer peer, long amount) => Run(() => peer.Mesh.Storage.Counter("visits").AddAsync(amount));

    private static DocumentEntry EntryOf(string name, DateTimeOffset time) =>
        DocumentEntry.Create(DhtKey.Plain(NetworkName.Parse("family"), name), RawJson.FromString("old"), Given, time.ToUnixTimeMilliseconds());

    private static PeerId Given => PeerId.Parse(new string('a', 40));

    private static JToken Nested(int levels) => levels == 0 ? new JValue(1) : new JArray(Nested(levels - 1));
}
