using System.Collections.Concurrent;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Keeps messages out of a database that no relay reads, such as that of a tenant. It is thread-safe.</summary>
/// <remarks>
/// Different connection strings prove nothing, and the relay may run in another process. Each relay therefore leaves a mark in its database:
/// the <see cref="DatabaseRow.RelayName"/>.
/// </remarks>
internal sealed class OutboxDatabases<TContext>(IServiceScopeFactory scopes)
    where TContext : DbContext
{
    private const int MaxAddresses = 1000;

    // A refusal is not cached, so that its remedy works at once.
    private readonly ConcurrentDictionary<string, bool> _accepted = new(StringComparer.Ordinal);
    private volatile string? _relayAddress;

    /// <summary>Records that a relay reads the database of this context.</summary>
    public async Task MarkAsync(DbContext db, CancellationToken cancel)
    {
        Guid? mark = Tables.Hash(await DatabaseIdentity.ReadNameAsync(db, cancel));
        await db.AllRows<DatabaseRow>().Where(row => row.RelayName != mark)
            .ExecuteUpdateAsync(set => set.SetProperty(row => row.RelayName, mark), cancel);
        _relayAddress = DatabaseIdentity.AddressOf(db);
    }

    /// <exception cref="InvalidOperationException">No relay reads the database of the context.</exception>
    public void RequireRelay(DbContext db)
    {
        string? refusal;
        try
        {
            refusal = FindRefusal(db);
        }
        catch (Exception error)
            when (error is InvalidOperationException { InnerException: null } or DbException { SqlState: null, IsTransient: false })
        {
            // The context is in the middle of a query, or has no connection string yet. If the error lasts, SaveChanges throws it.
            db.SavingChanges -= OnSaving;
            db.SavingChanges += OnSaving;
            return;
        }

        if (refusal is not null)
            throw new InvalidOperationException(refusal);
    }

    private void OnSaving(object? sender, SavingChangesEventArgs saving)
    {
        var db = (DbContext)sender!;
        bool hasMessages = db.ChangeTracker.Entries<OutboxMessage>().Any(entry => entry.State == EntityState.Added);
        if (hasMessages && FindRefusal(db) is { } refusal)
            throw new InvalidOperationException(refusal);
    }

    private string? FindRefusal(DbContext db)
    {
        string address = DatabaseIdentity.AddressOf(db);
        if (address == _relayAddress || _accepted.ContainsKey(address))
            return null;
        if (!db.Database.IsRelational() || address == AskRelayContext(DatabaseIdentity.AddressOf))
        {
            Accept(address);
            return null;
        }

        string name = DatabaseIdentity.ReadName(db);
        if (IsMarked(db, name))
        {
            Accept(address);
            return null;
        }

        // Before the relay's first run, only the names can be compared. It may also have run since the search above.
        bool awaitsMark = AskRelayContext(own => DatabaseIdentity.ReadName(own) == name && !IsMarked(own, name));
        if (awaitsMark || IsMarked(db, name))
            return null;
        return $"no relay reads the outbox of this {typeof(TContext).Name} in '{name}', so the message would never be sent; a host sends only from "
            + "the database and schema that a new service scope gets. Save the message there, or first start a host with AddMeshOutbox on this one";
    }

    private static bool IsMarked(DbContext db, string name)
    {
        Guid mark = Tables.Hash(name);
        return db.AllRows<DatabaseRow>().Any(row => row.RelayName == mark);
    }

    private void Accept(string address)
    {
        if (_accepted.Count >= MaxAddresses)
            _accepted.Clear();
        _accepted[address] = true;
    }

    // The relay has neither the caller's transaction nor its HTTP request, which may choose the tenant.
    private T AskRelayContext<T>(Func<DbContext, T> question)
    {
        Task<T> answer;
        using (ExecutionContext.SuppressFlow())
            answer = Task.Factory.StartNew(AskAsync, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();
        return answer.GetAwaiter().GetResult();

        async Task<T> AskAsync()
        {
            await using AsyncServiceScope scope = scopes.CreateAsyncScope();
            return question(scope.ServiceProvider.GetRequiredService<TContext>());
        }
    }
}
