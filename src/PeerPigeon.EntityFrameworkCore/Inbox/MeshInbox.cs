using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Gives each durable message its effect on a database once, also if several instances receive it. It is thread-safe.</summary>
/// <typeparam name="TContext">The context that has the inbox.</typeparam>
public sealed class MeshInbox<TContext>
    where TContext : DbContext
{
    // After so many conflicts the handler fails, and the mesh delivers the message again later.
    private const int MaxAttempts = 20;

    private const string NotCommitted = "the effect has caught an SQL error that aborted the inbox's transaction, or has rolled it back; avoid the "
        + "error, for example with ON CONFLICT DO NOTHING, or roll back to a savepoint after it";

    private readonly MeshInboxOptions _options;
    private readonly TransactionQueue _queue;
    private readonly ILogger _logger;
    private readonly Action _wakeOutbox;
    private bool _hasReportedUnnamed;

    internal MeshInbox(MeshInboxOptions options, TimeProvider time, ILogger logger, Action wakeOutbox)
    {
        _options = options;
        _queue = new(time);
        _logger = logger;
        _wakeOutbox = wakeOutbox;
        Retention = new(options.Retention, time);
    }

    internal InboxRetention Retention { get; }

    /// <summary>Runs an effect unless the message is a repetition, and saves its changes and the message's key in one transaction.</summary>
    /// <remarks>
    /// Nothing is saved if the effect throws, or calls <see cref="TopicMessage{T}.Reject"/> or <see cref="TopicMessage{T}.RetryAfter"/>. A message
    /// that is older than <see cref="MeshInboxOptions.Retention"/> does not run, and becomes a dead letter when the handler returns.
    /// </remarks>
    /// <param name="db">A context without tracked entities or a transaction. It tracks nothing afterwards either.</param>
    /// <param name="message">The message that the handler has received. A publication or a request has no key, and always runs.</param>
    /// <param name="effect">Reads and changes <paramref name="db"/>. It can run again after a rollback, so send messages through an outbox.</param>
    /// <param name="cancellationToken">Cancels the transaction.</param>
    /// <returns>Whether this call has committed the effect.</returns>
    /// <exception cref="InvalidOperationException">The context tracks entities or has a transaction, or the effect has aborted its own.</exception>
    public async Task<bool> HandleAsync<T>(
        TContext db, TopicMessage<T> message, Func<CancellationToken, Task> effect, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(db);
        ArgumentNullException.ThrowIfNull(message);
        ArgumentNullException.ThrowIfNull(effect);
        if (db.Database.CurrentTransaction is not null || db.ChangeTracker.Entries().Any())
        {
            throw new InvalidOperationException(
                $"the {typeof(TContext).Name} has a transaction or tracks entities, which the inbox could not roll back and repeat; "
                + "read and change it only inside the effect");
        }

        try
        {
            return await db.Database.CreateExecutionStrategy().ExecuteAsync(cancel => RunAsync(db, message, effect, cancel), cancellationToken);
        }
        catch (Exception error) when (SqlErrors.IsAborted(error))
        {
            throw new InvalidOperationException(NotCommitted, error);
        }
        catch (DbUpdateException error) when (error.GetType() == typeof(DbUpdateException) && error.InnerException is { } cause)
        {
            // The sender's operator gets only the message, which would refer to the inner exception.
            throw new DbUpdateException($"the effect cannot be saved: {cause.Message}", cause, error.Entries);
        }
    }

    private async Task<bool> RunAsync<T>(TContext db, TopicMessage<T> message, Func<CancellationToken, Task> effect, CancellationToken cancel)
    {
        // SQLite has one writer, and blocks the thread of every other one.
        bool isExclusive = db.IsOnSqlite();
        for (var attempt = 1; ; attempt++)
        {
            InboxClaim claim = new(db, InboxKey.IdOf(message), _options.ConsumerName, message.CreatedAt ?? Retention.Time.GetUtcNow());
            try
            {
                return await _queue.RunAsync(() => AttemptAsync(db, message, claim, effect, cancel), isExclusive, cancel);
            }
            catch (Exception error) when (attempt < MaxAttempts && SqlErrors.IsConflict(error))
            {
                // If all losers tried again at once, all but one would lose again.
                isExclusive = true;
            }
            catch (DbUpdateException) when (attempt < MaxAttempts && claim.HasFailed)
            {
                if (!await claim.WasOvertakenAsync(cancel))
                    throw;
            }
            finally
            {
                // Otherwise a later SaveChanges would store the changes of a failed effect without the key.
                db.ChangeTracker.Clear();
            }
        }
    }

    private async Task<bool> AttemptAsync<T>(
        TContext db, TopicMessage<T> message, InboxClaim claim, Func<CancellationToken, Task> effect, CancellationToken cancel)
    {
        bool isDurable = message.MessageId is not null;
        await using IDbContextTransaction transaction = await BeginAsync(db, cancel);
        if (isDurable && !await TryClaimAsync(db, message, claim, cancel))
            return false;

        await effect(cancel);
        if (message.Handle.Delivery?.Decline is not null)
            return false;

        // After a rollback by the effect, its remaining changes would be saved without the key.
        if (db.Database.CurrentTransaction != transaction)
            await RequireNotAbortedAsync(claim, isDurable, cancel);
        await db.SaveChangesAsync(cancel);
        await RequireNotAbortedAsync(claim, isDurable, cancel);
        if (isDurable)
            await claim.InsertSharedKeyAsync(cancel);
        if (YieldsToUnnamed(claim, message.Topic))
            return false;

        await transaction.CommitAsync(cancel);
        if (db.ChangeTracker.Entries<OutboxMessage>().Any())
            _wakeOutbox();
        return true;
    }

    private Task<IDbContextTransaction> BeginAsync(TContext db, CancellationToken cancel) =>
        _options.IsolationLevel == IsolationLevel.Unspecified || db.IsOnSqlite()
            ? db.Database.BeginTransactionAsync(cancel)
            : db.Database.BeginTransactionAsync(_options.IsolationLevel, cancel);

    private async Task<bool> TryClaimAsync<T>(TContext db, TopicMessage<T> message, InboxClaim claim, CancellationToken cancel)
    {
        await claim.ReadAsync(cancel);
        if (claim.HasOwnKey || YieldsToUnnamed(claim, message.Topic))
            return false;
        await claim.InsertOwnKeyAsync(cancel);
        if (await Retention.RefuseAsync(db, claim.CreatedAt, cancel) is not { } reason)
            return true;
        message.Handle.Set(new(reason, RetryAfter: null) { IsDeadLetter = true });
        return false;
    }

    // PostgreSQL takes the COMMIT of an aborted transaction for a rollback, and reports no error. A query in it does fail.
    private static async Task RequireNotAbortedAsync(InboxClaim claim, bool isDurable, CancellationToken cancel)
    {
        await claim.ReadAsync(cancel);
        if (isDurable && !claim.HasOwnKey)
            throw new InvalidOperationException(NotCommitted);
    }

    private bool YieldsToUnnamed(InboxClaim claim, string topic)
    {
        if (!claim.IsTakenByUnnamed)
            return false;
        bool hasReported = Interlocked.Exchange(ref _hasReportedUnnamed, true);
        if (!hasReported)
            _logger.InboxHasUnnamedConsumer(_options.ConsumerName!, topic);
        return true;
    }
}
