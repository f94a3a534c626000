using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Gives each durable message its effect on a database once, also if several instances receive it. It is thread-safe.</summary>
/// <typeparam name="TContext">The context that has the inbox.</typeparam>
public sealed class MeshInbox<TContext>
    where TContext : DbContext
{
    internal MeshInbox(InboxRetention retention) => Retention = retention;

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
    /// <exception cref="InvalidOperationException">The context tracks entities, or has a transaction.</exception>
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
            return await db.Database.CreateExecutionStrategy().ExecuteAsync(cancel => AttemptAsync(db, message, effect, cancel), cancellationToken);
        }
        catch (DbUpdateException error) when (error.GetType() == typeof(DbUpdateException) && error.InnerException is { } cause)
        {
            // The sender's operator gets only the message, which would refer to the inner exception.
            throw new DbUpdateException($"the effect cannot be saved: {cause.Message}", cause, error.Entries);
        }
    }

    private async Task<bool> AttemptAsync<T>(TContext db, TopicMessage<T> message, Func<CancellationToken, Task> effect, CancellationToken cancel)
    {
        Guid id = InboxKey.IdOf(message);
        IQueryable<InboxKey> stored = db.Set<InboxKey>().Where(key => key.Id == id);
        var isInserting = false;
        try
        {
            await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(cancel);
            if (message.MessageId is not null)
            {
                if (await stored.AnyAsync(cancel))
                    return false;

                // The key goes first, so that another instance with the same message waits here for the end of this transaction.
                DateTimeOffset createdAt = message.CreatedAt ?? Retention.Time.GetUtcNow();
                db.Add(new InboxKey { Id = id, CreatedAt = createdAt });
                isInserting = true;
                await db.SaveChangesAsync(cancel);
                isInserting = false;
                if (await Retention.RefuseAsync(db, createdAt, cancel) is { } reason)
                {
                    message.Handle.Set(new(reason, RetryAfter: null) { IsDeadLetter = true });
                    return false;
                }
            }

            await effect(cancel);
            if (message.Handle.Delivery?.Decline is not null)
                return false;
            await db.SaveChangesAsync(cancel);
            await transaction.CommitAsync(cancel);
            return true;
        }
        catch (DbUpdateException) when (isInserting)
        {
            if (!await stored.AnyAsync(cancel))
                throw;
            return false;
        }
        finally
        {
            // Otherwise a later SaveChanges would store the changes of a failed effect without the key.
            db.ChangeTracker.Clear();
        }
    }
}
