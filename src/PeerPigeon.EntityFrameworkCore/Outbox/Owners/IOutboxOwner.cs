using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The room or the declared mesh whose rows an <see cref="OutboxSender"/> sends. It decides where rows may go, and is thread-safe.</summary>
internal interface IOutboxOwner
{
    /// <summary>The name of the room; null for a declared mesh.</summary>
    string? Name { get; }

    /// <inheritdoc cref="OutboxMessage.Room" />
    string? Room { get; }

    /// <summary>Whether a new row is <see cref="OutboxMessage.IsEarly"/>.</summary>
    bool IsEarly { get; }

    /// <summary>False if it is known to have no rows in other networks.</summary>
    bool MayHaveForeignRows { get; }

    /// <summary>Whether its rows have been deleted, so that nothing more may be stored for it.</summary>
    bool IsDeleted { get; }

    AsyncServiceScope CreateScope();

    /// <exception cref="InvalidOperationException">The outbox must not use this home network.</exception>
    void RequireNetwork(NetworkName home);

    /// <param name="db">The context that gets a message.</param>
    /// <param name="scope">The services of the caller.</param>
    /// <exception cref="InvalidOperationException">No relay would send the message from the database of the context.</exception>
    void RequireRelay(DbContext db, IServiceProvider scope);

    /// <summary>The rows that the application may read and change.</summary>
    IQueryable<OutboxMessage> RowsOf(DbContext db, NetworkName home);

    /// <summary>Records in a database that it sends in a network.</summary>
    /// <inheritdoc cref="RequireNetwork" path="/exception" />
    Task RegisterAsync(DbContext db, NetworkName home, CancellationToken cancel);
}
