using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Simulation;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Old backups, entries that version 0.2.0 wrote, and key rotations.</summary>
public sealed class RestoreTests : DocumentBench
{
    private long? _earlier;

    [Theory]
    [InlineData(10)]
    [InlineData(100_000)]
    public void Restored_owner_keeps_earlier_revocations_and_grants_in_force(int length)
    {
        SimulatedPeer[] peers = Members(3);
        (SimulatedPeer owner, SimulatedPeer revoked, SimulatedPeer granted) = (peers[0], peers[1], peers[2]);
        string name = Store(owner, "diary", "first", DocumentSpace.Private).Name, secret = new('s', length);
        Run(() => owner.Mesh.Storage.GrantAsync(name, revoked.Id));
        Action restore = owner.Disk.BackUp();
        Run(() => owner.Mesh.Storage.RevokeAsync(name, revoked.Id));
        Run(() => owner.Mesh.Storage.GrantAsync(name, granted.Id));
        World.Advance(Minute);
        List<string?> leaked = [];
        IAsyncEnumerable<DocumentChange> changes = revoked.Mesh.Storage.SubscribeAsync();
        World.Runtime.Begin(async () =>
        {
            await foreach (DocumentChange change in changes)
                leaked.Add((string?)change.Document?.Value);
        });

        RestartOffline(owner, restore);
        Apart([owner], () => Store(owner, name, secret, space: null));

        Assert.Equal(secret, Read(granted, name));
        Assert.Equal(MeshErrors.NotReadable, Refused(() => Read(revoked, name)));
        Assert.NotEmpty(leaked);
        Assert.DoesNotContain(secret, leaked);
    }

    [Fact]
    public void Additions_to_a_restored_sum_that_was_cleared_survive_a_full_disk_and_count_once()
    {
        SimulatedPeer[] peers = Members(2);
        SimulatedPeer till = peers[0];
        Do(() => till.Mesh.Storage.Counter("sales").AddAsync(5));
        Action restore = till.Disk.BackUp();
        Do(() => till.Mesh.Storage.Counter("sales").ClearAsync());
        World.Advance(Minute);
        RestartOffline(till, restore);
        Do(() => till.Mesh.Storage.Counter("sales").AddAsync(3));

        foreach (bool isFull in (bool[])[true, true, false, false])
        {
            till.Disk.IsFull = isFull;
            Restart(till);
            World.Advance(Minute);
        }

        Assert.All(peers, peer => Assert.Equal(3, Run(() => peer.Mesh.Storage.Counter("sales").GetAsync())));
        Assert.Single(till.Disk.Entries, row => row.Slot.Kind == DocumentKind.Counter);
    }

    [Fact]
    public void A_revocation_holds_although_the_backup_lacks_the_grant()
    {
        SimulatedPeer[] peers = Members(2);
        string name = Store(peers[0], "diary", "first", DocumentSpace.Private).Name;
        Action restore = peers[0].Disk.BackUp();
        Run(() => peers[0].Mesh.Storage.GrantAsync(name, peers[1].Id));
        Store(peers[0], name, "second", space: null);
        World.Advance(Minute);

        RestartOffline(peers[0], restore);
        Apart([peers[0]], () => Run(() => peers[0].Mesh.Storage.RevokeAsync(name, peers[1].Id)));

        Assert.Equal("second", Read(peers[0], name));
        Assert.Equal(MeshErrors.NotReadable, Refused(() => Read(peers[1], name)));
    }

    [Fact]
    public void A_deleted_document_of_an_owner_is_not_brought_back_by_a_copy_without_causality()
    {
        SimulatedPeer[] peers = Members(2);
        string name = Store(peers[0], "notice", "old", DocumentSpace.Public).Name;
        DocumentEntry entry = peers[0].Disk.VersionsOf($"family:{name}")[0];
        Delete(peers[0], name);
        World.Advance(Minute);

        SimulatedPeer returning = World.AddStopped(new() { NetworkName = "family", AllowGlobalFallback = false });
        returning.Disk.Plant($"family:{name}", new(entry.With(entry.Signature, causality: null), RecordProof.Unsigned));
        returning.Join();
        World.Advance(Minute);

        Assert.All(peers, peer => Assert.Empty(Names(peer)));
    }

