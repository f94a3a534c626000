using PeerPigeon.Protocol;
using PeerPigeon.Simulation;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Entries that arrive late: under a dropped key, as a copy for version 0.2.0, or from a machine that was reverted.</summary>
[Trait("Tier", "Commit")]
public sealed class LateEntryTests : DocumentBench
{
    [Fact]
    public void Entries_under_a_dropped_key_leave_the_others_readable()
    {
        NetworkKey key = NetworkKey.Create(new Random(1)), rotated = key.Rotate(World.Now, new Random(2));
        SimulatedPeer[] peers = Members(2, key);
        Write(peers[0], "apple");
        World.Advance(Minute);
        RestartOffline(peers[1]);
        Write(peers[1], "plum");
        peers[0].SetNetworkKey(rotated);
        Restart(peers[0]);
        Assert.Empty(Run(() => peers[0].Mesh.Storage.ReencryptAsync()).Left);

        foreach (SimulatedPeer peer in peers)
            peer.SetNetworkKey(rotated.WithoutOld(World.Now));
        Restart(peers);
        World.Advance(Minute);

        Assert.All(peers, peer => Assert.Equal(
            ("apple", "apple", 1L),
            (Read(peer, "last"), Assert.Single(Run(() => peer.Mesh.Storage.Map("stock").GetAsync())).Key, Run(() => Writes(peer).GetAsync()))));

        void Write(SimulatedPeer peer, string fruit)
        {
            Store(peer, "last", fruit);
            Do(() => peer.Mesh.Storage.Map("stock").SetAsync(fruit, 1));
            Run(() => Writes(peer).AddAsync());
        }

        static ISharedCounter Writes(SimulatedPeer peer) => peer.Mesh.Storage.Counter("writes");
    }

    [Fact]
    public void Members_that_reencrypt_at_the_same_time_change_no_value_and_add_no_version()
    {
        NetworkKey key = NetworkKey.Create(new Random(1));
        SimulatedPeer[] peers = Members(3, key);
        Apart(peers, () => Array.ForEach(peers[..2], peer => Store(peer, "tied", $"{peer.Index}")));
        string[] before = Values(peers[0], "tied");
        Assert.Single(peers[0].Disk.Entries.Select(row => row.Entry!.Entry.Causality!.Clock).Distinct());
        foreach (SimulatedPeer peer in peers)
            peer.SetNetworkKey(key.Rotate(World.Now, new Random(2)));
        Restart(peers);
        World.Advance(Minute);

        Apart(peers, () => Assert.All(peers, peer => Assert.Equal(2, Run(() => peer.Mesh.Storage.ReencryptAsync()).Rewritten)));

        Assert.All(peers, peer => Assert.Equal(before, Values(peer, "tied")));
        Assert.All(peers, peer => Assert.Equal(2, peer.Disk.Entries.Count));
    }

    [Fact]
    public void Copy_with_a_higher_generation_does_not_hide_the_descendants_of_its_original()
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[0], "plan", "first");
        DocumentEntry first = peers[0].Disk.VersionsOf("family:plan")[0];
        DocumentEntry copy = DocumentEntry.Create(first.Key, first.Value, first.Writer, first.Time, first.Life + 1);

        Apart(peers, () =>
        {
            Store(peers[0], "plan", "second");
            Store(peers[0], "plan", "final");
            RestartOffline(peers[1], () => peers[1].Disk.Plant("family:plan", new(copy, RecordProof.Unsigned)));
        });

        Assert.All(peers, peer => Assert.Equal(["final"], Values(peer, "plan")));
    }

    [Fact]
    public void Deleting_a_document_spares_another_with_the_same_origin()
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[0], "invoice", "paid");
        DocumentEntry invoice = peers[0].Disk.VersionsOf("family:invoice")[0];
        DocumentEntry scratch = DocumentEntry.Create(DhtKey.Plain(peers[0].Home, "scratch"), invoice.Value, invoice.Writer, invoice.Time)
            .With(signature: null, invoice.Causality! with { Signature = null });
        RestartOffline(peers[1], () => peers[1].Disk.Plant("family:scratch", new(scratch, RecordProof.Unsigned)));
        Visit(peers[1]);

        Assert.True(Delete(peers[1], "scratch"));
        World.Advance(Minute);

        Assert.All(peers, peer => Assert.Equal(["invoice"], Names(peer)));
    }

    [Fact]
    public void Compatibility_mode_that_an_earlier_version_recorded_ends_at_the_start()
    {
        SimulatedPeer[] peers = Members(2);
        DocumentEntry note = DocumentEntry.Create(
            DhtKey.Plain(peers[0].Home, "legacy-members"), RawJson.From(1), peers[0].Id, World.Now.ToUnixTimeMilliseconds(), kind: DocumentKind.Note)
            .With(signature: null, new(new(7, 1), Clock: 0));
        RestartOffline(peers[0], () => peers[0].Disk.Plant("family:legacy-members", new(note, RecordProof.Unsigned)));
        Visit(peers[0]);

        Assert.All(peers, peer => Assert.Equal("0", $"{peer.Disk.Entries.Single(row => row.Entry!.Entry.Key.Equals(note.Key)).Entry!.Entry.Value}"));
        Store(peers[1], "deleted", 1);
        Delete(peers[1], "deleted");
        World.Advance(Second);
        Assert.Empty(peers[1].Disk.VersionsOf("family:deleted"));
    }
}
