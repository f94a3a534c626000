using PeerPigeon.Protocol;
using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>How long members remember deletions: for a year, and then until their space is needed.</summary>
[Trait("Tier", "Commit")]
public sealed class DeletionTests : DocumentBench
{
    public DeletionTests() : base("peerpigeon.storage.bytes = 1 MiB")
    {
    }

    [Fact]
    public void Member_that_was_offline_for_years_resurrects_no_deleted_document()
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[0], "kept", new string('x', 600_000));
        Store(peers[1], "deleted", 1);
        World.Advance(Minute);

        peers[0].Crash();
        Assert.True(Delete(peers[1], "deleted"));
        foreach (SimulatedPeer peer in peers)
            peer.ClockSkew = 1000 * Day;
        Restart(peers);
        World.Advance(2 * Minute);

        Assert.All(peers, peer => Assert.Equal(["kept"], Names(peer)));
    }

    [Fact]
    public void Member_that_has_missed_a_purged_deletion_discards_its_copies_and_keeps_its_unsent_writes()
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[1], "kept", new string('x', 600_000));
        Store(peers[1], "deleted", 1);
        World.Advance(Minute);
        RestartOffline(peers[0]);
        World.Advance(Minute);
        Assert.True(Delete(peers[1], "deleted"));
        Store(peers[0], "unsent", 1);
        SimulatedPeer witness = Members(1)[0];

        peers[0].ClockSkew = peers[1].ClockSkew = witness.ClockSkew = 400 * Day;
        Store(peers[1], "later", 1);
        World.Advance(Minute);
        Restart(peers[1], witness);
        World.Advance(Minute);
        Assert.DoesNotContain(peers[1].Disk.Entries, row => row.Slot.Kind == DocumentKind.Removal);
        Visit(peers[0]);

        Assert.All(peers, peer => Assert.Equal(["kept", "later", "unsent"], Names(peer)));
    }

    [Fact]
    public void The_deletion_of_an_old_document_needs_copies_too()
    {
        SimulatedPeer peer = Members(1)[0];
        Store(peer, "old", 1);
        peer.ClockSkew = 400 * Day;

        Assert.True(Delete(peer, "old"));

        Assert.Equal(MeshErrors.NotAcknowledged, Refused(() => Do(() => peer.Mesh.Storage.WaitForCopiesAsync(1, Second))));
    }

    [Fact]
    public void One_start_with_a_clock_that_is_years_ahead_purges_no_deletion()
    {
        SimulatedPeer[] peers = Members(3);
        Store(peers[0], "kept", new string('x', 600_000));
        Store(peers[0], "deleted", 1);
        World.Advance(Minute);
        peers[2].Crash();
        Assert.True(Delete(peers[0], "deleted"));
        World.Advance(Minute);

        peers[0].ClockSkew = 800 * Day;
        Store(peers[0], "later", 1);
        World.Advance(Minute);
        Restart(peers[0]);
        World.Advance(Minute);
        peers[1].Crash();
        peers[0].ClockSkew = TimeSpan.Zero;
        Restart(peers[0], peers[2]);
        World.Advance(2 * Minute);

        Assert.Equal(["kept", "later"], Names(peers[2]));
    }

    [Theory]
    [InlineData(false, 400, true)]
    [InlineData(true, 300, true)]
    [InlineData(true, 400, false)]
    public void Old_tombstones_are_purged_when_documents_need_the_space(bool isHalfFull, int days, bool stays)
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[0], "kept", new string('x', isHalfFull ? 600_000 : 1));
        World.Advance(Minute);

        PlantTombstone(peers[0], DhtKey.Plain(peers[0].Home, "deleted"), days, life: 2);
        World.Advance(Minute);

        Assert.Equal(stays, peers[1].Disk.VersionsOf("family:deleted").Count == 1);
        Store(peers[1], "deleted", "new");
        World.Advance(2 * Minute);
        Assert.All(peers, peer => Assert.Equal("new", Read(peer, "deleted")));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    public void Write_of_a_newcomer_that_has_not_seen_a_deletion_survives(int writes)
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[0], "status", "old");
        Assert.True(Delete(peers[0], "status"));
        PlantTombstone(peers[0], DhtKey.Plain(peers[0].Home, "earlier"), days: 200, life: 3);

        RestartOffline(peers[1], peers[1].Disk.Clear);
        Apart([peers[1]], () =>
        {
            for (var i = 1; i <= writes; i++)
            {
                Store(peers[1], "status", $"open {i}");
                Store(peers[1], "earlier", $"open {i}");
            }
        });

        Assert.All(peers, peer => Assert.Equal(($"open {writes}", $"open {writes}"), (Read(peer, "status"), Read(peer, "earlier"))));
    }

    [Fact]
    public void A_frozen_name_that_was_deleted_stays_taken()
    {
        SimulatedPeer peer = Members(1)[0];
        Store(peer, "kept", new string('x', 600_000));

        PlantTombstone(peer, DhtKey.Owned(peer.Home, peer.Id, "born", frozen: true), days: 400, life: 1);

        Assert.Equal(MeshErrors.Frozen, Refused(() => Store(peer, "born", 1991, DocumentSpace.Frozen)));
    }

    [Fact]
    public void Deletion_that_arrives_after_later_ones_were_purged_still_applies()
    {
        SimulatedPeer[] peers = Members(3);
        Store(peers[1], "kept", new string('x', 600_000));
        Store(peers[1], "first", 1);
        Store(peers[1], "second", 1);
        World.Advance(Minute);
        RestartOffline(peers[0]);
        Assert.True(Delete(peers[0], "first"));
        World.Advance(Minute);
        Assert.True(Delete(peers[1], "second"));

        Array.ForEach(peers, peer => peer.ClockSkew = 400 * Day);
        Store(peers[1], "later", 1);
        World.Advance(Minute);
        Restart(peers[1..]);
        World.Advance(Minute);
        Visit(peers[0]);

        Assert.All(peers, peer => Assert.Equal(["kept", "later"], Names(peer)));
    }

    [Fact]
    public void Deletion_by_a_member_with_a_dead_clock_is_remembered_for_absent_members()
    {
        SimulatedPeer[] peers = Members(4);
        Store(peers[1], "kept", new string('x', 600_000));
        Store(peers[1], "deleted", 1);
        Array.ForEach(peers[1..], peer => peer.ClockSkew = 400 * Day);
        Restart(peers);
        Store(peers[1], "later", 1);
        World.Advance(2 * Minute);
        peers[3].Crash();

        Assert.True(Delete(peers[0], "deleted"));
        World.Advance(Minute);
        peers[0].Crash();
        Restart(peers[1..3]);
        World.Advance(Minute);
        Restart(peers[1..]);
        World.Advance(Minute);

        Assert.All(peers[1..], peer => Assert.Equal(["kept", "later"], Names(peer)));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Deletion_with_a_dead_clock_is_dated_by_the_first_member_that_gets_it(bool isOffline, bool isClockCorrected)
    {
        SimulatedPeer[] peers = Members(3);
        (SimulatedPeer till, SimulatedPeer office, SimulatedPeer absent) = (peers[0], peers[1], peers[2]);
        Store(office, "kept", new string('x', 600_000));
        Store(office, "deleted", 1);
        World.Advance(Minute);
        Array.ForEach(peers, peer => peer.ClockSkew = 400 * Day);
        Store(office, "later", 1);
        World.Advance(Minute);
        absent.Crash();

        RestartOffline(till, () => till.ClockSkew = -1000 * Day);
        if (!isOffline)
            Visit(till);
        Assert.True(Delete(till, "deleted"));
        World.Advance(Minute);
        if (isClockCorrected)
            till.ClockSkew = 400 * Day;
        Restart(till);
        World.Advance(Minute);
        Assert.Equal(["kept", "later"], Names(office));
        till.Crash();
        SimulatedPeer newcomer = Add();
        newcomer.ClockSkew = 400 * Day;
        Restart(office, newcomer);
        World.Advance(Minute);
        Restart(office, newcomer, absent);
        World.Advance(Minute);

        Assert.All([office, absent], peer => Assert.Equal(["kept", "later"], Names(peer)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Member_that_has_missed_only_the_first_write_after_an_idle_year_keeps_its_copies(bool keepsRunning)
    {
        SimulatedPeer[] peers = Members(3);
        Store(peers[1], "kept", new string('x', 600_000));
        Store(peers[1], "deleted", 1);
        Assert.True(Delete(peers[1], "deleted"));
        World.Advance(Minute);
        if (keepsRunning)
        {
            SkipAhead(40 * Day, peers);
        }
        else
        {
            Array.ForEach(peers, peer => peer.ClockSkew = 40 * Day);
            Restart(peers);
            World.Advance(Minute);
        }

        peers[0].Crash();
        Array.ForEach(peers, peer => peer.ClockSkew = 400 * Day);
        Store(peers[1], "later", 1);
        World.Advance(Minute);
        Restart(peers[1..]);
        World.Advance(Minute);
        Assert.DoesNotContain(peers[1].Disk.Entries, row => row.Slot.Kind == DocumentKind.Removal);

        Assert.InRange(Meter(() => Visit(peers[0])), 1, 100_000);
        Assert.Equal(["kept", "later"], Names(peers[0]));
    }

    [Fact]
    public void Member_that_has_the_last_purged_deletion_but_missed_an_earlier_one_discards_its_copies()
    {
        SimulatedPeer[] peers = Members(3);
        Store(peers[1], "kept", new string('x', 600_000));
        Store(peers[1], "first", 1);
        Store(peers[1], "second", 1);
        World.Advance(Minute);
        RestartOffline(peers[2]);
        Assert.True(Delete(peers[2], "first"));
        World.Advance(Minute);
        Assert.True(Delete(peers[1], "second"));
        World.Advance(Minute);
        Restart(peers[0]);
        World.Advance(Minute);
        RestartOffline(peers[0]);
        Visit(peers[2]);

        Array.ForEach(peers, peer => peer.ClockSkew = 400 * Day);
        Store(peers[1], "later", 1);
        World.Advance(Minute);
        Restart(peers[1..]);
        World.Advance(Minute);
        Visit(peers[0]);

        Assert.All(peers, peer => Assert.Equal(["kept", "later"], Names(peer)));
    }

    private void PlantTombstone(SimulatedPeer peer, DhtKey key, int days, long life)
    {
        peer.Crash();
        DocumentEntry tombstone = DocumentEntry.Create(key, default, peer.Id, (World.Now - (days * Day)).ToUnixTimeMilliseconds(), life);
        peer.Disk.Plant(key.Stored, new(tombstone, RecordProof.Unsigned), isPending: false);
        peer.Join();
    }
}
