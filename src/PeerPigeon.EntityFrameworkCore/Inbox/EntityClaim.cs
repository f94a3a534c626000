using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Claims messages with queries and <c>SaveChanges</c>, which work with every provider and model.</summary>
internal sealed class EntityClaim(DbContext db, IEnumerable<InboxEntry> candidates) : InboxClaim(db, candidates)
{
    public override Task ClaimAsync(InboxEntry[] entries, CancellationToken cancel)
    {
        Claimed = entries;
        return InsertAsync(Array.ConvertAll(entries, entry => entry.RowOf(entry.Own)), cancel);
    }

    public override async Task<bool> TryConfirmAsync(CancellationToken cancel)
    {
        if (!await IsHeldAsync(cancel))
            return false;
        await InsertSharedKeysAsync(cancel);
        return true;
    }

    private async Task InsertSharedKeysAsync(CancellationToken cancel)
    {
        InboxKey[] missing = FindMissingKeys();
        try
        {
            await InsertAsync(missing, cancel);
        }
        catch (DbUpdateException error) when (Db.Database.AutoSavepointsEnabled && !SqlErrors.IsConflict(error))
        {
            // EF Core has returned to its savepoint, so the effect need not run again.
            bool isHeld = await IsHeldAsync(cancel);
            if (!isHeld || FindMissingKeys().Length >= missing.Length)
                throw;
            foreach (InboxKey key in missing)
                Db.Entry(key).State = EntityState.Detached;
            HasFailed = false;
            await InsertSharedKeysAsync(cancel);
        }
    }

    private InboxKey[] FindMissingKeys() =>
    [
        .. Claimed.Where(entry => entry.BooksAgain || !Stored.Contains(entry.Shared))
            .SelectMany(entry => entry.Others.Select(entry.RowOf))
            .Where(key => !Stored.Contains(key.Id)).DistinctBy(key => key.Id),
    ];

    private async Task InsertAsync(InboxKey[] keys, CancellationToken cancel)
    {
        if (keys.Length == 0)
            return;
        Db.Set<InboxKey>().AddRange(keys);
        HasFailed = true;
        await Db.SaveChangesAsync(cancel);
        HasFailed = false;
    }
}
