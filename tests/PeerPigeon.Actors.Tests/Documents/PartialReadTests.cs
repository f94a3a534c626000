using Newtonsoft.Json.Linq;
using PeerPigeon.Simulation;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Reads of one item, and of pages of documents, with a cache that holds only a few entries.</summary>
public sealed class PartialReadTests() : DocumentBench("peerpigeon.storage.cache-bytes = 64 KiB")
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void New_member_reads_one_field_and_tests_one_element(bool isPrivate)
    {
        NetworkKey? key = isPrivate ? NetworkKey.Create(new Random(1)) : null;
        SimulatedPeer[] peers = Members(2, key);
        IMeshStorage writer = peers[0].Mesh.Storage;
        JToken exact = JToken.Parse("9007199254740993");
        Apart(peers, () =>
        {
            for (var i = 0; i < 300; i++)
                Do(() => writer.Map("stock").SetAsync($"item {i}", i));
            Do(() => writer.Map("stock").SetAsync("unknown", JValue.CreateNull()));
            Do(() => writer.Map("stock").RemoveAsync("item 7"));
            Do(() => writer.Set("ids").AddAsync(exact));
            Do(() => writer.Set("ids").AddAsync(JObject.Parse("""{"a":1,"b":2}""")));
        });
        ISharedMap map = peers[1].Mesh.Storage.Map("stock");
        ISharedSet set = peers[1].Mesh.Storage.Set("ids");

        Assert.All(Enumerable.Range(0, 300), i => Assert.Equal(i == 7 ? null : i, (int?)Run(() => map.GetFieldAsync($"item {i}"))));
        Assert.Equal(JTokenType.Null, Run(() => map.GetFieldAsync("unknown"))?.Type);
        Assert.True(Run(() => set.ContainsAsync(exact)));
        Assert.False(Run(() => set.ContainsAsync(9007199254740992)));
        Assert.True(Run(() => set.ContainsAsync(JObject.Parse("""{"b":2,"a":1}"""))));
    }

    [Fact]
    public void Watch_yields_every_existing_document_in_order_whatever_its_size_and_space()
    {
        SimulatedPeer peer = Members(1)[0];
        Document[] stored =
        [
            .. Enumerable.Range(0, 700).Select(i => Store(
                peer, $"{i:D3}", new string('x', i % 100 == 0 ? 300_000 : i), i % 7 == 0 ? DocumentSpace.Private : DocumentSpace.Shared)),
        ];

        Document?[] watched = Run(() => peer.Mesh.Storage.WatchAsync().Take(stored.Length).Select(change => change.Document).ToArrayAsync().AsTask());

        Assert.Equal(stored.Select(Describe), watched.Select(Describe));

        static (string?, string?, string?) Describe(Document? document) => (document?.Name, document?.Version, (string?)document?.Value);
    }
}
