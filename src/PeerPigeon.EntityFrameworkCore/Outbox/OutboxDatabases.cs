using System.Collections.Concurrent;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Keeps messages out of a database that no relay reads, such as that of a tenant. It is thread-safe.</summary>
/// <remarks>
/// Different connection strings prove nothing, and the relay may run in another process. Each relay therefore leaves a mark in its database, as
/// a <see cref="LeaseRow"/>. The mark depends on the database's name, so that it is not valid in a copy.
/// </remarks>
internal sealed class OutboxDatabases<TContext>(IServiceScopeFactory scopes)
    where TContext : DbContext
{
    private const string Prefix = "relay:";
    private const int MaxAddresses = 1000;

    // A refusal is not cached, so that its remedy works at once.
    private readonly ConcurrentDictionary<string, bool> _accepted = new(StringComparer.Ordinal);
    private volatile string? _relayAddress;

    /// <summary>Records that a relay reads the database of this context.</summary>
    public async Task MarkAsync(DbContext db, CancellationToken cancel)
    {
        string address = DatabaseIdentity.AddressOf(db);
        if (address == _relayAddress || !db.Database.IsRelational())
            return;
        string mark = MarkOf(await DatabaseIdentity.ReadNameAsync(db, cancel));
        IQueryable<LeaseRow> stored = db.AllRows<LeaseRow>().Where(row => row.Network == mark);
        if (!await stored.AnyAsync(cancel))
            await db.TryInsertAsync(new LeaseRow { Network = mark, Holder = "relay" }, stored, cancel);
        _relayAddress = address;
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

    private static string MarkOf(string name) => $"{Prefix}{Tables.Hash(name):N}";

    private static bool IsMarked(DbContext db, string name)
    {
        List<string> rows = [.. db.AllRows<LeaseRow>().WithoutPrefix(CallerKeys.Prefix).Select(row => row.Network)];
        bool hasMarks = rows.Exists(row => row.StartsWith(Prefix, StringComparison.Ordinal));

        // A relay of version 0.5.0 leaves only its lease.
        return hasMarks ? rows.Contains(MarkOf(name)) : rows.Exists(row => !row.Contains(':', StringComparison.Ordinal));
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
