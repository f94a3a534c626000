using System.Security.Cryptography;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Takes the copies of discarded and retried rows out of this peer's queue, whether or not it still holds the lease.</summary>
/// <remarks>
/// Cancelling a copy needs proof. The mesh remembers its key, so a row that is enqueued under it later counts as cancelled, and is deleted. A
/// missing row is no proof: it may be in the table of another context, or the host may have started with the wrong database.
/// </remarks>
internal sealed class QueueSweep(PeerPigeonMesh peer, bool isDecorated)
{
    private readonly Lock _gate = new();
    private WithdrawalSignal? _signal;
    private bool _isRequested;
    private QueueQuery? _nextPage;

    /// <summary>Whether the queue has anything that could be withdrawn. Only then is the signal worth a query. Any thread may ask.</summary>
    public bool HasCandidates => peer.QueueView.Snapshot.Usage?.Read().Outgoing.Any(queue => queue.Waiting > 0 || queue.Failed > 0) == true;

    /// <summary>Takes the current signal of the home network. Any thread may call it.</summary>
    /// <returns>Whether it has changed, so that a sweep is due.</returns>
    public bool OnSignal(WithdrawalSignal signal)
    {
        lock (_gate)
        {
            bool hasChanged = signal != _signal;
            _signal = signal;
            _isRequested |= hasChanged;
            return hasChanged;
        }
    }

    /// <summary>Checks one page of the queue, if a sweep is due. It can be repeated after an exception.</summary>
    /// <param name="db">The context of the table.</param>
    /// <param name="isSending">Whether this instance holds the lease.</param>
    /// <param name="cancel">Cancels the step.</param>
    /// <returns>Whether it has done work, after which more may be left.</returns>
    public async Task<bool> StepAsync(DbContext db, bool isSending, CancellationToken cancel)
    {
        _nextPage ??= TakeRequest();
        if (_nextPage is not { } page)
            return false;

        IReadOnlyList<QueuedMessage> listed = await peer.OwnQueue.ListAsync(page, cancel);
        IEnumerable<string> ids = listed.Where(message => message.HasContent).Select(message => message.ParentId ?? message.MessageId);
        List<Copy> copies = [];
        foreach (string id in ids.Distinct(StringComparer.Ordinal))
        {
            if (await ReadAsync(id, cancel) is { } copy)
                copies.Add(copy);
        }

        if (copies.Count > 0)
            await WithdrawStaleAsync(db, copies, isSending, cancel);
        _nextPage = listed.Count == page.Limit ? page with { After = listed[^1].MessageId } : null;
        return true;
    }

    // A page of payloads could take 200 MiB.
    private static string HashOf(ReadOnlySpan<byte> payload) => Convert.ToHexString(SHA256.HashData(payload));

    private QueueQuery? TakeRequest()
    {
        lock (_gate)
        {
            bool isRequested = _isRequested;
            _isRequested = false;
            return isRequested ? new QueueQuery { Limit = OutboxTable.PageSize } : null;
        }
    }

    private async Task WithdrawStaleAsync(DbContext db, List<Copy> copies, bool isSending, CancellationToken cancel)
    {
        List<Guid> ids = copies.ConvertAll(copy => copy.RowId);
        HashSet<Guid> gone = await Withdrawals.FindTombstonesAsync(db, ids, cancel);
        IQueryable<OutboxMessage> rows = db.AllRows<OutboxMessage>().AsNoTracking();
        HashSet<Guid> retried =
            await rows.Where(row => ids.Contains(row.Id) && row.Retries > 0 && row.IsSelected == null).Select(row => row.Id).ToHashSetAsync(cancel);
        foreach (Copy copy in copies)
        {
            if (gone.Contains(copy.RowId))
                await peer.OwnQueue.WithdrawAsync(copy.MessageId, cancels: true, cancel);
            else if (retried.Contains(copy.RowId))
                await WithdrawRetriedAsync(rows, copy, isSending, cancel);
        }
    }

    // A copy does not show which retry it belongs to. If it waits with the row's present content, it may be the current one, and does no harm.
    private async Task WithdrawRetriedAsync(IQueryable<OutboxMessage> rows, Copy copy, bool isSending, CancellationToken cancel)
    {
        Guid id = copy.RowId;
        OutboxMessage? row = await rows.SingleOrDefaultAsync(one => one.Id == id, cancel);
        if (row is null || row.MessageId == copy.MessageId)
            return;

        // The relay may have enqueued this very copy, and not yet recorded its id.
        bool mayBeUnrecorded = isSending && row.State == OutboxState.Pending;
        bool isRenewed = row.CreatedAt.ToUnixTimeMilliseconds() != copy.CreatedAt.ToUnixTimeMilliseconds();

        // An application's decorator may have changed the payload on its way into the queue.
        bool isReplaced = !isDecorated && HashOf(row.Payload) != copy.PayloadHash;
        bool isOutdated = isRenewed || isReplaced;
        if (isOutdated || !mayBeUnrecorded)
            await peer.OwnQueue.WithdrawAsync(copy.MessageId, cancels: isOutdated, cancel);
    }

    /// <returns>Null if no outbox has enqueued the message.</returns>
    private async Task<Copy?> ReadAsync(string messageId, CancellationToken cancel)
    {
        QueuedContent content;
        try
        {
            content = await peer.OwnQueue.GetContentAsync(messageId, cancel);
        }
        catch (MeshException error) when (error.Code is MeshErrors.NotFound or MeshErrors.BadContent)
        {
            return null;
        }

        // An application may pass a received key on, but only an outbox sets the creation time.
        if (content is not { DeduplicationKey: { } key, CreatedAt: { } createdAt } || !OutboxKey.TryParse(key, out Guid rowId))
            return null;
        return new Copy(messageId, rowId, createdAt, HashOf(content.Payload.Span));
    }

    /// <summary>A message in this peer's queue that was made from a row.</summary>
    private sealed record Copy(string MessageId, Guid RowId, DateTimeOffset CreatedAt, string PayloadHash);
}
