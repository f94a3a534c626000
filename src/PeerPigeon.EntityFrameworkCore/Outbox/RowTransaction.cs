using System.Transactions;
using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The transaction in which a message was added to a context.</summary>
/// <param name="outcome">Gets its end.</param>
/// <param name="id">Its id in the context; null for one of <c>System.Transactions</c>, whose end is always seen.</param>
internal sealed class RowTransaction(CommitWatch.Outcome outcome, Guid? id)
{
    /// <summary>The application's entities that the last attempt to save the message had changed.</summary>
    public HashSet<object>? Changes { get; set; }

    /// <returns>Null outside a transaction.</returns>
    public static RowTransaction? Of(DbContext db)
    {
        if (CommitWatch.Watch(db) is { } watched)
            return new(watched, db.Database.CurrentTransaction!.TransactionId);
        if ((db.Database.GetEnlistedTransaction() ?? Transaction.Current) is not { } ambient)
            return null;

        CommitWatch.Outcome outcome = new();
        ambient.TransactionCompleted += (_, ended) => outcome.End(ended.Transaction?.TransactionInformation.Status == TransactionStatus.Committed);
        return new(outcome, id: null);
    }

    public bool IsRolledBack(DbContext db) => outcome.IsCommitted == false && !IsCurrent(db);

    /// <summary>Whether the application has ended it without EF Core, so that its outcome is unknown.</summary>
    public bool HasEndedUnseen(DbContext db) => outcome.IsCommitted is null && id is not null && !IsCurrent(db);

    private bool IsCurrent(DbContext db) => id is not null && id == db.Database.CurrentTransaction?.TransactionId;
}
