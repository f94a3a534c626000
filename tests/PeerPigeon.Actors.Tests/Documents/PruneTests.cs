using PeerPigeon.Protocol;
using PeerPigeon.Simulation;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Removing what departed members left behind. The first member of each world is the operator.</summary>
[Trait("Tier", "Commit")]
public sealed class PruneTests() : BucketBench($"peerpigeon.storage.operators = [\"{FirstId}\"]\npeerpigeon.storage.documents = 16")
{
    private static readonly PeerId FirstId = Probe.FirstId();

    private static readonly PruneOptions Recent = new() { OlderThan = TimeSpan.FromMinutes(5) };

    [Fact]
    public void Operator_removes_the_documents_of_departed_members_everywhere_and_counters_keep_their_values()
    {
        SimulatedPeer[] peers = Members(4);
        (SimulatedPeer office, SimulatedPeer shop, SimulatedPeer away, SimulatedPeer gone) = (peers[0], peers[1], peers[2], peers[3]);
        foreach (SimulatedPeer peer in (SimulatedPeer[])[shop, gone])
        {
            Store(peer, "status", "open", DocumentSpace.Public);
            Store(peer, $"by-{peer.Id}", "stays");
            Do(() => peer.Mesh.Storage.Counter("visits").AddAsync(3));
        }

        Depart(away, gone);

        PruneResult plan = Run(() => office.Mesh.Storage.PruneAsync(Recent with { DryRun = true }));
        Assert.Equal([(DocumentKind.Document, gone.Id)], plan.Removed.Select(share => (share.Kind, share.Owner)));      // it may be counting offline
        Assert.Equal(4, Names(office).Length);
        Assert.Empty(Run(() => office.Mesh.Storage.PruneAsync(new() { DryRun = true })).Removed);

        Assert.True(Run(() => office.Mesh.Storage.PruneAsync(Recent)).IsOperator);
        Assert.Equal(DocumentKind.Counter, Assert.Single(Run(() => office.Mesh.Storage.PruneAsync(new() { Owners = [gone.Id] })).Removed).Kind);
        away.Join();
        World.Advance(Minute);
        Assert.All([office, shop, away], peer => Assert.Equal(
            (3, 6L), (Names(peer).Length, Run(() => peer.Mesh.Storage.Counter("visits").GetAsync()))));
        SkipAhead(366 * Day, office, shop, away);

        Assert.All([office, shop, away], peer => Assert.Equal(
            (3, 6L, 2),
            (Names(peer).Length, Run(() => peer.Mesh.Storage.Counter("visits").GetAsync()),
                Usage(peer).Shares.Single(share => share.Name == "visits").Entries)));
    }

    [Fact]
    public void Full_store_accepts_the_retirement_that_frees_it()
    {
        SimulatedPeer[] peers = Members(3);
        for (var i = 0; i < 16; i++)
            Store(peers[2], $"junk-{i}", i, DocumentSpace.Public);
        Depart(peers[2]);
        Store(peers[1], "own", 1, DocumentSpace.Public);
        World.Advance(Minute);

        Do(() => peers[0].Mesh.Storage.PruneAsync(new() { Owners = [peers[2].Id] }));
        World.Advance(Minute);

        Assert.All(peers[..2], peer => Assert.Equal([$"@{peers[1].Id}/own"], Names(peer)));
    }

    [Fact]
    public void Member_that_is_no_operator_removes_only_its_own_copies()
    {
        SimulatedPeer[] peers = Members(3);
        Store(peers[2], "status", "open", DocumentSpace.Public);
        Depart(peers[2]);

        Assert.False(Run(() => peers[1].Mesh.Storage.PruneAsync(Recent)).IsOperator);
        World.Advance(5 * Minute);

        Assert.Equal((1, 0), (Names(peers[0]).Length, Names(peers[1]).Length));
    }

