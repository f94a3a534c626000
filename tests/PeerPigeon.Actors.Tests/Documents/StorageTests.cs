using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Documents as an application sees them: read and write permissions, and synchronization after a member was offline.</summary>
[Trait("Tier", "Commit")]
public sealed class StorageTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Week = TimeSpan.FromDays(7);
    private readonly TestWorld _world = new(Seeds.Of(28));

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_space_determines_who_reads_and_who_writes(bool isPrivate)
    {
        NetworkKey? key = isPrivate ? NetworkKey.Create(new Random(1)) : null;
        (TestPeer anna, TestPeer ben) = Pair(key);

        Document mine = Store(anna, "diary", "dear", DocumentSpace.Private);
        Document news = Store(anna, "news", "hello", DocumentSpace.Public);
        Document todo = Store(anna, "todo", "milk", DocumentSpace.Shared);
        Document born = Store(anna, "born", 1990, DocumentSpace.Frozen);
        _world.Advance(5 * Second);

        Assert.Equal(
            ($"@{anna.Id}/diary", $"@{anna.Id}/news", "todo", $"!{anna.Id}/born"), (mine.Name, news.Name, todo.Name, born.Name));
        Assert.Equal("dear", Read(anna, "diary"));
        Assert.Null(Read(ben, "diary"));
        Assert.Equal(MeshErrors.NotReadable, Refused(() => Read(ben, mine.Name)));
        Assert.Equal(("hello", "hello", "1990"), (Read(ben, news.Name), Read(ben, "news", anna), Read(ben, "born", anna)));
        Assert.Equal(MeshErrors.NotOwner, Refused(() => Store(ben, news.Name, "mine now", space: null)));
        Assert.Equal(MeshErrors.Frozen, Refused(() => Store(anna, "born", 1991, DocumentSpace.Frozen)));
        Store(ben, "todo", "bread", DocumentSpace.Shared);
        _world.Advance(5 * Second);
        Document changed = _world.Run(() => anna.Mesh.Storage.GetAsync("todo"))!;
        Assert.Equal(("bread", ben.Id, true, "family"), ((string?)changed.Value, changed.Writer, changed.Verified, changed.NetworkName.Value));
        Assert.Equal(
            ["born", "diary", "news", "todo"],
            _world.Run(() => ben.Mesh.Storage.ListAsync()).Documents.Select(document => document.Name.Split('/')[^1]));
        Assert.Equal((0, 0), (anna.Mesh.Storage.PendingCount, ben.Mesh.Storage.PendingCount));
    }

    [Fact]
    public void Member_offline_for_a_week_syncs_its_changes_and_resurrects_no_deleted_document()
    {
        (TestPeer anna, TestPeer ben) = Pair();
        Store(anna, "list/milk", "1 l", DocumentSpace.Shared);
        Store(anna, "list/bread", "one", DocumentSpace.Shared);
        _world.Advance(5 * Second);

        _world.Run(() => ben.Mesh.DisconnectAsync());
        Store(ben, "list/eggs", 6, DocumentSpace.Shared);
        Store(ben, "list/milk", "2 l", DocumentSpace.Shared);
        Store(anna, "list/jam", "red", DocumentSpace.Shared);
        Assert.Equal((2, 1), (ben.Mesh.Storage.PendingCount, anna.Mesh.Storage.PendingCount));
        _world.Advance(Week);
        Assert.True(_world.Run(() => anna.Mesh.Storage.DeleteAsync("list/bread")));
        Assert.True(_world.Run(() => anna.Mesh.Storage.DeleteAsync("list/milk")));
        _world.Run(() => ben.Mesh.ConnectAsync());
        _world.Advance(2 * TimeSpan.FromMinutes(1));

        Assert.Equal(["list/eggs", "list/jam"], Names(ben));
        Assert.Equal(["list/eggs", "list/jam"], Names(anna));
        Assert.Equal((0, 0), (anna.Mesh.Storage.PendingCount, ben.Mesh.Storage.PendingCount));
        Assert.Null(Read(ben, "list/milk"));
    }

    [Fact]
    public void Overtaken_update_runs_again_and_a_name_is_free_again_after_a_deletion()
    {
        (TestPeer anna, _) = Pair();
        IMeshStorage storage = anna.Mesh.Storage;
        Store(anna, "count", 1, DocumentSpace.Shared);

        DocumentUpdate slow = _world.Run(async () =>
        {
            Task<DocumentUpdate> update = storage.UpdateAsync("count", value => (int)value! + 1);
            await storage.StoreAsync("count", 10, new() { Space = DocumentSpace.Shared });
            return await update;
        });
        Assert.Equal((false, 11), (slow.IsConflict, (int)slow.Document!.Value));
        DocumentUpdate again = _world.Run(() => storage.UpdateAsync("count", value => (int)value! + 1));
        Assert.Equal((false, 12), (again.IsConflict, (int)again.Document!.Value));

        Assert.Equal(MeshErrors.Conflict, Refused(() => _world.Run(() => storage.DeleteAsync("count", new() { IfVersion = slow.Document.Version }))));
        Assert.True(_world.Run(() => storage.DeleteAsync("count")));
        Assert.False(_world.Run(() => storage.DeleteAsync("count")));
        Assert.Equal(5, (int)_world.Run(() => storage.StoreAsync("count", 5, new() { Space = DocumentSpace.Shared, IfVersion = "" })).Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Granted_reader_reads_a_private_document_until_the_grant_is_revoked(bool isPrivate)
    {
        (TestPeer anna, TestPeer ben) = Pair(isPrivate ? NetworkKey.Create(new Random(1)) : null);
        Document diary = Store(anna, "diary", "day 1", DocumentSpace.Private);

        Document granted = _world.Run(() => anna.Mesh.Storage.GrantAsync("diary", ben.Id));
        Store(anna, "diary", "day 2", space: null);
        _world.Advance(5 * Second);
        Assert.Equal(new[] { anna.Id, ben.Id }.Order(), granted.Readers.Order());
        Assert.Equal("day 2", Read(ben, diary.Name));
        Assert.Equal(MeshErrors.NotFound, Refused(() => _world.Run(() => ben.Mesh.Storage.GrantAsync("diary", ben.Id))));

        _world.Run(() => anna.Mesh.Storage.RevokeAsync("diary", ben.Id));
        _world.Advance(5 * Second);
        Assert.Equal(MeshErrors.NotReadable, Refused(() => Read(ben, diary.Name)));
        Assert.Equal("day 2", Read(anna, "diary"));
        Assert.Equal(
            MeshErrors.NotEncrypted, Refused(() => _world.Run(() => anna.Mesh.Storage.GrantAsync("diary", PeerId.Parse(new string('a', 40))))));
    }

    [Fact]
    public void A_newcomer_gets_all_documents_and_lists_them_in_pages()
    {
        (TestPeer anna, _) = Pair();
        foreach (int i in Enumerable.Range(0, 700))
            Store(anna, $"item/{i:000}", new string('x', 300), DocumentSpace.Shared);
        TestPeer carl = _world.AddPeer("family");
        _world.Advance(TimeSpan.FromMinutes(1));

        List<string> listed = [];
        DocumentPage page;
        string? after = null;
        do
        {
            page = _world.Run(() => carl.Mesh.Storage.ListAsync(new() { Prefix = "item/", After = after, Limit = 99 }));
            listed.AddRange(page.Documents.Select(document => document.Name));
            after = page.Next;
        }
        while (after is not null);

        Assert.Equal(Enumerable.Range(0, 700).Select(i => $"item/{i:000}"), listed);
    }

    [Theory]
    [InlineData(DocumentSpace.Shared, false)]
    [InlineData(DocumentSpace.Private, false)]
    [InlineData(DocumentSpace.Public, true)]
    public void Large_document_arrives_complete_and_its_parts_are_deleted_with_it(DocumentSpace space, bool isPrivate)
    {
        (TestPeer anna, TestPeer ben) = Pair(isPrivate ? NetworkKey.Create(new Random(1)) : null);
        string text = string.Concat(Enumerable.Range(0, 100_000).Select(i => $"{i} "));
        List<string> heard = [];
        IAsyncEnumerable<DocumentChange> changes = ben.Mesh.Storage.SubscribeAsync();
        _world.Begin(async () =>
        {
            await foreach (DocumentChange change in changes)
                heard.Add($"{change.Document?.Value.ToString().Length}");
        });

        Document written = Store(anna, "book", text, space);
        if (space == DocumentSpace.Private)
            _world.Run(() => anna.Mesh.Storage.GrantAsync("book", ben.Id));
        _world.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(text, Read(anna, "book"));
        Assert.Equal(text, Read(ben, written.Name));
        Assert.Equal($"{text.Length}", heard[^1]);
        Assert.Equal(0, anna.Mesh.Storage.PendingCount);
        Assert.InRange(Assert.Single(_world.Run(() => ben.Mesh.Storage.ListAsync()).Documents).Bytes, text.Length, text.Length * 2);
        Assert.Equal(MeshErrors.TooLarge, Refused(() => Store(anna, "too large", new string('x', 5 << 20), space)));

        Store(anna, "book", "short", space);
        _world.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(("short", 0), (Read(ben, written.Name), anna.Mesh.Storage.PendingCount));
    }

    [Fact]
    public void Member_that_missed_a_large_document_catches_up_completely()
    {
        (TestPeer anna, TestPeer ben) = Pair();
        _world.Run(() => ben.Mesh.DisconnectAsync());
        foreach (string name in (string[])["a", "b", "c", "d"])
            Store(anna, name, new string('.', 200_000), DocumentSpace.Shared);
        foreach (int i in Enumerable.Range(0, 20))
            Store(anna, $"small {i}", i, DocumentSpace.Shared);
        Store(anna, "a", "short", DocumentSpace.Shared);

        _world.Run(() => ben.Mesh.ConnectAsync());
        _world.Advance(2 * TimeSpan.FromMinutes(1));

        Assert.Equal(24, Names(ben).Length);
        Assert.Equal(("short", 200_000), (Read(ben, "a"), Read(ben, "d")!.Length));
        Document a = _world.Run(() => ben.Mesh.Storage.GetAsync("a"))!;
        Assert.Equal(anna.Id, Assert.Single(a.History).Writer);
        Assert.Equal("short", _world.Run(() => ben.Mesh.Storage.GetAsync<string>("a")));
    }

    [Fact]
    public void Subscriber_receives_the_last_change_of_each_document()
    {
        (TestPeer anna, TestPeer ben) = Pair();
        List<string> heard = [];
        IAsyncEnumerable<DocumentChange> changes = ben.Mesh.Storage.SubscribeAsync("a/");
        _world.Begin(async () =>
        {
            await foreach (DocumentChange change in changes)
                heard.Add($"{change.Name} {change.Document?.Value.ToString() ?? "gone"}");
        });
        Store(anna, "a/1", "x", DocumentSpace.Shared);
        Store(anna, "b/1", "x", DocumentSpace.Shared);
        _world.Advance(5 * Second);
        _world.Run(() => ben.Mesh.Storage.DeleteAsync("a/1"));
        _world.Advance(5 * Second);

        Assert.Equal(["a/1 x", "a/1 gone"], heard);
    }

    private static string Refused(Action call) => Assert.Throws<MeshException>(call).Code;

    private (TestPeer Anna, TestPeer Ben) Pair(NetworkKey? key = null)
    {
        TestPeer[] peers = [.. Enumerable.Range(0, 2).Select(_ => _world.AddPeer(mesh =>
        {
            mesh.NetworkName = "family";
            mesh.AllowGlobalFallback = false;
            mesh.StatePath = "disk";
            if (key is not null)
                mesh.NetworkKey = key.ToText();
        }))];
        _world.WaitUntil(() => peers.All(peer => peer.Mesh.GetMembers().Members.Length == 1));
        return (peers[0], peers[1]);
    }

    private Document Store(TestPeer peer, string name, JToken value, DocumentSpace? space) =>
        _world.Run(() => peer.Mesh.Storage.StoreAsync(name, value, new() { Space = space }));

    private string? Read(TestPeer peer, string name, TestPeer? owner = null) =>
        _world.Run(() => peer.Mesh.Storage.GetAsync(name, new() { Owner = owner?.Id }))?.Value.ToString();

    private string[] Names(TestPeer peer) =>
        [.. _world.Run(() => peer.Mesh.Storage.ListAsync(new() { Limit = 1000 })).Documents.Select(document => document.Name)];
}
