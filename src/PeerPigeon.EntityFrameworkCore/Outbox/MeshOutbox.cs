using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Saves durable messages in the application's database, in the same transaction as its own rows. It is thread-safe.</summary>
/// <remarks>
/// A hosted service sends each saved message until it is handled, and only then deletes its row. A message never expires, and can arrive twice,
/// so receive it with <see cref="MeshInbox{TContext}"/>. If the scope that has resolved the outbox or the context has a
/// <see cref="CurrentRoom"/>, a call works for that room, and sees only its messages.
/// </remarks>
/// <typeparam name="TContext">The context that has the outbox.</typeparam>
public sealed class MeshOutbox<TContext>
    where TContext : DbContext
{
    // Room for the deduplication key and the creation time.
    private static readonly KeyValuePair<string, string>[] ReservedHeaders = [new("key", new(' ', 125)), new("created", new(' ', 121))];

    private readonly OutboxService<TContext> _service;
    private readonly OutboxScope _scope;

    internal MeshOutbox(OutboxService<TContext> service, OutboxScope scope)
    {
        _service = service;
        _scope = scope;
    }

    /// <summary>Adds a message for the current home network to a context. The next <c>SaveChanges</c> stores it with the other changes.</summary>
    /// <remarks>
    /// If the call is inside a transaction that is rolled back, no later <c>SaveChanges</c> stores the message. The check for a relay cannot
    /// detect one that has stopped for good, a copy of the database on another server, or a database or schema that only the user name or a
    /// connection interceptor selects.
    /// </remarks>
    /// <param name="db">The context that has the changes which the message reports. It must use a database that a relay reads.</param>
    /// <param name="to">As in <see cref="IPeerPigeonMesh.EnqueueAsync"/>. It is resolved when the message is sent.</param>
    /// <param name="topic">Tokens separated by dots.</param>
    /// <param name="value">The value, of at most 1 MiB. It is serialized at once, so it cannot contain a key that the database generates.</param>
    /// <param name="options">
    /// As in <see cref="IPeerPigeonMesh.EnqueueAsync"/>. With a <see cref="CallOptions.DeduplicationKey"/>, the call queries the context,
    /// and adds nothing if its database already has that key for the addressee and topic. The query is synchronous, so finish the context's
    /// other queries first. If two contexts add one key at the same time, the second <c>SaveChanges</c> throws <c>DbUpdateException</c>.
    /// </param>
    /// <returns>The <see cref="OutboxMessage.Id"/> of the message, or of the earlier one with its key.</returns>
    /// <exception cref="MeshException">The topic is not valid, or the value cannot be serialized or is too large.</exception>
    /// <exception cref="ArgumentException">The options have more than 126 headers, or 16,128 bytes of them.</exception>
    /// <exception cref="InvalidOperationException">
    /// The home network is "global", and no option has chosen that; or it is more open than the database remembers it; or a convention
    /// of the context has made a column too short; or no relay reads its database; or the outbox sends in rooms, and the call has
    /// none, or one that was deleted; or the value has an entity whose key is not generated yet.
    /// </exception>
    /// <example>
    /// <code>
    /// app.MapPost("/readings", async (Reading reading, AppDbContext db, MeshOutbox&lt;AppDbContext&gt; outbox) =>
    /// {
    ///     db.Add(reading);
    ///     outbox.Add(db, To.Name("office"), "readings", reading);
    ///     await db.SaveChangesAsync();
    /// });
    /// </code>
    /// </example>
    public Guid Add<T>(TContext db, To to, string topic, T value, CallOptions? options = null) =>
        Add(db, StoredAddressee.Format(to, to.IsAll), topic, value, options);

    /// <summary>Adds a message for every member of a selection, as <see cref="IPeerPigeonMesh.EnqueueAllAsync"/> sends it.</summary>
    /// <remarks>
    /// Its row stays until all have handled it. A retry sends it to all members that match then. The row fails if the sender's member list may
    /// be incomplete, or turns out to have lacked a member. Outside a managed network, that is always so at a leaf, so send from a server.
    /// </remarks>
    /// <inheritdoc cref="Add{T}(TContext, To, string, T, CallOptions)" />
    public Guid AddForAll<T>(TContext db, To to, string topic, T value, CallOptions? options = null) =>
        Add(db, StoredAddressee.Format(to, isForAll: !to.IsSingle), topic, value, options);

    /// <summary>A query for the messages that are not handled yet. Unlike the entity set, it has only those of the caller's room.</summary>
    /// <param name="db">Any instance of the context.</param>
    public IQueryable<OutboxMessage> GetMessages(TContext db)
    {
        OutboxSender sender = SenderOf(db);
        sender.PrepareTables(db);
        return sender.Owner.RowsOf(db, sender.Home).Where(row => row.State != OutboxState.Handled).AsNoTracking();
    }

    /// <summary>Sends a failed message again, and an event only to the subscribers for which it has failed.</summary>
    /// <param name="db">Any instance of the context. The database changes at once, without <c>SaveChanges</c>.</param>
    /// <param name="id">The <see cref="OutboxMessage.Id"/> of the message.</param>
    /// <param name="renew">
    /// Sets its creation time to now, so that an inbox no longer finds it too old. If it did run long ago, it may run again.
    /// </param>
    /// <param name="cancellationToken">Cancels the update.</param>
    /// <returns>False if there is no such message, or it has not failed.</returns>
    public async Task<bool> RetryAsync(TContext db, Guid id, bool renew = false, CancellationToken cancellationToken = default) =>
        await RetryAsync(db, GetMessages(db).Where(row => row.Id == id), renew, payload: null, cancellationToken) > 0;

    /// <summary>Sends all failed messages again, in their order.</summary>
    /// <returns>The number of those messages.</returns>
    /// <inheritdoc cref="RetryAsync(TContext, Guid, bool, CancellationToken)" />
    public Task<int> RetryAllAsync(TContext db, bool renew = false, CancellationToken cancellationToken = default) =>
        RetryAsync(db, GetMessages(db), renew, payload: null, cancellationToken);

    /// <summary>Sends a failed message again with a corrected value, as after a version of the sender that wrote unreadable ones.</summary>
    /// <remarks>It keeps its key, so an inbox that has handled the former value ignores it.</remarks>
    /// <param name="db">Any instance of the context. The database changes at once, without <c>SaveChanges</c>.</param>
    /// <param name="id">The <see cref="OutboxMessage.Id"/> of the message.</param>
    /// <param name="value">The new value, of at most 1 MiB.</param>
    /// <param name="serializer">The default is the serializer of the mesh.</param>
    /// <param name="cancellationToken">Cancels the update.</param>
    /// <returns>False if there is no such message, or it has not failed.</returns>
    /// <exception cref="MeshException">The value cannot be serialized, or is too large.</exception>
    public async Task<bool> ReplaceAsync<T>(
        TContext db, Guid id, T value, PayloadSerializer? serializer = null, CancellationToken cancellationToken = default)
    {
        IQueryable<OutboxMessage> message = GetMessages(db).Where(row => row.Id == id);
        if (await message.Select(row => row.Topic).SingleOrDefaultAsync(cancellationToken) is not { } topic)
            return false;
        TopicPayload payload = Payloads.Create(topic, value, SenderOf(db).View.Serializer.Or(serializer));
        return await RetryAsync(db, message, renew: false, payload.Bytes.ToArray(), cancellationToken) > 0;
    }

    /// <summary>Gives up a message: the outbox cancels it, and deletes its row. One that is already on its way may still be handled.</summary>
    /// <remarks>Its deduplication key is free at once. A message that <paramref name="db"/> has not saved yet is taken out of it.</remarks>
    /// <param name="db">Any instance of the context. The database changes at once, without <c>SaveChanges</c>.</param>
    /// <param name="id">The <see cref="OutboxMessage.Id"/> of the message.</param>
    /// <param name="cancellationToken">Cancels the update.</param>
    /// <returns>False if there is no such message.</returns>
    public async Task<bool> DiscardAsync(TContext db, Guid id, CancellationToken cancellationToken = default)
    {
        IQueryable<OutboxMessage> message = GetMessages(db).Where(row => row.Id == id);
        OutboxSender sender = SenderOf(db);
        string network = sender.Home.WireName;
        bool isUnsaved = TrackedRows.FindUnsaved(db, id) is not null;
        if (isUnsaved)
            TrackedRows.Detach(db, id);

        // No relay may ever come for a row of another network.
        bool isForeign = await db.DeleteAsync(message.Where(row => row.Network != network), cancellationToken) > 0;
        if (isForeign)
        {
            await db.DeleteAsync(db.AllRows<DeliveryRow>().Where(row => row.RowId == id), cancellationToken);
            await CallerKeys.FreeAsync(db, [id], cancellationToken);
        }

        bool isFound = isForeign || await RowRequests.DiscardAsync(db, message, [id], cancellationToken) > 0;
        sender.Wake();
        return isFound || isUnsaved;
    }

    private OutboxSender SenderOf(TContext db) => _service.SenderOf(_scope, db ?? throw new ArgumentNullException(nameof(db))).Sender;

    private Guid Add(TContext db, string addressee, string topic, object? value, CallOptions? options)
    {
        ArgumentNullException.ThrowIfNull(db);
        ArgumentNullException.ThrowIfNull(topic);
        options ??= CallOptions.Default;
        (OutboxSender sender, IServiceProvider scope) = _service.SenderOf(_scope, db);
        ApplicableOptions.CheckDurableMessage(options);
        if (MessageHeaders.Validate([.. options.Headers, .. ReservedHeaders]) is { } error)
            throw new ArgumentException($"with the two headers of the outbox, {error}", nameof(options));
        if (Scheduling.FindConflict(options, StoredAddressee.IsWork(addressee)) is { } conflict)
            throw new MeshException(MeshErrors.BadContent, conflict);

        NetworkName home = sender.Home;
        sender.Owner.RequireNetwork(home);

        GeneratedKeys.Require(db, value);
        TopicPayload payload = Payloads.Create(topic, value, sender.View.Serializer.Or(options.Serializer));
        DateTimeOffset now = _service.Time.GetUtcNow();
        long dueAt = Scheduling.DueTimeOf(options, now.ToUnixTimeMilliseconds());
        DateTimeOffset? dueTime = dueAt == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(dueAt);
        OutboxMessage row = new()
        {
            Id = _service.NewId(),
            Network = home.WireName,
            Addressee = addressee,
            Topic = Topics.Normalize(topic),
            Payload = payload.Bytes.ToArray(),
            CreatedAt = dueTime ?? now,
            DueAt = dueTime,
            OrderingKey = options.OrderingKey,
            State = dueTime is null ? OutboxState.Pending : OutboxState.Scheduled,
            Options = OutboxColumns.FitOptions(db, StoredOptions.Of(options, payload)),
            Room = sender.Owner.Room,
            IsEarly = sender.Owner.IsEarly ? true : null,
        };
        OutboxColumns.RequireRoom(db, row);
        sender.PrepareTables(db);
        sender.Owner.RequireRelay(db, scope);
        sender.Saved.Watch(db);
        if (options.DeduplicationKey is { } key)
            return CallerKeys.Add(db, row, key, sender.MayHaveFormerReplicas(db));
        TrackedRows.Add(db, row);
        return row.Id;
    }

    private async Task<int> RetryAsync(TContext db, IQueryable<OutboxMessage> rows, bool renew, byte[]? payload, CancellationToken cancel)
    {
        int count = await RowRequests.RetryAsync(db, rows, renew ? _service.Time.GetUtcNow() : null, payload, cancel);
        SenderOf(db).Wake();
        return count;
    }
}
