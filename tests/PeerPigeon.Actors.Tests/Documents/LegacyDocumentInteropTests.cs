using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>Documents interoperate in both directions with <c>mesh.distributedStorage</c> of legacy peers.</summary>
public sealed class LegacyDocumentInteropTests : IDisposable
{
    private static readonly StoreOptions ForADay = new() { TimeToLive = TimeSpan.FromDays(1) };

    private readonly MeshBench _bench = new();
    private readonly PeerId _legacyPeer = Peer(1);
    private readonly FakeLink _link;
    private int _queries;

    public LegacyDocumentInteropTests()
    {
        _bench.Connect();
        _link = _bench.LinkWithUnidentified(_legacyPeer);
    }

    private IMeshStorage Storage => _bench.Mesh.Storage;

    private long Now => _bench.Actors.Time.Now.ToUnixTimeMilliseconds();

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Legacy_document_is_read_with_its_metadata_and_updated_and_read_back_by_the_legacy_peer()
    {
        Store("list:milk", Stored("list:milk", "1 l", isPublic: true));

        Document read = _bench.Run(() => Storage.GetAsync("list:milk"))!;
        Assert.Equal(("1 l", DocumentSpace.Shared, _legacyPeer, false), ((string?)read.Value, read.Space, read.Writer, read.Verified));
        Assert.Equal(1, (int?)read.Metadata?["version"]);

        _bench.Run(() => Storage.StoreAsync("list:milk", "2 l", new() { Space = DocumentSpace.Shared }));
        JToken? found = Query("list:milk");
        Assert.Equal(("2 l", 2, _legacyPeer.ToString()), ((string?)found?["value"], (int?)found?["metadata"]?["version"], (string?)found?["metadata"]?["owner"]));

        _bench.Run(() => Storage.DeleteAsync("list:milk"));
        Assert.Null(Query("list:milk"));
    }

    [Fact]
    public void Legacy_peer_reads_public_documents_but_not_private_ones()
    {
        _bench.Run(() => Storage.StoreAsync("news", new JObject { ["t"] = 1 }, ForADay with { Space = DocumentSpace.Public }));
        _bench.Run(() => Storage.StoreAsync("diary", "dear", ForADay with { Space = DocumentSpace.Private }));

        JToken? news = Query("news");
        Assert.Equal(
            ("{\"t\":1}", "storage", "public", _bench.Mesh.PeerId.ToString()),
            (news?["value"]?.ToString(Newtonsoft.Json.Formatting.None), (string?)news?["metadata"]?["type"], (string?)news?["metadata"]?["space"],
                (string?)news?["metadata"]?["owner"]));
        Assert.Null(Query("diary"));
        Assert.Null(Query($"@{_bench.Mesh.PeerId}/diary"));
    }

    [Fact]
    public void Private_legacy_document_is_unreadable_and_passed_on_unchanged()
    {
        JObject stored = Stored("priv", new JObject { ["ciphertext"] = "x", ["iv"] = "y" }, isPublic: false);
        stored["encrypted"] = true;
        stored["encryptedBy"] = _legacyPeer.ToString();
        Store("priv", stored);

        Assert.Equal(MeshErrors.NotReadable, Assert.Throws<MeshException>(() => _bench.Run(() => Storage.GetAsync("priv"))).Code);
        Assert.False(Assert.Single(_bench.Run(() => Storage.ListAsync()).Documents).IsReadable);
        Assert.True(JToken.DeepEquals(stored, Query("priv")));
    }

    [Fact]
    public void Legacy_document_above_one_entry_is_stored_and_keeps_its_metadata()
    {
        string text = new('x', 200_000);
        JObject stored = Stored("book", text, isPublic: true);
        Store("book", stored);

        Assert.Equal(text, _bench.Run(() => Storage.GetAsync<string>("book")));
        Assert.True(JToken.DeepEquals(stored, Query("book")));

        _bench.Run(() => Storage.UpdateAsync<string>("book", before => before + "!"));
        JToken? edited = Query("book");
        Assert.Equal((text + "!", 2), ((string?)edited?["value"], (int?)edited?["metadata"]?["version"]));
    }

    [Fact]
    public void Document_above_one_frame_is_reported_when_a_legacy_peer_asks_for_it()
    {
        _bench.Run(() => Storage.StoreAsync("book", new string('x', 300_000), new() { Space = DocumentSpace.Shared }));
        List<string> warnings = _bench.Actors.Warnings();

        Assert.Null(Query("book"));
        Assert.Contains(warnings, line => line.Contains("'book' cannot be exchanged", StringComparison.Ordinal));
    }

    private JObject Stored(string key, JToken value, bool isPublic) => new()
    {
        ["value"] = value,
        ["metadata"] = new JObject
        {
            ["key"] = key, ["space"] = isPublic ? "public" : "private", ["owner"] = _legacyPeer.ToString(), ["isPublic"] = isPublic, ["createdAt"] = Now,
            ["updatedAt"] = Now, ["version"] = 1, ["type"] = "storage", ["dataType"] = "distributed-storage",
        },
        ["encrypted"] = false,
    };

    private void Store(string key, JObject value)
    {
        DhtRecord record = DhtRecord.Create(DhtKey.Plain(Team, key), RawJson.From(value), _legacyPeer, Now);
        _bench.Deliver(_link, Encoding.UTF8.GetString(new DhtMessage.Store(record).Encode(_legacyPeer, 0)));
        _bench.Actors.Time.RunUntilIdle();
    }

    private JToken? Query(string key)
    {
        var request = $"q{++_queries}";
        Assert.True(DhtKey.TryName(Team, key, out DhtKey? read, out _));
        var query = new DhtMessage.Query(read, request);
        _bench.Deliver(_link, Encoding.UTF8.GetString(query.Encode(_legacyPeer, 0)));
        _bench.Actors.Time.Advance(TimeSpan.FromSeconds(5));
        JToken answer = JObject.Parse(Assert.Single(_link.Texts, text => text.Contains($"\"{request}\"", StringComparison.Ordinal)))["data"]!;
        return answer["found"]!.Value<bool>() ? answer["data"]!["value"] : null;
    }
}
