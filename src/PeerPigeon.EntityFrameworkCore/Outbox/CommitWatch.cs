using System.Data.Common;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Reports when other connections can see what a context has saved. It is thread-safe.</summary>
/// <remarks>
/// A context has no event for a commit, and only the application could add an interceptor, so this listens to EF Core's diagnostic events. It
/// misses a commit that bypasses EF Core, whose rows the next poll finds.
/// </remarks>
internal sealed class CommitWatch : IObserver<KeyValuePair<string, object?>>
{
    private static readonly string? Committed = RelationalEventId.TransactionCommitted.Name;
    private static readonly string? Disposed = RelationalEventId.TransactionDisposed.Name;

    // A subscription lasts as long as EF Core's listener, and keeps no host alive.
    private static readonly ConditionalWeakTable<DiagnosticListener, Lazy<IDisposable>> Subscriptions = [];
    private static readonly ConditionalWeakTable<DbTransaction, HashSet<Action>> Waiting = [];

    /// <summary>Call it after <c>SaveChanges</c>.</summary>
    /// <param name="db">The context that has saved.</param>
    /// <param name="onVisible">Called at once, or after the commit. It may also be called needlessly, and must not throw.</param>
    public static void WhenVisible(DbContext db, Action onVisible)
    {
        if (db.Database.CurrentTransaction is IInfrastructure<DbTransaction> transaction
            && db.GetService<DiagnosticSource>() is DiagnosticListener listener)
        {
            _ = Subscriptions.GetValue(listener, Subscribe).Value;
            HashSet<Action> callbacks = Waiting.GetOrCreateValue(transaction.Instance);
            lock (callbacks)
                callbacks.Add(onVisible);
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
        bool isAwaited = Waiting.Remove(ended.Transaction, out HashSet<Action>? callbacks);
        if (!isAwaited || value.Key != Committed)
            return;
        lock (callbacks!)
        {
            foreach (Action callback in callbacks)
                callback();
        }
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    private static Lazy<IDisposable> Subscribe(DiagnosticListener listener) => new(() => listener.Subscribe(new CommitWatch(), IsEnd));

    private static bool IsEnd(string name) => name == Committed || name == Disposed;
}