    [Theory]
    [InlineData(DocumentSpace.Public)]
    [InlineData(DocumentSpace.Private)]
    public void Owner_that_returns_keeps_and_restores_its_documents(DocumentSpace space)
    {
        SimulatedPeer[] peers = Members(3);
        Store(peers[2], "status", "open", space);
        Depart(peers[2]);
        Do(() => peers[0].Mesh.Storage.PruneAsync(Recent));
        World.Advance(Minute);
        Restart(peers[1]);
        World.Advance(Minute);
        Assert.Empty(Names(peers[1]));

        peers[2].Join();
        World.Advance(2 * Minute);

        Assert.All(peers, peer => Assert.Single(Names(peer)));
    }

    [Fact]
    public void One_call_removes_private_documents_that_the_operator_does_not_hold_unless_their_owner_is_active()
    {
        SimulatedPeer office = Add("jobs"), keeper = Add("jobs"), job = Add("jobs"), owner = Add("jobs");
        World.Advance(Minute);
        Do(() => office.Mesh.Storage.BlockOwnerAsync(job.Id));
        Do(() => In(job, "jobs").StoreAsync("report", 1));
        Do(() => In(owner, "jobs").StoreAsync("diary", 1));
        Depart(job);
        Do(() => office.Mesh.Storage.BlockOwnerAsync(owner.Id));
        Do(() => In(owner, "jobs").StoreAsync("today", 1));
        World.Advance(Minute);
        owner.Leave();
        World.Advance(Minute);
        Assert.Equal(3, Run(() => In(keeper, "jobs").ListAsync()).Documents.Length);

        Assert.Empty(Run(() => office.Mesh.Storage.PruneAsync(Recent with { AllBuckets = true })).Removed);
        World.Advance(Minute);

        Assert.Equal([$"@{owner.Id}/diary", $"@{owner.Id}/today"], Run(() => In(keeper, "jobs").ListAsync()).Documents.Select(one => one.Name));
    }

    [Fact]
    public void Prune_is_refused_for_a_present_owner_and_while_the_members_are_unknown()
    {
        SimulatedPeer[] peers = Members(2);
        Assert.Equal(MeshErrors.Conflict, Refused(() => Do(() => peers[0].Mesh.Storage.PruneAsync(new() { Owners = [peers[1].Id] }))));

        RestartOffline(peers[0]);
        World.Advance(Minute);

        Assert.Equal(MeshErrors.NotConnected, Refused(() => Do(() => peers[0].Mesh.Storage.PruneAsync())));
    }

    [Fact]
    public void Unreadable_entries_are_counted_and_removed_only_on_request()
    {
        NetworkKey key = NetworkKey.Create(new Random(1)), rotated = key.Rotate(World.Now, new Random(2));
        SimulatedPeer peer = Members(1, key)[0];
        Store(peer, "old", "1");
        Do(() => peer.Mesh.Storage.Map("stock").SetAsync("apple", 1));
        peer.SetNetworkKey(rotated.WithoutOld(World.Now));
        Restart(peer);
        World.Advance(Minute);
        Store(peer, "new", "2");

        Do(() => peer.Mesh.Storage.PruneAsync(Recent));
        Assert.Equal(2, UsageOf(peer, "default").Unreadable);
        Assert.Equal(2, Run(() => peer.Mesh.Storage.PruneAsync(new() { Unreadable = true })).Removed.Sum(share => share.Entries));

        Assert.Equal((0, "2"), (UsageOf(peer, "default").Unreadable, Read(peer, "new")));
    }