    [Fact]
    public void Documents_of_the_earlier_format_follow_the_new_rules()
    {
        SimulatedPeer[] peers = Members(3);
        foreach (SimulatedPeer peer in peers[..2])
        {
            RestartOffline(peer, () =>
            {
                foreach (string name in (string[])["edited", "deleted", "overwritten", "config"])
                    peer.Disk.Plant($"family:{name}", Earlier(peers[0], name));
            });
        }

        Apart(peers, () =>
        {
            Delete(peers[0], "deleted");
            Store(peers[0], "edited", "by a");
            World.Advance(Second);
            peers[1].ClockSkew = TimeSpan.FromHours(-1);
            Store(peers[1], "deleted", "by b");
            Store(peers[1], "edited", "by b");
            RestartOffline(peers[2]);
            Store(peers[2], "overwritten", "by a newcomer");
            Run(() => peers[2].Mesh.Storage.StoreAsync("config", "defaults", new() { Space = DocumentSpace.Shared, IfVersion = "" }));
        });

        Assert.All(peers, peer => Assert.Equal(
            ["config: earlier, defaults", "edited: by a, by b", "overwritten: by a newcomer, earlier"],
            Names(peer).Select(name => Run(() => peer.Mesh.Storage.GetAsync(name))!)
                .Select(document => $"{document.Name}: {string.Join(", ", document.Conflicts.Prepend(document).Select(version => version.Value))}")));
    }

    [Fact]
    public void Reencryption_rewrites_the_writable_documents_and_lists_all_others()
    {
        NetworkKey key = NetworkKey.Create(new Random(1)), rotated = key.Rotate(World.Now, new Random(2));
        SimulatedPeer[] peers = Members(2, key);
        Store(peers[0], "deed", new string('x', 100_000), DocumentSpace.Frozen);
        Store(peers[1], "common", "v");
        string theirs = Store(peers[1], "notice", "v", DocumentSpace.Public).Name;
        Do(() => peers[1].Mesh.Storage.Set("fruit").AddAsync("pear"));
        Do(() => peers[1].Mesh.Storage.Counter("visits").AddAsync(41));
        World.Advance(Minute);
        Give(peers, key.Rotate(World.Now + Day, new Random(2)));
        Assert.Equal(MeshErrors.Conflict, Refused(() => Run(() => peers[0].Mesh.Storage.ReencryptAsync())));
        Give(peers, rotated);

        ReencryptionResult result = Run(() => peers[0].Mesh.Storage.ReencryptAsync());
        World.Advance(3 * Minute);
        Give(peers, rotated.WithoutOld(World.Now));

        Assert.Equal(3, result.Rewritten);
        Assert.Equal([new(DocumentKind.Document, theirs, peers[1].Id), new(DocumentKind.Counter, "visits", peers[1].Id)], result.Left.ToArray());
        IMeshStorage storage = peers[1].Mesh.Storage;
        Assert.Equal(100_000, Read(peers[1], $"!{peers[0].Id}/deed")!.Length);
        Assert.Equal(("v", "pear"), (Read(peers[1], "common"), (string?)Assert.Single(Run(() => storage.Set("fruit").GetAsync()))));
        Assert.Equal(1, Run(() => storage.ListAsync()).Unreadable);
        Assert.Equal(MeshErrors.NotReadable, Refused(() => Run(() => storage.Counter("visits").GetAsync())));
        Do(() => storage.Counter("visits").ClearAsync());
        Assert.Equal(1, Run(() => storage.Counter("visits").AddAsync()));
    }

    [Fact]
    public void Watch_starts_with_the_current_state_and_follows_each_field()
    {
        SimulatedPeer peer = Members(1)[0];
        ISharedMap map = peer.Mesh.Storage.Map("stock");
        Store(peer, "a", 1);
        Do(() => map.SetAsync("apple", 1));
        List<string> documents = [], maps = [];
        World.Runtime.Begin(() => CollectAsync(peer.Mesh.Storage.WatchAsync(), change => documents.Add($"{change.Name} {change.IsDeleted}")));
        World.Runtime.Begin(() => CollectAsync(map.WatchAsync(), fields => maps.Add(string.Concat(fields))));

        foreach (Func<Task> change in (Func<Task>[])
            [() => peer.Mesh.Storage.DeleteAsync("a"), () => map.SetAsync("plum", 2), () => map.SetAsync("plum", 3), () => map.RemoveAsync("apple")])
        {
            World.Advance(Second);
            Do(change);
        }

        World.Advance(Second);
        Assert.Equal(["a False", "a True"], documents);
        Assert.Equal(["[apple, 1]", "[apple, 1][plum, 2]", "[apple, 1][plum, 3]", "[plum, 3]"], maps);
    }

    private static async Task CollectAsync<T>(IAsyncEnumerable<T> changes, Action<T> collect)
    {
        await foreach (T change in changes)
            collect(change);
    }

    // In its second generation, as version 0.2.0 wrote it.
    private ProvenEntry Earlier(SimulatedPeer writer, string name) => new(
        DocumentEntry.Create(
            DhtKey.Plain(writer.Home, name), RawJson.FromString("earlier"), writer.Id, _earlier ??= World.Now.ToUnixTimeMilliseconds(), life: 2),
        RecordProof.Unsigned);

    private void Give(SimulatedPeer[] peers, NetworkKey key)
    {
        foreach (SimulatedPeer peer in peers)
            peer.SetNetworkKey(key);
        Restart(peers);
        World.Advance(Minute);
    }
}
