using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Passes the rows of one network to the mesh, and brings them into line with the outcomes of their messages.</summary>
/// <remarks>
/// The table is the record of what has to be sent, and the mesh's queue is only a copy. A relay starts by enqueueing every waiting row again, in
/// order. Their keys make that harmless if the queue has them, and it repairs a queue that was lost, restored or another instance's.
/// </remarks>
internal sealed class OutboxRelay(IPeerPigeonMesh mesh, NetworkName network, OutboxEnvironment environment, Maintenance maintenance, Action wake)
    : IAsyncDisposable
{
    /// <summary>A receiver remembers only the state of an outcome, and repeats that if its receipt has not arrived.</summary>
    public const string UnknownReason = "the reason has not reached this peer; a retry shows it again";

    private const string MissedMember = $"{MeshErrors.UnknownPeer}: its addressees have handled it, but the selection may have other "
        + "members (see log event 1718); retry it to reach those that this peer knows now, or discard it";

    private const int MaxBatches = 256;
    private const long MaxBytes = 16 * 1024 * 1024;

    private readonly CancellationTokenSource _ending = new();

    // Each addressee has its own batch, because the search for an unknown one can take seconds.
    private readonly Dictionary<string, (OutboxBatch Batch, Task Run)> _running = new(StringComparer.Ordinal);

    // When each was deferred. Without a topic, the whole addressee is.
    private readonly Dictionary<(string Addressee, string? Topic), long> _deferred = [];
    private readonly DueRows _due = new(environment);
    private QueueQuery? _cancelledPage = new() { State = QueueState.Cancelled, Limit = OutboxTable.PageSize };
    private bool _isReset, _isResumed;

    // Whether the last step has put every pending row into a batch, and has left no other work.
    private bool _hasTakenAll;
    private long _checkedThrough = long.MinValue;
    private long? _checkedAt;

    private enum PendingRead
    {
        All,

        /// <summary>Other rows may wait for a batch to end, or for a delay.</summary>
        Some,

        /// <summary>More rows may be ready.</summary>
        FullPage,
    }

    /// <summary>Whether the mesh's queue is in memory, so that it gets only the rows that <see cref="MemoryWindow"/> allows.</summary>
    public bool IsInMemory { get; init; }

    /// <summary>Does a bounded amount of work, so that the lease is renewed in time. It can be repeated after an exception.</summary>
    /// <returns>Whether more work is ready.</returns>
    public async Task<bool> StepAsync(OutboxTable table, RowKinds kinds, CancellationToken cancel)
    {
        if (!_isReset && kinds.HasEnqueued)
        {
            await MarkCancelledAsync(table, cancel);
            _isReset = !await table.ResetSomeAsync(cancel);
            return true;
        }

        _isReset = true;

        // Later rows of their ordering keys must not overtake them.
        if (!_isResumed && kinds.HasFailed)
        {
            _isResumed = !await table.ResumeUnreadAsync(cancel);
            return true;
        }

        _isResumed = true;

        bool mayHaveReleased = kinds.HasScheduled && await MaintainAsync(MaintenanceTask.ReleaseDueRows, _due.ReleaseAsync);
        bool hasMore = kinds.HasRequests && await MaintainAsync(MaintenanceTask.ApplyRequests, ApplyRequestsAsync);
        var hasTakenAll = false;
        if (kinds.HasPending || kinds.HasRequests || mayHaveReleased)
        {
            PendingRead read = await StartBatchesAsync(table, kinds.HasEnqueued, cancel);
            hasMore |= read == PendingRead.FullPage;
            hasTakenAll = read == PendingRead.All;
        }

        if (kinds.HasEnqueued || kinds.HasFailed)
            hasMore |= await MaintainAsync(MaintenanceTask.RecordOutcomes, CheckOutcomesAsync);
        _hasTakenAll = hasTakenAll && !hasMore && !kinds.HasRequests;
        return hasMore;

        Task<bool> MaintainAsync(MaintenanceTask task, Func<OutboxTable, CancellationToken, Task<bool>> run) =>
            maintenance.RunAsync(task, table.Context, () => run(table, cancel), cancel);
    }

    /// <summary>Stores the results of the batches that have ended. Call it before reading the kinds for a step.</summary>
    /// <returns>True if this has completed the work of the last step: every row that it has found is enqueued.</returns>
    public async Task<bool> RecordBatchesAsync(OutboxTable table, CancellationToken cancel)
    {
        bool hadTakenAll = _hasTakenAll;
        _hasTakenAll = false;
        (string Addressee, OutboxBatch Batch)[] ended =
            [.. _running.Where(one => one.Value.Run.IsCompleted).Select(one => (one.Key, one.Value.Batch))];
        await UpdateAsync(table, [.. ended.SelectMany(one => one.Batch.Changes)], cancel);
        long now = environment.Time.GetTimestamp();
        foreach ((string addressee, OutboxBatch batch) in ended)
        {
            _running.Remove(addressee);
            foreach (string topic in batch.DeferredTopics)
                _deferred[(addressee, topic)] = now;
            if (batch.IsDeferred)
                _deferred[(addressee, null)] = now;
        }

        bool hasEnqueuedAll = ended.All(one => one.Batch.Changes.TrueForAll(change => change.State == OutboxState.Enqueued));
        return hadTakenAll && hasEnqueuedAll && _running.Count == 0 && _deferred.Count == 0;
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await Task.WhenAll(_running.Values.Select(running => running.Run));
        _ending.Dispose();
    }

    private static string? CodeOf(string? error) => error?.Split(':', 2)[0];

    // Cancelling has freed the keys of these messages, so enqueueing their rows again would send them.
    private async Task MarkCancelledAsync(OutboxTable table, CancellationToken cancel)
    {
        while (_cancelledPage is { } page)
        {
            IReadOnlyList<QueuedMessage> listed = await mesh.Queue.ListAsync(page, cancel);
            List<RowHead> rows = await table.ReadEnqueuedAsync([.. listed.Select(message => message.ParentId ?? message.MessageId)], cancel);
            (RowHead Row, QueuedMessage? Message)[] found = await FindMessagesAsync(rows, cancel);
            IEnumerable<RowHead> cancelled = found.Where(one => one.Message?.State == QueueState.Cancelled).Select(one => one.Row);
            await table.UpdateAsync([.. cancelled.Select(row => new RowChange(row, OutboxState.Discarding, row.MessageId))], cancel);
            _cancelledPage = listed.Count == page.Limit ? page with { After = listed[^1].MessageId } : null;
        }
    }

    private Task<(RowHead Row, QueuedMessage? Message)[]> FindMessagesAsync(List<RowHead> rows, CancellationToken cancel) =>
        Task.WhenAll(rows.Select(async row => (row, await mesh.Queue.FindAsync(row.MessageId!, cancel))));

    private async Task<PendingRead> StartBatchesAsync(OutboxTable table, bool hasEnqueued, CancellationToken cancel)
    {
        foreach (((string, string?) key, long since) in _deferred)
        {
            if (environment.Time.GetElapsedTime(since) >= environment.Options.RetryDelay)
                _deferred.Remove(key);
        }

        long room = (IsInMemory ? MemoryWindow.MaxBytes : MaxBytes) - _running.Values.Sum(running => running.Batch.Bytes);
        if (room <= 0 || _running.Count >= MaxBatches)
            return PendingRead.Some;

        List<(string Addressee, string? Topic)> waiting = [.. _deferred.Keys];
        if (IsInMemory && hasEnqueued)
            waiting.AddRange(await MemoryWindow.FindFullAsync(table, cancel));
        bool skipsRows = _running.Count > 0 || waiting.Count > 0;
        List<OutboxMessage> rows = await table.ReadPendingAsync(
            [.. _running.Keys, .. waiting.Where(key => key.Topic is null).Select(key => key.Addressee)],
            [.. waiting.Where(key => key.Topic is not null).Select(key => OutboxTable.TopicOf(key.Addressee, key.Topic!))],
            room, cancel);
        foreach (IGrouping<string, OutboxMessage> group in rows.GroupBy(row => row.Addressee, StringComparer.Ordinal))
        {
            OutboxBatch batch = new([.. group], followsDeferredTopic: waiting.Exists(key => key.Addressee == group.Key));
            Task run = batch.RunAsync(mesh, network, _ending.Token);
            run.GetAwaiter().OnCompleted(wake);
            _running.Add(group.Key, (batch, run));
        }

        if (rows.Count == OutboxTable.PageSize)
            return PendingRead.FullPage;
        bool hasFilledRoom = _running.Values.Sum(running => running.Batch.Bytes) >= room;
        return skipsRows || hasFilledRoom ? PendingRead.Some : PendingRead.All;
    }

    // A running batch may be about to enqueue a discarded row, so the requests for its addressee wait.
    private async Task<bool> ApplyRequestsAsync(OutboxTable table, CancellationToken cancel)
    {
        List<RowHead> rows = await table.ReadRequestedAsync([.. _running.Keys], cancel);

        // A retry is a new message with the content of the row, so the failed one is purged for it too.
        await Task.WhenAll(rows.Where(row => row.MessageId is not null)
            .Select(row => mesh.Queue.WithdrawAsync(row.MessageId!, cancels: row.State == OutboxState.Discarding, cancel)));
        await DiscardAsync(table, rows.Where(row => row.State == OutboxState.Discarding), cancel);
        if (rows.Exists(row => row.State == OutboxState.Retrying))
            await table.RecordWithdrawalAsync(deleted: [], environment.Time.GetUtcNow(), cancel);
        await UpdateAsync(
            table, [.. rows.Where(row => row.State == OutboxState.Retrying).Select(row => new RowChange(row, OutboxState.Pending, row.MessageId))],
            cancel);
        return rows.Count == OutboxTable.PageSize;
    }

    // One page in each interval keeps a large backlog cheap. While pages have outcomes, the next one follows at once.
    private async Task<bool> CheckOutcomesAsync(OutboxTable table, CancellationToken cancel)
    {
        if (_checkedAt is { } last && environment.Time.GetElapsedTime(last) < environment.Options.PollInterval / 2)
            return false;
        List<RowHead> rows = await table.ReadSentAsync(_checkedThrough, cancel);
        (RowHead Row, QueuedMessage? Message)[] found = await FindMessagesAsync(rows, cancel);

        // After a switch, the answers came from the queue of another network, which knows none of these messages.
        if (mesh.OriginalNetworkName != network)
            return true;
        List<RowHead> handled =
            [.. found.Where(one => one.Message is { State: QueueState.Handled, MayHaveMissedMember: false }).Select(one => one.Row)];
        await DeleteHandledAsync(table, handled, cancel);
        await DiscardAsync(table, found.Where(one => one.Message?.State == QueueState.Cancelled).Select(one => one.Row), cancel);
        await NoteHandlersAsync(table, found, cancel);
        await UpdateAsync(table, [.. found.Select(one => ChangeOf(one.Row, one.Message)).OfType<RowChange>()], cancel);

        bool isFull = rows.Count == OutboxTable.PageSize, continues = isFull && handled.Count > 0;
        _checkedThrough = isFull ? rows[^1].Sequence : long.MinValue;
        _checkedAt = continues ? null : environment.Time.GetTimestamp();
        return continues;
    }

    private Task NoteHandlersAsync(OutboxTable table, (RowHead Row, QueuedMessage? Message)[] found, CancellationToken cancel)
    {
        DateTimeOffset now = environment.Time.GetUtcNow();
        return table.NoteHandlersAsync(
            found.Where(one => EventProgress.IsWorthNoting(one.Message, now)).ToDictionary(one => one.Row.Id, one => one.Message!.HandledBy), cancel);
    }

    private static RowChange? ChangeOf(RowHead row, QueuedMessage? message) => (row.State, message) switch
    {
        (OutboxState.Enqueued, null or { State: QueueState.Expired } or { State: QueueState.Rejected, Reason: DurableOutbox.OwnCopyDamaged }) =>
            new(row, OutboxState.Pending, row.MessageId),
        (_, { State: QueueState.Handled, MayHaveMissedMember: true }) => new(row, OutboxState.Failed, row.MessageId, MissedMember),
        (OutboxState.Enqueued, { State: QueueState.Rejected }) => Fail(row, MeshErrors.Rejected, message),
        (OutboxState.Enqueued, { State: QueueState.Dead }) => Fail(row, MeshErrors.Dead, message),
        (OutboxState.Enqueued, { State: QueueState.Waiting }) => new(row, OutboxState.Enqueued, row.MessageId, FailureOf(message)),
        (OutboxState.Failed, { State: QueueState.Waiting }) => new(row, OutboxState.Enqueued, row.MessageId),
        (OutboxState.Failed, null) => new(row, OutboxState.Failed, MessageId: null, row.Error),
        _ => null,
    };

    // Without an attempt limit such a message never fails, and a worker that handles other messages in between does not report it.
    private static string? FailureOf(QueuedMessage waiting) => waiting switch
    {
        { PartialFailure: { } failure } => failure,
        { Attempts: >= RetryPolicy.PersistentFailures, Failure: not FailureKind.Postponed, Reason: var reason } => reason,
        _ => null,
    };

    private static RowChange Fail(RowHead row, string code, QueuedMessage message) =>
        new(row, OutboxState.Failed, row.MessageId, $"{code}: {message.Reason ?? UnknownReason}");

    // A retried row may have left a copy with a former sender, which could not tell it from the current one.
    private async Task DeleteHandledAsync(OutboxTable table, List<RowHead> handled, CancellationToken cancel)
    {
        List<Guid> retried = [.. handled.Where(row => row.Retries > 0).Select(row => row.Id)];
        if (retried.Count > 0)
            await table.RecordWithdrawalAsync(retried, environment.Time.GetUtcNow(), cancel);
        await table.DeleteAsync(handled.ConvertAll(row => row.Id), cancel);
    }

    private async Task DiscardAsync(OutboxTable table, IEnumerable<RowHead> rows, CancellationToken cancel)
    {
        List<RowHead> discarded = [.. rows];
        if (discarded.Count == 0)
            return;
        List<Guid> ids = discarded.ConvertAll(row => row.Id);
        await table.RecordWithdrawalAsync(ids, environment.Time.GetUtcNow(), cancel);
        await table.FreeKeysAsync(ids, cancel);
        await table.DeleteAsync(ids, cancel);
        discarded.ForEach(row => environment.Logger.OutboxMessageDiscarded(row.Id, row.Topic));
    }

    private async Task UpdateAsync(OutboxTable table, RowChange[] changes, CancellationToken cancel)
    {
        // The log gets the whole error, also if its column is too short.
        await table.UpdateAsync([.. changes.Select(table.Fit).Where(change => change.IsEffective)], cancel);
        foreach ((RowHead row, OutboxState state, _, string? error) in changes)
        {
            if (state == OutboxState.Failed && row.State != state)
                environment.Logger.OutboxMessageFailed(row.Id, row.Topic, error!);
            else if (error is not null && state == OutboxState.Enqueued && row.Error is null)
                environment.Logger.OutboxMessageFailing(row.Id, row.Topic, error);
            else if (error is not null && state != OutboxState.Enqueued && CodeOf(error) != CodeOf(row.Error))
                environment.Logger.OutboxMessageDeferred(row.Id, row.Topic, error);
        }
    }
}