    [Fact]
    public void Operator_that_has_compared_with_nobody_does_not_take_the_others_for_departed()
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[1], "status", "open", DocumentSpace.Public);
        Depart(peers);
        Restart(peers[0]);
        World.Advance(Minute);

        Assert.Equal(CatchUpState.Alone, peers[0].Mesh.Storage.CatchUp);
        Assert.Equal(MeshErrors.NotConnected, Refused(() => Do(() => peers[0].Mesh.Storage.PruneAsync(Recent))));
        Assert.Single(Names(peers[0]));
    }

    [Fact]
    public void Operator_with_a_fast_clock_does_not_take_the_others_for_departed()
    {
        SimulatedPeer[] peers = Members(3);
        Store(peers[2], "status", "open", DocumentSpace.Public);
        Depart(peers[2]);
        peers[0].ClockSkew = 40 * Day;

        Assert.Empty(Run(() => peers[0].Mesh.Storage.PruneAsync()).Removed);
    }

    [Fact]
    public void Lone_peer_does_not_delete_unreadable_entries_that_others_have_reencrypted()
    {
        NetworkKey key = NetworkKey.Create(new Random(1)), rotated = key.Rotate(World.Now, new Random(2));
        SimulatedPeer[] peers = Members(2, key);
        Store(peers[1], "price", "1");
        Depart(peers);
        peers[1].SetNetworkKey(rotated);
        peers[0].SetNetworkKey(rotated.WithoutOld(World.Now));

        Apart(peers, () =>
        {
            Array.ForEach(peers, peer => RestartOffline(peer));
            Do(() => peers[1].Mesh.Storage.ReencryptAsync());
            Assert.Single(Run(() => peers[0].Mesh.Storage.PruneAsync(new() { Unreadable = true })).Removed);
        });

        Assert.All(peers, peer => Assert.Equal("1", Read(peer, "price")));
    }

    [Fact]
    public void Peer_with_an_outdated_key_file_deletes_newer_entries_only_when_forced()
    {
        NetworkKey key = NetworkKey.Create(new Random(1));
        SimulatedPeer[] peers = Members(2, key);
        peers[1].SetNetworkKey(key.Rotate(World.Now, new Random(2)));
        Restart(peers[1]);
        Store(peers[1], "price", "1");
        World.Advance(Minute);

        Assert.Equal(MeshErrors.Conflict, Refused(() => Do(() => peers[0].Mesh.Storage.PruneAsync(new() { Unreadable = true }))));
        World.Advance(Minute);
        Assert.Equal("1", Read(peers[1], "price"));

        Do(() => peers[0].Mesh.Storage.PruneAsync(new() { Unreadable = true, OlderThan = TimeSpan.Zero }));
        World.Advance(Minute);
        Assert.Empty(Names(peers[1]));
    }

    [Fact]
    public void Entries_from_before_the_newest_key_are_deleted_on_all_members()
    {
        NetworkKey key = NetworkKey.Create(new Random(1));
        SimulatedPeer[] peers = Members(2, key);
        Store(peers[1], "price", "1");
        World.Advance(Minute);
        Array.ForEach(peers, peer => peer.SetNetworkKey(key.Rotate(World.Now, new Random(2)).WithoutOld(World.Now)));
        Restart(peers);
        World.Advance(Minute);

        Assert.Single(Run(() => peers[0].Mesh.Storage.PruneAsync(new() { Unreadable = true })).Removed);
        World.Advance(Minute);

        Assert.Equal(0, UsageOf(peers[1], "default").Unreadable);
    }

    [Fact]
    public void Owner_that_returns_with_a_dead_clock_restores_its_documents()
    {
        SimulatedPeer[] peers = Members(3);
        Store(peers[2], "status", "open", DocumentSpace.Public);
        Depart(peers[2]);
        Do(() => peers[0].Mesh.Storage.PruneAsync(Recent));

        peers[2].ClockSkew = -3650 * Day;
        Restart(peers[2]);
        World.Advance(2 * Minute);

        Assert.All(peers, peer => Assert.Single(Names(peer)));
    }

    [Fact]
    public void Operator_in_fallback_does_not_take_the_others_for_departed()
    {
        SimulatedPeer[] peers = Members(2);
        Add(options => options.NetworkName = "global");
        Store(peers[1], "status", "open", DocumentSpace.Public);
        peers[0].Mesh.SetAllowGlobalFallback(allow: true);
        Depart(peers[1]);
        Assert.True(peers[0].Mesh.GetStatus().IsInFallbackMode);

        Assert.Equal(MeshErrors.NotConnected, Refused(() => Do(() => peers[0].Mesh.Storage.PruneAsync(Recent))));
    }

    private void Depart(params SimulatedPeer[] peers)
    {
        World.Advance(Minute);
        foreach (SimulatedPeer peer in peers)
            peer.Leave();
        World.Advance(5 * Minute);
    }

    // Worlds with the same seed generate the same keys.
    private sealed class Probe : BucketBench
    {
        public static PeerId FirstId()
        {
            using Probe probe = new();
            return probe.Add().Id;
        }
    }
}
