using System.Data;
using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Rows that one <c>SaveChanges</c> has committed.</summary>
/// <param name="Rows">The rows, in their order.</param>
/// <param name="Save">Its number in <see cref="SenderSignal.Saves"/>. A read that has counted it has seen all earlier commits.</param>
internal sealed record CommittedRows(List<OutboxMessage> Rows, long Save);

/// <summary>Tells a sender of the rows that the application saves, and hands it those that it need not read back. It is thread-safe.</summary>
/// <remarks>
/// No row may overtake one that another instance has committed earlier, and only the database knows of those. The holder of the lease
/// therefore searches for them while the application's own statements run.
/// </remarks>
internal sealed class SavedRows(OutboxSender sender)
{
    private const int MaxPayloadBytes = 8 * 1024;

    private readonly ConditionalWeakTable<DbContext, CommittedRows> _saving = [];
    private CommittedRows? _committed;

    /// <summary>Call it for each message that a context gets.</summary>
    public void Watch(DbContext db)
    {
        // Removing a handler first subscribes it only once.
        db.SavingChanges -= OnSaving;
        db.SavingChanges += OnSaving;
        db.SavedChanges -= OnSaved;
        db.SavedChanges += OnSaved;
    }

    /// <summary>Removes the committed rows, if any. The caller must send them, or read the table.</summary>
    public CommittedRows? Take() => Interlocked.Exchange(ref _committed, null);

    // An open connection may have a transaction that EF Core does not know, and a savepoint can undo a part of one that it knows.
    private static bool CommitsAtOnce(DbContext db) =>
        db.Database.IsRelational() && db.Database.GetDbConnection().State == ConnectionState.Closed && Transaction.Current is null;

    private void OnSaving(object? context, SavingChangesEventArgs saving)
    {
        var db = (DbContext)context!;
        _saving.Remove(db);
        if (sender.Relay is not { IsIdle: true } || !CommitsAtOnce(db) || !sender.IsRegisteredAt(DatabaseIdentity.AddressOf(db)))
            return;
        List<OutboxMessage> rows = TrackedRows.FindUnsaved(db);
        if (rows.Count is > 0 and <= MemoryWindow.MaxRows && rows.TrueForAll(IsSmallMessage))
            _saving.Add(db, new CommittedRows(rows, sender.Signal.AnnounceSave()));
    }

    private void OnSaved(object? context, SavedChangesEventArgs saved)
    {
        var db = (DbContext)context!;

        // An interceptor may have added, changed or suppressed something.
        bool isKnown = _saving.Remove(db, out CommittedRows? rows) && CommitsAtOnce(db) && TrackedRows.AreOnlySaved(db, rows.Rows);
        if (isKnown && Interlocked.CompareExchange(ref _committed, rows! with { Rows = [.. rows.Rows.OrderBy(row => row.Sequence)] }, null) is null)
            sender.Signal.WakeWithoutChange();
        else
            CommitWatch.WhenVisible(db, sender.Wake);
    }

    // An event needs a transaction for its selection anyway.
    private bool IsSmallMessage(OutboxMessage row) =>
        row is { State: OutboxState.Pending, Addressee: not StoredAddressee.Subscribers, Payload.Length: <= MaxPayloadBytes }
        && row.Network == sender.Home.WireName;
}
