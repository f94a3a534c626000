using Microsoft.EntityFrameworkCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Changes of more rows than one statement takes.</summary>
public sealed class PagesTests(Postgres postgres) : DatabaseSpec(postgres)
{
    private const int Count = Pages.MaxRows + 1;

    [Theory, OnSqlite, OnPostgres]
    public async Task Enqueued_rows_become_pending_a_page_at_a_time(Provider provider)
    {
        await using Store db = (await NewDatabaseAsync(provider)).Open();
        var network = NetworkName.Parse("chain");
        for (var i = 0; i < Count; i++)
            db.Add(new OutboxMessage { Id = Guid.NewGuid(), Network = network.WireName, State = OutboxState.Enqueued });
        await db.SaveChangesAsync();
        OutboxTable table = new(db, network);

        Assert.True(await table.ResetSomeAsync(CancellationToken.None));
        Assert.Equal(1, await table.Rows.CountAsync(row => row.State == OutboxState.Enqueued));
        Assert.False(await table.ResetSomeAsync(CancellationToken.None));
        Assert.Equal(Count, await table.Rows.CountAsync(row => row.State == OutboxState.Pending));
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Cleanup_deletes_all_old_keys_of_one_millisecond(Provider provider)
    {
        await using Store db = (await NewDatabaseAsync(provider)).Open();
        DateTimeOffset now = DateTimeOffset.UtcNow;
        for (var i = 0; i <= Count; i++)
            db.Add(new InboxKey { Id = Guid.NewGuid(), CreatedAt = i < Count ? now.AddDays(-2) : now });
        await db.SaveChangesAsync();

        await new InboxRetention(TimeSpan.FromDays(1), TimeProvider.System).CleanUpAsync(db, CancellationToken.None);

        Assert.Equal(1, await db.Set<InboxKey>().CountAsync());
    }
}
