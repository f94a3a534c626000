using PeerPigeon.Actors.Documents;
using PeerPigeon.Protocol;
using PeerPigeon.Simulation;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Pruning and importing at peers that have missed changes.</summary>
[Trait("Tier", "Commit")]
public sealed class StaleViewTests : BucketBench
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Prune_at_stale_peers_keeps_the_additions_that_they_missed(int stale)
    {
        (SimulatedPeer office, SimulatedPeer till, SimulatedPeer[] laptops) = MissAdditions(stale);
        Restart(laptops);
        World.Advance(Minute);
        Assert.Equal(stale == 1 ? CatchUpState.Alone : CatchUpState.Compared, laptops[0].Mesh.Storage.CatchUp);

        Prune(laptops[0], till);
        Visit(office);

        AssertTotal(100, [office, .. laptops]);
        SkipAhead(366 * Day, [office, .. laptops]);
        AssertTotal(100, [office, .. laptops]);
        Assert.Equal(1, EntriesOf(office));
    }

    [Theory]
    [InlineData(true, 366)]
    [InlineData(false, 31)]
    public void Concurrent_prunes_count_once_and_release_the_space(bool haveDisks, int days)
    {
        SimulatedPeer[] peers = Members(5), offices = peers[..2], tills = peers[2..];
        Array.ForEach(tills, till => till.HasDisk = haveDisks);
        Restart(tills);
        Array.ForEach(tills, till => Count(till, 10));
        Stop(tills);

        Apart(offices, () =>
        {
            Prune(offices[0], tills[0], tills[1]);
            World.Advance(Second);
            Prune(offices[1], tills[1], tills[2]);
        });

        SkipAhead((days - 2) * Day, offices);
        Assert.Equal(6, EntriesOf(offices[0]));
        AssertTotal(30, offices);
        SkipAhead(2 * Day, offices);
        Assert.Equal(2, EntriesOf(offices[0]));
        AssertTotal(30, offices);
    }

    [Fact]
    public void Restored_disk_of_the_pruning_peer_does_not_count_a_share_twice()
    {
        SimulatedPeer[] peers = Members(4);
        (SimulatedPeer office, SimulatedPeer laptop, SimulatedPeer stale, SimulatedPeer till) = (peers[0], peers[1], peers[2], peers[3]);
        Count(till, 100);
        Stop([till]);
        Prune(laptop, till);
        Stop([stale]);
        SkipAhead(364 * Day, office, laptop);
        Assert.Equal(2, EntriesOf(office));
        Action restore = laptop.Disk.BackUp();
        SkipAhead(2 * Day, office, laptop);
        Assert.Equal(1, EntriesOf(office));
        Stop([office, laptop]);

        restore();
        SkipAhead(2 * Day, laptop, stale);
        Assert.Equal(1, EntriesOf(stale));
        Restart(office);

        AssertTotal(100, office, laptop, stale);
    }

    [Fact]
    public void Repeated_prunes_leave_one_sum()
    {
        SimulatedPeer[] peers = Members(5), offices = peers[..2], tills = peers[2..];
        Array.ForEach(tills, till => till.HasDisk = false);
        Restart(tills);
        Array.ForEach(tills, till => Count(till, 10));
        Stop(tills);

        foreach (SimulatedPeer till in tills)
        {
            Prune(offices[0], till);
            World.Advance(Minute);
            SkipAhead(31 * Day, offices);
        }

        Assert.Equal(1, EntriesOf(offices[1]));
        AssertTotal(30, offices);
    }

    [Fact]
    public void Prune_does_not_undo_a_clear_that_it_missed()
    {
        (SimulatedPeer office, SimulatedPeer till, SimulatedPeer[] laptops) = MissAdditions(1);
        Apart([office, laptops[0]], () =>
        {
            Do(() => office.Mesh.Storage.Counter("sales").ClearAsync());
            Prune(laptops[0], till);
        });

        AssertTotal(0, office, laptops[0]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Fast_clock_does_not_end_the_grace_period(bool clears)
    {
        (SimulatedPeer office, SimulatedPeer till, SimulatedPeer[] laptops) = MissAdditions(2);
        Array.ForEach(laptops, Visit);
        if (clears)
            Do(() => laptops[0].Mesh.Storage.Counter("sales").ClearAsync());
        else
            Prune(laptops[0], till);
        World.Advance(Minute);

        laptops[0].ClockSkew = 400 * Day;
        World.Advance(TimeSpan.FromHours(6.5));
        laptops[0].ClockSkew = TimeSpan.Zero;
        Visit(office);

        AssertTotal(clears ? 90 : 100, [office, .. laptops]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Clocks_that_jump_together_do_not_end_the_grace_period(bool clears)
    {
        (SimulatedPeer office, SimulatedPeer till, SimulatedPeer[] laptops) = MissAdditions(2);
        Array.ForEach(laptops, Visit);
        if (clears)
            Do(() => laptops[0].Mesh.Storage.Counter("sales").ClearAsync());
        else
            Prune(laptops[0], till);
        World.Advance(Minute);

        Array.ForEach(laptops, laptop => laptop.ClockSkew = 400 * Day);
        Restart(laptops);
        World.Advance(TimeSpan.FromHours(6.5));
        Array.ForEach(laptops, laptop => laptop.ClockSkew = TimeSpan.Zero);
        Visit(office);

        AssertTotal(clears ? 90 : 100, [office, .. laptops]);
    }

    [Fact]
    public void Grace_period_counts_running_time_across_restarts()
    {
        SimulatedPeer[] peers = Members(3), offices = peers[..2];
        peers[2].HasDisk = false;
        Restart(peers[2]);
        Count(peers[2], 10);
        Stop([peers[2]]);
        Prune(offices[0], peers[2]);

        SkipAhead(20 * Day, offices);
        Stop(offices);
        World.Runtime.Scheduler.Skip(10 * Day);
        SkipAhead(5 * Day, offices);
        Assert.Equal(2, EntriesOf(offices[0]));
        SkipAhead(5 * Day, offices);

        Assert.Equal(1, EntriesOf(offices[0]));
        AssertTotal(10, offices);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Separate_groups_reencrypt_a_retired_share_once(bool prunesFirst)
    {
        Key = NetworkKey.Create(new Random(1));
        NetworkKey rotated = Key.Rotate(World.Now, new Random(2));
        (SimulatedPeer office, SimulatedPeer till, SimulatedPeer[] laptops) = MissAdditions(3);
        SimulatedPeer[] all = [office, .. laptops];
        foreach (SimulatedPeer[] group in all.Chunk(2))
        {
            if (prunesFirst)
                Prune(group[0], till);
            Array.ForEach(group, peer => peer.SetNetworkKey(rotated));
            RestartOffline(group[0]);
            Assert.Equal(MeshErrors.NotConnected, Refused(() => Prune(group[0], till)));
            Restart(group);
            World.Advance(Minute);
            if (!prunesFirst)
                Prune(group[0], till);
            Assert.Empty(Run(() => group[0].Mesh.Storage.ReencryptAsync()).Left);
            Stop(group);
        }

        Array.ForEach(all, peer => peer.SetNetworkKey(rotated.WithoutOld(World.Now)));
        Restart(all);
        AssertTotal(100, all);
        SkipAhead(31 * Day, all);
        AssertTotal(100, all);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Repeated_imports_at_two_lone_peers_merge_with_the_returning_members(bool isPrivate)
    {
        Key = isPrivate ? NetworkKey.Create(new Random(1)) : null;
        (SimulatedPeer office, _, SimulatedPeer[] laptops) = MissAdditions(1);
        ExportedCounter backup = Export(laptops[0]);
        SimulatedPeer[] heirs = Members(2, Key);

        Apart(heirs, () => Array.ForEach([.. heirs, .. heirs], heir => Import(heir, backup)));
        Restart(heirs);
        AssertTotal(10, heirs);
        Visit(office);

        AssertTotal(100, [office, .. heirs]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Concurrent_imports_restore_a_cleared_counter_once(bool hasEntries)
    {
        SimulatedPeer[] peers = Members(2);
        Count(peers[0], 41);
        ExportedCounter backup = hasEntries ? Export(peers[0]) : new(41, []);
        foreach (SimulatedPeer clearing in peers)
        {
            Do(() => clearing.Mesh.Storage.Counter("sales").ClearAsync());
            AssertTotal(0, peers);

            Apart(peers, () => Array.ForEach(peers, peer => Import(peer, backup)));

            AssertTotal(41, peers);
        }
    }

    [Fact]
    public void Import_on_an_old_disk_does_not_subtract_a_deleted_share_twice()
    {
        (_, SimulatedPeer till, SimulatedPeer[] laptops) = MissAdditions(1);
        Apart([till, laptops[0]], () =>
        {
            Do(() => till.Mesh.Storage.Counter("sales").ClearAsync());
            Count(till, 7);
            Import(laptops[0], Export(till));
            AssertTotal(7, laptops[0]);
        });

        AssertTotal(7, till, laptops[0]);
    }

    [Fact]
    public void Import_refuses_a_forged_sum()
    {
        SimulatedPeer peer = Members(1)[0];
        Count(peer, 41);
        Newtonsoft.Json.Linq.JToken forged = Export(peer).Entries[0].ToToken();
        forged["value"] = 42;

        Assert.Equal(MeshErrors.BadContent, Refused(() => Import(peer, new(42, [RawJson.From(forged)]))));
        AssertTotal(41, peer);
    }

    [Fact]
    public void Imported_document_beats_only_the_unseen_versions_that_are_older_than_the_export()
    {
        SimulatedPeer[] peers = Members(2);
        Apart(peers, () =>
        {
            Store(peers[0], "before", "shop");
            World.Advance(Minute);
            StoreOptions dated = Shared with { AsOf = World.Now.ToUnixTimeMilliseconds() };
            World.Advance(Minute);
            Store(peers[0], "after", "shop");
            Store(peers[1], "seen", "office");
            World.Advance(Minute);
            Array.ForEach(["before", "after", "seen"], name => Do(() => peers[1].Mesh.Storage.StoreAsync(name, "backup", dated)));
        });

        Assert.All(peers, peer => Assert.Equal(("backup", "shop", "backup"), (Read(peer, "before"), Read(peer, "after"), Read(peer, "seen"))));
    }

    // The laptops have 10 of the till's sales, and the office all 100. All are disconnected.
    private (SimulatedPeer Office, SimulatedPeer Till, SimulatedPeer[] Laptops) MissAdditions(int laptops)
    {
        SimulatedPeer[] peers = Members(2 + laptops, Key);
        Count(peers[1], 10);
        Stop(peers[2..]);
        Count(peers[1], 90);
        Stop(peers[..2]);
        Array.ForEach(peers, peer => RestartOffline(peer));
        return (peers[0], peers[1], peers[2..]);
    }

    private void Stop(SimulatedPeer[] peers)
    {
        World.Advance(Minute);
        Array.ForEach(peers, peer => peer.Leave());
        World.Advance(5 * Minute);
    }

    private void AssertTotal(long expected, params SimulatedPeer[] peers)
    {
        World.Advance(2 * Minute);
        Assert.All(peers, peer => Assert.Equal(expected, Run(() => peer.Mesh.Storage.Counter("sales").GetAsync())));
    }

    private int EntriesOf(SimulatedPeer peer) => Usage(peer).Shares.Single(share => share.Name == "sales").Entries;

    private void Count(SimulatedPeer peer, long amount) => Do(() => peer.Mesh.Storage.Counter("sales").AddAsync(amount));

    private void Prune(SimulatedPeer peer, params SimulatedPeer[] owners) =>
        Assert.Single(Run(() => peer.Mesh.Storage.PruneAsync(new() { Owners = [.. owners.Select(owner => owner.Id)] })).Removed);

    private ExportedCounter Export(SimulatedPeer peer) => Run(() => ((StorageCalls)peer.Mesh.Storage).ExportCounterAsync("sales", default));

    private void Import(SimulatedPeer peer, ExportedCounter backup) =>
        Do(() => ((StorageCalls)peer.Mesh.Storage).ImportCounterAsync("sales", backup.Entries, backup.Value, default));
}
