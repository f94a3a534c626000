using System.Data.Common;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Reports the end of a context's transaction, after which other connections see what it has saved. It is thread-safe.</summary>
/// <remarks>
/// A context has no event for a commit, and only the application could add an interceptor, so this listens to EF Core's diagnostic events. It
/// misses a commit that bypasses EF Core, whose rows the next poll finds.
/// </remarks>
internal sealed class CommitWatch : IObserver<KeyValuePair<string, object?>>
{
    private static readonly string? Committed = RelationalEventId.TransactionCommitted.Name;
    private static readonly string? RolledBack = RelationalEventId.TransactionRolledBack.Name;
    private static readonly string? Disposed = RelationalEventId.TransactionDisposed.Name;

    // A subscription lasts as long as EF Core's listener, and keeps no host alive.
    private static readonly ConditionalWeakTable<DiagnosticListener, Lazy<IDisposable>> Subscriptions = [];
    private static readonly ConditionalWeakTable<DbTransaction, Outcome> Open = [];

    /// <summary>Watches the transaction that EF Core has begun for a context, or was given.</summary>
    /// <returns>Null if there is none.</returns>
    public static Outcome? Watch(DbContext db)
    {
        if (db.Database.CurrentTransaction is not IInfrastructure<DbTransaction> transaction
            || db.GetService<DiagnosticSource>() is not DiagnosticListener listener)
        {
            return null;
        }

        _ = Subscriptions.GetValue(listener, Subscribe).Value;
        return Open.GetOrCreateValue(transaction.Instance);
    }

    /// <summary>Call it after <c>SaveChanges</c>.</summary>
    /// <param name="db">The context that has saved.</param>
    /// <param name="onVisible">Called at once, or after the commit. It may also be called needlessly, and must not throw.</param>
    public static void WhenVisible(DbContext db, Action onVisible)
    {
        if (Watch(db) is { } outcome)
        {
            outcome.WhenCommitted(onVisible);
            return;
        }

        // The provider may not have enlisted in this transaction, so the call below is needed too.
        if (Transaction.Current is { } ambient)
            ambient.TransactionCompleted += (_, _) => onVisible();
        onVisible();
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        // The listener also passes on the events that only its other subscribers have asked for.
        if (!IsEnd(value.Key) || value.Value is not TransactionEventData ended)
            return;

        // Npgsql reuses the object for the connection's next transaction.
        Open.Remove(ended.Transaction, out Outcome? outcome);
        outcome?.End(isCommitted: value.Key == Committed);
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    private static Lazy<IDisposable> Subscribe(DiagnosticListener listener) => new(() => listener.Subscribe(new CommitWatch(), IsEnd));

    private static bool IsEnd(string name) => name == Committed || name == RolledBack || name == Disposed;

    /// <summary>How a transaction has ended.</summary>
    internal sealed class Outcome
    {
        private readonly HashSet<Action> _waiting = [];

        /// <summary>Null until its end has been seen.</summary>
        public bool? IsCommitted { get; private set; }

        public void WhenCommitted(Action callback)
        {
            lock (_waiting)
                _waiting.Add(callback);
        }

        public void End(bool isCommitted)
        {
            lock (_waiting)
            {
                IsCommitted = isCommitted;
                if (!isCommitted)
                    return;
                foreach (Action callback in _waiting)
                    callback();
            }
        }
    }
}
