using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>An update erases neither another update nor the fields that its type does not know.</summary>
public sealed class UpdateTests : DocumentBench
{
    [Theory]
    [InlineData(true, 2)]
    [InlineData(true, 1)]
    [InlineData(false, 1)]
    public void Update_after_concurrent_updates_fails_until_they_are_merged(bool exists, int secondAmount)
    {
        SimulatedPeer[] peers = Members(2);
        if (exists)
            Store(peers[0], "total", 0);
        World.Advance(Minute);
        Apart(peers, () =>
        {
            Increase(peers[0], 1);
            Increase(peers[1], secondAmount);
        });

        Assert.Equal(MeshErrors.Conflict, Refused(() => Increase(peers[0], 10)));
        Document read = Run(() => peers[0].Mesh.Storage.GetAsync("total"))!;
        int sum = read.Conflicts.Add(read).Sum(version => version.GetValue<int>());
        Run(() => peers[0].Mesh.Storage.StoreAsync("total", sum, new() { IfVersion = read.Version }));

        Assert.Equal(11 + secondAmount, Increase(peers[0], 10).Document!.GetValue<int>());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Each_update_of_forty_offline_members_is_kept(bool exists)
    {
        SimulatedPeer[] peers = Members(40);
        if (exists)
            Store(peers[0], "total", 0);
        World.Advance(Minute);

        Apart(peers, () => Array.ForEach(peers, peer => Increase(peer, 1)));
        World.Advance(5 * Minute);

        Assert.All(peers, peer => Assert.Equal(39, Run(() => peer.Mesh.Storage.GetAsync("total"))!.Conflicts.Length));
    }

    [Fact]
    public void Concurrent_updates_of_one_peer_are_all_applied()
    {
        IMeshStorage storage = Add().Mesh.Storage;

        Run(() => Task.WhenAll(Enumerable.Range(0, 300).Select(_ => storage.UpdateAsync<int?>("total", total => (total ?? 0) + 1))));

        Assert.Equal(300, Run(() => storage.GetAsync<int>("total")));
    }

    [Fact]
    public void Update_honours_its_space_and_version_and_keeps_the_expiry()
    {
        IMeshStorage storage = Add().Mesh.Storage;
        Document shared = Run(() => storage.StoreAsync("total", 1, new() { Space = DocumentSpace.Shared, TimeToLive = Day }));

        DocumentUpdate updated = Run(() => storage.UpdateAsync<int>("total", total => total + 1));
        DocumentUpdate stale = Run(() => storage.UpdateAsync<int>("total", total => total + 1, new() { IfVersion = shared.Version }));
        DocumentUpdate own = Run(() => storage.UpdateAsync<int?>("total", total => total ?? 100, new() { Space = DocumentSpace.Private }));

        Assert.Equal(shared.Expires, updated.Document!.Expires);
        Assert.True(stale.IsConflict);
        Assert.Equal((DocumentSpace.Private, 100), (own.Document!.Space, own.Document.GetValue<int>()));
        Assert.Equal(2, Run(() => storage.GetAsync("total", new() { Space = DocumentSpace.Shared }))!.GetValue<int>());
    }

    [Fact]
    public void Typed_update_keeps_unknown_fields_at_every_depth()
    {
        SimulatedPeer peer = Add();
        Store(peer, "order", JObject.Parse(
            """
            {"vip":true,"NOTE":"old","lines":[{"sku":"a","count":1,"tax":7},{"sku":"b","count":1,"tax":19},{"sku":"c","count":5,"tax":0}],
             "extras":{"bag":{"sku":"x","count":1,"tax":1},"box":{"sku":"y","count":1,"tax":2}}}
            """));

        DocumentUpdate update = Run(() => peer.Mesh.Storage.UpdateAsync<Order>("order", order =>
        {
            order!.Extras.Remove("box");
            return order with { Note = null, Lines = [new("d", 9), order.Lines[2], order.Lines[1] with { Count = 2 }] };
        }));

        const string Expected = """{"vip":true,"note":null,"lines":[{"sku":"d","count":9},{"sku":"c","count":5,"tax":0},"""
            + """{"sku":"b","count":2,"tax":19}],"extras":{"bag":{"sku":"x","count":1,"tax":1}}}""";
        Assert.Equal(Expected, update.Document!.Value.ToString(Formatting.None), ignoreCase: true);
    }

    [Fact]
    public void Update_of_a_missing_document_as_a_non_nullable_type_fails()
    {
        SimulatedPeer peer = Add();

        Assert.Equal(MeshErrors.NotFound, Refused(() => Run(() => peer.Mesh.Storage.UpdateAsync<int>("total", total => total + 1))));
    }

    private DocumentUpdate Increase(SimulatedPeer peer, int amount) =>
        Run(() => peer.Mesh.Storage.UpdateAsync<int?>("total", total => (total ?? 0) + amount, new() { Space = DocumentSpace.Shared }));

    private sealed record Line(string Sku, int Count);

    private sealed record Order(string? Note, Line[] Lines, Dictionary<string, Line> Extras);
}
