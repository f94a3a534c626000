using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore.Tests;

[Trait("Tier", "Commit")]
public sealed class LeaseTests(Postgres postgres) : DatabaseSpec(postgres)
{
    private readonly SteppedClock _clock = new();

    [Theory, OnSqlite, OnPostgres]
    [NotOnMariaDb("It has no ON CONFLICT, so EF Core logs the duplicate key")]
    public async Task Instance_that_loses_the_race_for_a_lease_logs_no_error(Provider provider)
    {
        List<string> errors = [];
        Database database = await NewDatabaseAsync(provider);
        DbContextOptionsBuilder<Store> options = new();
        database.Configure(options.LogTo(errors.Add, LogLevel.Warning));
        await using Store db = new(options.Options);
        IQueryable<LeaseRow> leases = db.Set<LeaseRow>();
        LeaseRow winner = new() { Network = "chain", Holder = "first", Version = Guid.NewGuid() };

        Assert.True(await db.TryInsertAsync(winner, leases, CancellationToken.None));
        Assert.False(await db.TryInsertAsync(new LeaseRow { Network = "chain", Holder = "second" }, leases, CancellationToken.None));

        Assert.Equivalent(winner, await leases.SingleAsync(lease => lease.Version == winner.Version));
        Assert.Empty(errors);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Other_instance_need_not_wait_after_a_clean_stop(Provider provider)
    {
        (Site first, Site second) = await StartHolderAndStandbyAsync(provider);

        await first.Machine.StopAsync();
        second.Send(second.Address, [2]);
        await UntilEmptyAsync(second);

        Assert.Equal([1, 2], second.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Instance_with_a_link_takes_over_from_a_holder_without_one(Provider provider)
    {
        Site office = await StartSiteAsync("office");
        (Site first, Site second) = await StartHolderAndStandbyAsync(provider);

        await first.Mesh.DisconnectAsync();
        second.Send(office.Address, [2]);
        await UntilEmptyAsync(second);

        Assert.Equal([2], office.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Lease_moves_only_after_a_lasting_outage_and_only_to_an_instance_with_a_link(Provider provider)
    {
        await using Store db = (await NewDatabaseAsync(provider)).Open();
        OutboxLease first = NewLease('a');
        OutboxLease second = NewLease('b');
        Assert.True(await HoldsAsync(first, db, isLinked: false));
        Assert.False(await HoldsAsync(second, db, isLinked: true));

        for (_clock.Seconds = 10; _clock.Seconds < 100; _clock.Seconds += 10)
        {
            Assert.True(await HoldsAsync(first, db, isLinked: false));
            Assert.False(await HoldsAsync(second, db, isLinked: false));
        }

        Assert.True(await HoldsAsync(second, db, isLinked: true));
        await first.ReleaseAsync(db, CancellationToken.None);
        Assert.False(await HoldsAsync(first, db, isLinked: true));
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Lease_of_a_silent_holder_lapses_in_monotonic_time(Provider provider)
    {
        await using Store db = (await NewDatabaseAsync(provider)).Open();
        OutboxLease second = NewLease('b');
        Assert.True(await HoldsAsync(NewLease('a'), db, isLinked: true));

        foreach (int seconds in (int[])[0, 29, 30])
        {
            _clock.Seconds = seconds;
            Assert.Equal(seconds == 30, await HoldsAsync(second, db, isLinked: true));
        }
    }

    [Fact]
    public async Task Holder_skips_reading_its_lease_only_while_no_other_instance_may_take_it()
    {
        await using Store db = (await NewDatabaseAsync()).Open();
        var day = TimeSpan.FromDays(1);
        OutboxLease lease = NewLease('a');
        Assert.False(lease.IsSafelyHeld(day));
        await HoldsAsync(lease, db, isLinked: true);

        _clock.Seconds = 9;
        Assert.True(lease.IsSafelyHeld(day));
        Assert.False(lease.IsSafelyHeld(TimeSpan.FromSeconds(9)));
        _clock.Seconds = 10;
        Assert.False(lease.IsSafelyHeld(day));

        // Without a link, it offers the lease.
        Assert.True(await HoldsAsync(lease, db, isLinked: false));
        Assert.False(lease.IsSafelyHeld(day));
    }

    private static async Task<bool> HoldsAsync(OutboxLease lease, Store db, bool isLinked)
    {
        lease.SetLinked(isLinked);
        await lease.ObserveAsync(db, CancellationToken.None);
        return await lease.TryHoldAsync(db, CancellationToken.None);
    }

    private OutboxLease NewLease(char peer) => new(NetworkName.Parse("chain"), PeerId.Parse(new string(peer, 40)), TimeSpan.FromSeconds(30), _clock);

    // The standby's timeout never passes, so it takes over only if the holder lets it.
    private async Task<(Site Holder, Site Standby)> StartHolderAndStandbyAsync(Provider provider)
    {
        Site standby = AddSite("second", await NewDatabaseAsync(provider));
        standby.LeaseTimeout = TimeSpan.FromDays(1);
        Site holder = await StartSiteAsync("first", database: standby.Database);
        await StartSiteAsync("neighbour");
        await UntilAsync(() => holder.Mesh.GetStatus().ConnectedCount > 0);
        holder.Send(holder.Address, [1]);
        await UntilEmptyAsync(holder);
        await standby.StartAsync();
        return (holder, standby);
    }

    private sealed class SteppedClock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;

        public override DateTimeOffset GetUtcNow() => throw new InvalidOperationException("a lease must not depend on the date");
    }
}
