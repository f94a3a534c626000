using Newtonsoft.Json.Linq;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Maps, sets and counters that several members change while they are partitioned.</summary>
public sealed class SharedValueTests : IDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private readonly TestWorld _world = new(Seeds.Of(3));

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Changes_of_two_partitions_are_merged_exactly_once(bool isPrivate)
    {
        TestPeer[] peers = Peers(4, isPrivate ? NetworkKey.Create(new Random(1)) : null);
        IMeshStorage[] all = [.. peers.Select(peer => peer.Mesh.Storage)];
        Run(() => all[0].Set("fruit").AddAsync("apple"), () => all[0].Map("stock").SetAsync("apple", 3), () => all[0].Counter("visits").AddAsync(10));
        _world.Advance(Minute);

        using (_world.Partition(peers[0], peers[1]))
        {
            _world.Advance(Minute);
            Run(
                () => all[1].Set("fruit").RemoveAsync("apple"), () => all[1].Set("fruit").AddAsync("pear"),
                () => all[1].Map("stock").SetAsync("pear", 5), () => all[0].Map("stock").RemoveAsync("apple"),
                () => all[0].Counter("visits").AddAsync(), () => all[1].Counter("visits").AddAsync(),
                () => all[2].Set("fruit").AddAsync("plum"), () => all[3].Set("fruit").AddAsync("pear"),
                () => all[3].Map("stock").SetAsync("apple", 4), () => all[3].Map("stock").SetAsync("plum", new JObject { ["n"] = 1 }),
                () => all[2].Counter("visits").AddAsync(100), () => all[3].Counter("visits").AddAsync(-5));
            _world.Advance(Minute);
            Assert.Equal((12, 105), (Read(all[0].Counter("visits")), Read(all[2].Counter("visits"))));
        }

        _world.Advance(5 * Minute);
        Assert.All(all, storage =>
        {
            Assert.Equal(["pear", "plum"], Read(storage.Set("fruit")).Select(element => (string?)element));
            Assert.Equal("{\"pear\":5,\"plum\":{\"n\":1}}", JObject.FromObject(Read(storage.Map("stock"))).ToString(Newtonsoft.Json.Formatting.None));
            Assert.Equal(107, Read(storage.Counter("visits")));
            Assert.Equal(0, storage.PendingCount);
        });
    }

    [Fact]
    public void Cleared_values_start_empty_and_subscribers_are_notified()
    {
        TestPeer[] peers = Peers(2);
        ISharedCounter here = peers[0].Mesh.Storage.Counter("n"), there = peers[1].Mesh.Storage.Counter("n");
        List<long> heard = [];
        IAsyncEnumerable<long> changes = there.SubscribeAsync();
        _world.Begin(async () =>
        {
            await foreach (long number in changes)
                heard.Add(number);
        });

        Func<Task>[] story = [() => here.AddAsync(3), () => there.AddAsync(4), () => here.ClearAsync(), () => here.AddAsync(1)];
        foreach (Func<Task> change in story)
        {
            _world.Run(change);
            _world.Advance(Minute);
        }

        // Each removed item may be a separate change.
        Assert.Equal([3, 7, 0, 1], heard.Where((number, i) => i == 0 || number != heard[i - 1]));
        Assert.False(_world.Run(() => peers[0].Mesh.Storage.Set("s").RemoveAsync("x")));
        ISharedMap owned = peers[0].Mesh.Storage.Map($"@{peers[0].Id}/m");
        Assert.Equal(MeshErrors.BadKey, Assert.Throws<MeshException>(() => _world.Run(() => owned.SetAsync("x", 1))).Code);
    }

    private T Read<T>(ISharedValue<T> value) => _world.Run(() => value.GetAsync());

    private void Run(params ReadOnlySpan<Func<Task>> changes)
    {
        foreach (Func<Task> change in changes)
            _world.Run(change);
    }

    private TestPeer[] Peers(int count, NetworkKey? key = null)
    {
        TestPeer[] peers = [.. Enumerable.Range(0, count).Select(_ => _world.AddPeer(mesh =>
        {
            mesh.NetworkName = "shop";
            mesh.AllowGlobalFallback = false;
            mesh.SetSecrets(key?.ToText());
        }))];
        _world.WaitUntil(() => peers.All(peer => peer.Mesh.GetMembers().Members.Length == count - 1));
        return peers;
    }
}
