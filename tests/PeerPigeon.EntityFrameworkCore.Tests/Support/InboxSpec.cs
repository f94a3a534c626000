using System.Data;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A fixture for inboxes without a mesh.</summary>
public abstract class InboxSpec(Postgres postgres) : DatabaseSpec(postgres)
{
    private static readonly PeerId Shop = PeerId.Parse(new string('a', 40));

    private readonly DateTimeOffset _start = DateTimeOffset.UtcNow;

    protected static MeshInbox<Store> NewInbox(string name, IsolationLevel? level = null)
    {
        MeshInboxOptions options = new() { ConsumerName = name };
        options.IsolationLevel = level ?? options.IsolationLevel;
        return new(options, TimeProvider.System, wakeOutbox: _ => { });
    }

    /// <summary>Does what an inbox of version 0.7.0 does without a name.</summary>
    protected static async Task<bool> BookUnnamedAsync(Database database, TopicMessage<int> sale)
    {
        await using Store db = database.Open();
        InboxKey key = new() { Id = InboxKey.IdOf(sale), CreatedAt = sale.CreatedAt!.Value };
        if (await db.Set<InboxKey>().AnyAsync(stored => stored.Id == key.Id))
            return false;
        db.AddRange(key, new Booking(sale.Value));
        await db.SaveChangesAsync();
        return true;
    }

    protected static async Task<bool> BookAsync(MeshInbox<Store> inbox, Database database, TopicMessage<int> sale, Func<Store, Task>? then = null)
    {
        await using Store db = database.Open();
        return await inbox.HandleAsync(db, sale, async token =>
        {
            db.Add(new Booking(sale.Value));
            await db.SaveChangesAsync(token);
            if (then is not null)
                await then(db);
        }).WaitAsync(HangGuard);
    }

    protected TopicMessage<int> Sale(int number, int day = 0) => new("sales.a", number, Shop, NetworkName.Parse("chain"))
    {
        MessageId = $"message-{number}", DeduplicationKey = $"{number}", CreatedAt = _start.AddDays(day),
    };
}
