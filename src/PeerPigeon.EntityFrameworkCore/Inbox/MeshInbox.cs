using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Gives each durable message its effect on a database once, also if several instances receive it. It is thread-safe.</summary>
/// <typeparam name="TContext">The context that has the inbox.</typeparam>
public sealed class MeshInbox<TContext>
    where TContext : DbContext
{
    // After so many conflicts the handler fails, and the mesh delivers the message again later.
    private const int MaxAttempts = 20, MaxBatchRuns = 3;

    private const string NotCommitted = "the effect has caught an SQL error that aborted the inbox's transaction, or has rolled it back; avoid the "
        + "error, for example with ON CONFLICT DO NOTHING, or roll back to a savepoint after it";

    private readonly string _consumer;
    private readonly IsolationLevel _isolation;
    private readonly SharedByKey<TransactionQueue> _queues;      // one for each database
    private readonly Action<string> _wakeOutbox;

    /// <param name="wakeOutbox">Called with the network of each message that an effect has committed.</param>
    internal MeshInbox(MeshInboxOptions options, TimeProvider time, Action<string> wakeOutbox)
    {
        _consumer = options.ConsumerName ?? throw new InvalidOperationException(
            $"the inbox of {typeof(TContext).Name} has no ConsumerName; name the service, as in AddMeshInbox<{typeof(TContext).Name}>(inbox => "
            + "inbox.ConsumerName = \"billing\"). Messages that it has handled without a name do not run again");
        _isolation = options.IsolationLevel;
        _queues = new(() => new TransactionQueue(time));
        _wakeOutbox = wakeOutbox;
        Retention = new(options.Retention, time);
    }

    internal InboxRetention Retention { get; }

    /// <summary>Runs an effect unless the message is a repetition, and saves its changes and the message's key in one transaction.</summary>
    /// <remarks>
    /// Nothing is saved if the effect throws, or calls <see cref="TopicMessage{T}.Reject"/> or <see cref="TopicMessage{T}.RetryAfter"/>. A message
    /// that is older than <see cref="MeshInboxOptions.Retention"/> does not run, and becomes a dead letter when the handler returns.
    /// PostgreSQL aborts the transaction at the first SQL error, even if the effect catches it, so avoid the error or roll back to a savepoint.
    /// </remarks>
    /// <param name="db">A context without tracked entities or a transaction. It tracks nothing afterwards either.</param>
    /// <param name="message">
    /// The message that the handler has received. A request, or a publication to a <see cref="ReceiveOptions.Group"/>, has no key and always runs.
    /// Any other publication is refused, because each replica would apply it.
    /// </param>
    /// <param name="effect">Reads and changes <paramref name="db"/>. It can run again after a rollback, so send messages through an outbox.</param>
    /// <param name="cancellationToken">Cancels the transaction.</param>
    /// <returns>Whether this call has committed the effect.</returns>
    /// <exception cref="InvalidOperationException">
    /// The context tracks entities or has a transaction, the effect has aborted its own, or the message is a publication outside a group.
    /// </exception>
    /// <example>
    /// <code>
    /// builder.Services.AddMeshHandler(
    ///     "readings",
    ///     (TopicMessage&lt;Reading&gt; reading, AppDbContext db, MeshInbox&lt;AppDbContext&gt; inbox, CancellationToken cancel) =>
    ///         inbox.HandleAsync(db, reading, async token => await db.AddAsync(reading.Value, token), cancel));
    /// </code>
    /// </example>
    public async Task<bool> HandleAsync<T>(
        TContext db, TopicMessage<T> message, Func<CancellationToken, Task> effect, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(message);
        ArgumentNullException.ThrowIfNull(effect);
        return await HandleBatchAsync(db, [message], (_, cancel) => effect(cancel), cancellationToken) > 0;
    }

    /// <summary>Runs an effect for the messages of a batch that are not repetitions, and saves it with their keys in one transaction.</summary>
    /// <remarks>
    /// Nothing is saved if the effect throws. If it rejects messages, it is rolled back, and runs again without them. The same holds for a
    /// postponed message and all that follow it. A message that is older than <see cref="MeshInboxOptions.Retention"/> becomes a dead letter.
    /// </remarks>
    /// <param name="db">A context without tracked entities or a transaction. It tracks nothing afterwards either.</param>
    /// <param name="messages">The batch that the handler has received.</param>
    /// <param name="effect">Gets the new messages in their order, and must use only those. It is not called if there are none.</param>
    /// <param name="cancellationToken">Cancels the transaction.</param>
    /// <returns>The number of messages whose effect this call has committed.</returns>
    /// <exception cref="InvalidOperationException">
    /// The context tracks entities or has a transaction, the effect has aborted its own, or the message is a publication outside a group.
    /// </exception>
    public async Task<int> HandleBatchAsync<T>(
        TContext db, IReadOnlyList<TopicMessage<T>> messages, Func<IReadOnlyList<TopicMessage<T>>, CancellationToken, Task> effect,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(db);
        ArgumentNullException.ThrowIfNull(messages);
        ArgumentNullException.ThrowIfNull(effect);
        if (db.Database.CurrentTransaction is not null || db.ChangeTracker.Entries().Any())
        {
            throw new InvalidOperationException(
                $"the {typeof(TContext).Name} has a transaction or tracks entities, which the inbox could not roll back and repeat; "
                + "read and change it only inside the effect");
        }

        if (messages.FirstOrDefault(message => message.Handle.ReachesEveryReplica) is { } publication)
        {
            throw new InvalidOperationException(
                $"the message on '{publication.Topic}' is a publication, which every replica would apply; send it with EnqueueAsync or an "
                + "outbox, or give the handler a ReceiveOptions.Group");
        }

        DateTimeOffset now = Retention.Time.GetUtcNow();
        Batch<T> batch = new([.. messages.Select(message => new InboxEntry<T>(message, _consumer, now))], effect);
        try
        {
            return await CommitAsync(db, batch, cancellationToken);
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

    private async Task<int> CommitAsync<T>(TContext db, Batch<T> batch, CancellationToken cancel)
    {
        // Each run that commits nothing has dropped at least one message.
        var committed = 0;
        for (var run = 0; committed == 0 && batch.Pending.Count > 0; run++)
        {
            if (run == MaxBatchRuns)
                return await CommitSinglyAsync(db, batch, cancel);

            committed = await db.Database.CreateExecutionStrategy().ExecuteAsync(token => RunAsync(db, batch, token), cancel);
        }

        return committed;
    }

    // Otherwise an effect that rejects everything would take quadratic time.
    private async Task<int> CommitSinglyAsync<T>(TContext db, Batch<T> batch, CancellationToken cancel)
    {
        var committed = 0;
        while (batch.Pending is [var next, ..])
        {
            committed += await CommitAsync(db, batch with { Pending = [next] }, cancel);
            batch.DropDeclined();
            batch.Pending.Remove(next);
        }

        return committed;
    }

    private async Task<int> RunAsync<T>(TContext db, Batch<T> batch, CancellationToken cancel)
    {
        // SQLite has one writer, and blocks the thread of every other one.
        bool isExclusive = db.IsOnSqlite();
        await using SharedByKey<TransactionQueue>.Rental queue = _queues.Rent(DatabaseIdentity.InboxAddressOf(db));
        for (var attempt = 1; ; attempt++)
        {
            var claim = InboxClaim.Create(db, batch.Pending);
            try
            {
                return await queue.Value.RunAsync(() => AttemptOnOneConnectionAsync(db, batch, claim, cancel), isExclusive, cancel);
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

    // Otherwise the pool would reset the connection between the search for the keys and the transaction.
    private async Task<int> AttemptOnOneConnectionAsync<T>(TContext db, Batch<T> batch, InboxClaim claim, CancellationToken cancel)
    {
        if (!db.Database.IsRelational())
            return await AttemptAsync(db, batch, claim, cancel);

        await db.Database.OpenConnectionAsync(cancel);
        try
        {
            return await AttemptAsync(db, batch, claim, cancel);
        }
        finally
        {
            await db.Database.CloseConnectionAsync();
        }
    }

    private async Task<int> AttemptAsync<T>(TContext db, Batch<T> batch, InboxClaim claim, CancellationToken cancel)
    {
        // In a serializable transaction, this search would conflict with the keys that unrelated effects insert.
        await claim.ReadAsync(cancel);
        batch.DropDeclined();
        batch.Pending.RemoveAll(claim.IsRepetition);
        if (batch.Pending.Count == 0)
            return 0;

        await using IDbContextTransaction transaction = await BeginAsync(db, cancel);
        List<InboxEntry<T>> claimed = await ClaimAsync(batch, claim, cancel);
        if (claimed.Count == 0 || await DropTooOldAsync(db, batch, claim, cancel))
            return 0;

        await batch.Effect(claimed.ConvertAll(entry => entry.Message), cancel);
        if (batch.Pending.Exists(entry => entry.IsDeclined))
        {
            // The later decisions may rest on changes of the first declined message, which are rolled back now.
            foreach (InboxEntry<T> later in claimed.Where(entry => entry.IsDeclined).Skip(1))
                later.Decline = null;
            batch.DropDeclined();
            return 0;
        }

        // After a rollback by the effect, its remaining changes would be saved without the keys. MySQL also rolls back for a deadlock,
        // which the effect may have caught, and then commits each further statement by itself.
        bool failsAfterRollback = db.IsOnPostgres() || db.IsOnSqlite();
        bool mayHaveEnded = db.Database.CurrentTransaction != transaction || !failsAfterRollback;
        if (mayHaveEnded && !await claim.IsHeldAsync(cancel))
            throw new InvalidOperationException(NotCommitted);
        await db.SaveWithoutSavepointAsync(cancel);
        if (!await claim.TryConfirmAsync(cancel))
            throw new InvalidOperationException(NotCommitted);
        int yielded = batch.Pending.RemoveAll(claim.IsTakenByUnnamed);
        if (yielded > 0)
            return 0;

        await transaction.CommitAsync(cancel);
        foreach (string network in db.ChangeTracker.Entries<OutboxMessage>().Select(entry => entry.Entity.Network).Distinct(StringComparer.Ordinal))
            _wakeOutbox(network);
        return claimed.Count;
    }

    private Task<IDbContextTransaction> BeginAsync(TContext db, CancellationToken cancel) =>
        _isolation == IsolationLevel.Unspecified || db.IsOnSqlite()
            ? db.Database.BeginTransactionAsync(cancel)
            : db.Database.BeginTransactionAsync(_isolation, cancel);

    /// <summary>Inserts the keys of the messages, and drops those that another instance has handled meanwhile.</summary>
    /// <returns>The messages for the effect.</returns>
    private static async Task<List<InboxEntry<T>>> ClaimAsync<T>(Batch<T> batch, InboxClaim claim, CancellationToken cancel)
    {
        InboxEntry[] durable = [.. batch.Pending.Where(entry => entry.IsDurable).DistinctBy(entry => entry.Own)];
        if (durable.Length > 0)
            await claim.ClaimAsync(durable, cancel);
        batch.Pending.RemoveAll(claim.IsRepetition);

        // A repetition within the batch stays pending, because it has to run if the effect rejects the first.
        return [.. batch.Pending.DistinctBy(entry => entry.IsDurable ? entry.Own : (object)entry)];
    }

    /// <returns>Whether a message has become a dead letter, so that its key has to be rolled back.</returns>
    private async Task<bool> DropTooOldAsync<T>(TContext db, Batch<T> batch, InboxClaim claim, CancellationToken cancel)
    {
        int before = batch.Pending.Count;
        foreach (InboxEntry<T> oldest in batch.Pending.Where(entry => entry.IsDurable).OrderBy(entry => entry.CreatedAt).ToArray())
        {
            if (await Retention.RefuseAsync(db, claim, oldest.CreatedAt, cancel) is not { } reason)
                break;
            oldest.Message.Handle.Set(new(DeclineKind.DeadLetter, reason));
            batch.Pending.Remove(oldest);
        }

        return batch.Pending.Count < before;
    }

    /// <summary>The messages of a call that may still need its effect.</summary>
    private sealed record Batch<T>(List<InboxEntry<T>> Pending, Func<IReadOnlyList<TopicMessage<T>>, CancellationToken, Task> Effect)
    {
        // Later messages must not overtake a postponed one. Each is marked, because the caller may have sorted the mesh's batch.
        public void DropDeclined()
        {
            InboxEntry<T>[] postponed = [.. Pending.SkipWhile(entry => !entry.IsPostponed)];
            foreach (InboxEntry<T> later in postponed)
                later.Decline ??= postponed[0].Decline;
            Pending.RemoveAll(entry => entry.IsDeclined);
        }
    }
}
