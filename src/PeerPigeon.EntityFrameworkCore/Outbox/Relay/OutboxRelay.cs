using PeerPigeon.Actors;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Passes the rows of one network to the mesh, and brings them into line with the outcomes of their messages.</summary>
/// <remarks>
/// The table is the record of what has to be sent, and the mesh's queue is only a copy. A relay starts by enqueueing every waiting row again, in
/// order. Their keys make that harmless if the queue has them, and it repairs a queue that was lost, restored or another instance's. It hands
/// events to its <see cref="EventRelay"/>.
/// </remarks>
internal sealed class OutboxRelay : IAsyncDisposable
{
    private const string MissedMember = $"{MeshErrors.UnknownPeer}: its addressees have handled it, but the selection may have other "
        + "members (see log event 1718); retry it to reach those that this peer knows now, or discard it";

    private const int MaxBatches = 256;
    private const long MaxBytes = 16 * 1024 * 1024;

    // So many outcomes are worth a check before the next poll, if rows wait for room in the memory window.
    private const int OutcomesPerCheck = 50;

    private readonly OutboxSender _sender;
    private readonly NetworkName _network;
    private readonly OutboxEnvironment _environment;
    private readonly CancellationTokenSource _ending = new();

    // Each addressee has its own batch, because the search for an unknown one can take seconds.
    private readonly Dictionary<string, (OutboxBatch Batch, Task Run)> _running = new(StringComparer.Ordinal);

    // When each was deferred.
    private readonly Dictionary<RowQueue, long> _deferred = [];
    private QueueQuery? _cancelledPage = new() { State = QueueState.Cancelled, Limit = OutboxTable.PageSize };
    private bool _isReset, _hasFailedRows;

    // Whether the last step has put every pending row into a batch, and has left no other work.
    private bool _hasTakenAll;
    private long _checkedThrough = long.MinValue;
    private long? _checkedAt;
    private int _uncheckedOutcomes, _rowsSinceWindowCheck;
    private volatile bool _hasFullWindow, _hasNews, _isIdle;

    public OutboxRelay(OutboxSender sender, NetworkName network, OutboxLease lease, OutboxEnvironment environment)
    {
        _sender = sender;
        _network = network;
        _environment = environment;
        Events = new(sender, network, lease, environment);
        sender.Peer.QueueView.Finished += OnFinished;
    }

    private enum PendingRead
    {
        All,

        /// <summary>Other rows may wait for a batch to end, or for a delay.</summary>
        Some,

        /// <summary>More rows may be ready.</summary>
        FullPage,
    }

    public EventRelay Events { get; }

    /// <summary>Whether no row of the last steps is still on its way into the mesh. Any thread may ask.</summary>
    public bool IsIdle => _isIdle;

    private QueueCalls Queue => _sender.Peer.OwnQueue;

    /// <summary>Whether the mesh's queue is in memory, so that it gets only the rows that <see cref="MemoryWindow"/> allows.</summary>
    private bool IsInMemory => _sender.View.Runtime.Stores is null;

    private bool IsCheckUrgent => _hasFullWindow && Volatile.Read(ref _uncheckedOutcomes) >= OutcomesPerCheck;

    /// <summary>Whether the mesh has outcomes or other replicas of subscribers since the last call. The poller asks.</summary>
    public bool TakeNews() => Interlocked.Exchange(ref _hasNews, false) || Events.HasOtherReplicas;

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
        _hasFailedRows = kinds.HasFailed;

        Events.BeginStep(kinds);
        bool hasMore = kinds.HasDue && await MaintainAsync(MaintenanceTask.ReleaseDueRows, ReleaseDueAsync);
        hasMore |= kinds.HasRequests && await MaintainAsync(MaintenanceTask.ApplyRequests, ApplyRequestsAsync);
        hasMore |= (kinds.HasEnqueued || kinds.HasFailed) && IsCheckUrgent && await MaintainAsync(MaintenanceTask.RecordOutcomes, CheckOutcomesAsync);
        var hasTakenAll = false;
        if (kinds.HasPending || kinds.HasRequests || kinds.HasDue)
        {
            PendingRead read = await StartBatchesAsync(table, kinds.HasEnqueued, cancel);
            hasMore |= read == PendingRead.FullPage;
            hasTakenAll = read == PendingRead.All;
        }

        if (kinds.HasEnqueued || kinds.HasFailed)
            hasMore |= await MaintainAsync(MaintenanceTask.RecordOutcomes, CheckOutcomesAsync);
        hasMore |= await Events.StepAsync(table, cancel);
        _hasTakenAll = hasTakenAll && !hasMore && !kinds.HasRequests;
        return hasMore;

        Task<bool> MaintainAsync(MaintenanceTask task, Func<OutboxTable, CancellationToken, Task<bool>> run) =>
            _sender.Maintenance.RunAsync(task, table.Context, () => run(table, cancel), cancel);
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
        long now = _environment.Time.GetTimestamp();
        foreach ((string addressee, OutboxBatch batch) in ended)
        {
            _running.Remove(addressee);
            foreach (string topic in batch.DeferredTopics)
                _deferred[new(addressee, topic)] = now;
            if (batch.IsDeferred)
                _deferred[new(addressee)] = now;
        }

        bool hasEnqueuedAll = ended.All(one => one.Batch.Changes.TrueForAll(change => change.State == OutboxState.Enqueued));
        _isIdle = _running.Count == 0 && _deferred.Count == 0;
        return hadTakenAll && hasEnqueuedAll && _isIdle;
    }

    /// <summary>Enqueues rows without reading them. No earlier row may be pending.</summary>
    /// <returns>False if they have to be read.</returns>
    public bool TrySend(List<OutboxMessage> rows)
    {
        bool mayFillWindow = IsInMemory && (_hasFullWindow || _rowsSinceWindowCheck + rows.Count > MemoryWindow.MaxRows);
        if (!_isReset || !_isIdle || mayFillWindow)
            return false;
        _rowsSinceWindowCheck += IsInMemory ? rows.Count : 0;
        StartBatches(rows, skipped: []);
        _hasTakenAll = true;
        return true;
    }

    public async ValueTask DisposeAsync()
    {
        _sender.Peer.QueueView.Finished -= OnFinished;
        await _ending.CancelAsync();
        await Task.WhenAll(_running.Values.Select(running => running.Run));
        _ending.Dispose();
    }

    // Called on the durable actor.
    private void OnFinished(string messageId, MeshException? error)
    {
        _hasNews = true;
        bool needsRefill = Events.OnFinished(messageId, error);
        bool hasRoom = Interlocked.Increment(ref _uncheckedOutcomes) == OutcomesPerCheck && _hasFullWindow;
        if (needsRefill || hasRoom)
            _sender.Wake();
    }

    private Task<bool> ReleaseDueAsync(OutboxTable table, CancellationToken cancel) => table.ReleaseDueAsync(_environment.Time.GetUtcNow(), cancel);

    // Cancelling has freed the keys of these messages, so enqueueing their rows again would send them.
    private async Task MarkCancelledAsync(OutboxTable table, CancellationToken cancel)
    {
        while (_cancelledPage is { } page)
        {
            IReadOnlyList<QueuedMessage> listed = await Queue.ListAsync(page, cancel);
            List<RowHead> rows = await table.ReadEnqueuedAsync([.. listed.Select(message => message.ParentId ?? message.MessageId)], cancel);
            (RowHead Row, QueuedMessage? Message)[] found = await FindMessagesAsync(rows, cancel);
            IEnumerable<RowHead> cancelled = found.Where(one => one.Message?.State == QueueState.Cancelled).Select(one => one.Row);
            await table.UpdateAsync([.. cancelled.Select(row => new RowChange(row, OutboxState.Discarding, row.MessageId))], cancel);
            _cancelledPage = listed.Count == page.Limit ? page with { After = listed[^1].MessageId } : null;
        }
    }

    private Task<(RowHead Row, QueuedMessage? Message)[]> FindMessagesAsync(List<RowHead> rows, CancellationToken cancel) =>
        Task.WhenAll(rows.Select(async row => (row, await Queue.FindAsync(row.MessageId!, cancel))));

    private async Task<PendingRead> StartBatchesAsync(OutboxTable table, bool hasEnqueued, CancellationToken cancel)
    {
        foreach ((RowQueue queue, long since) in _deferred)
        {
            if (_environment.Time.GetElapsedTime(since) >= _environment.Options.RetryDelay)
                _deferred.Remove(queue);
        }

        long room = (IsInMemory ? MemoryWindow.MaxBytes : MaxBytes) - _running.Values.Sum(running => running.Batch.Bytes);
        if (room <= 0 || _running.Count >= MaxBatches)
            return PendingRead.Some;

        RowQueue[] full = IsInMemory && hasEnqueued ? await MemoryWindow.FindFullAsync(table, cancel) : [];
        _hasFullWindow = full.Length > 0;
        _rowsSinceWindowCheck = 0;
        List<RowQueue> skipped = [.. _deferred.Keys, .. full, .. _running.Keys.Select(addressee => new RowQueue(addressee))];
        if (!Events.CanSelect)
            skipped.Add(new RowQueue(StoredAddressee.Subscribers));
        List<OutboxMessage> rows = await table.ReadPendingAsync(skipped, room, cancel);
        bool hasFilledRoom = rows.Sum(row => (long)row.Payload.Length) >= room;
        ILookup<bool, OutboxMessage> byKind = rows.ToLookup(row => row.Addressee == StoredAddressee.Subscribers);
        StartBatches(byKind[false], skipped);
        if (byKind.Contains(true))
        {
            // Nothing wakes the loop for the rows behind these, as the end of a batch does.
            bool hasSelectedAll = await Events.SelectAsync(table, [.. byKind[true]], cancel);
            if (hasFilledRoom || !hasSelectedAll)
                return PendingRead.FullPage;
        }

        if (rows.Count == OutboxTable.PageSize)
            return PendingRead.FullPage;
        return skipped.Count > 0 || hasFilledRoom ? PendingRead.Some : PendingRead.All;
    }

    private void StartBatches(IEnumerable<OutboxMessage> rows, List<RowQueue> skipped)
    {
        foreach (IGrouping<string, OutboxMessage> group in rows.GroupBy(row => row.Addressee, StringComparer.Ordinal))
        {
            OutboxBatch batch = new([.. group], followsDeferredTopic: skipped.Exists(queue => queue.Addressee == group.Key));
            Task run = batch.RunAsync(_sender.Mesh, _network, _ending.Token);
            run.GetAwaiter().OnCompleted(_sender.Signal.WakeWithoutChange);
            _running.Add(group.Key, (batch, run));
            _isIdle = false;
        }
    }

    // A running batch may be about to enqueue a discarded row, so the requests for its addressee wait.
    private async Task<bool> ApplyRequestsAsync(OutboxTable table, CancellationToken cancel)
    {
        List<RowHead> rows = await table.ReadRequestedAsync([.. _running.Keys], cancel);

        // A retry is a new message with the content of the row, so the failed one is purged for it too. That of an event may know more.
        await Task.WhenAll(rows.Where(row => row.MessageId is not null && (row.State == OutboxState.Discarding || !IsEvent(row)))
            .Select(row => Queue.WithdrawAsync(row.MessageId!, cancels: row.State == OutboxState.Discarding, cancel)));
        await DiscardAsync(table, rows.Where(row => row.State == OutboxState.Discarding), cancel);
        ILookup<bool, RowHead> retried = rows.Where(row => row.State == OutboxState.Retrying).ToLookup(row => row.IsSelected);
        await Events.RetryAsync(table, [.. retried[true].Select(row => row.Id)], cancel);
        if (retried.Contains(false))
            await table.RecordWithdrawalAsync(deleted: [], _environment.Time.GetUtcNow(), cancel);
        await UpdateAsync(table, [.. retried[false].Select(row => new RowChange(row, OutboxState.Pending, row.MessageId))], cancel);
        return rows.Count == OutboxTable.PageSize;

        static bool IsEvent(RowHead row) => row.Addressee == StoredAddressee.Subscribers;
    }

    // One page in each interval keeps a large backlog cheap. While pages have outcomes, the next one follows at once.
    private async Task<bool> CheckOutcomesAsync(OutboxTable table, CancellationToken cancel)
    {
        if (!IsCheckUrgent && _checkedAt is { } last && _environment.Time.GetElapsedTime(last) < _environment.Options.PollInterval / 2)
            return false;
        Volatile.Write(ref _uncheckedOutcomes, 0);
        List<RowHead> rows = await table.ReadSentAsync(_checkedThrough, _hasFailedRows, cancel);
        (RowHead Row, QueuedMessage? Message)[] found = await FindMessagesAsync(rows, cancel);

        // After a switch, the answers came from the queue of another network, which knows none of these messages.
        if (_sender.Home != _network)
            return true;
        List<RowHead> handled =
            [.. found.Where(one => one.Message is { State: QueueState.Handled, MayHaveMissedMember: false }).Select(one => one.Row)];
        await DeleteHandledAsync(table, handled, cancel);
        await DiscardAsync(table, found.Where(one => one.Message?.State == QueueState.Cancelled).Select(one => one.Row), cancel);
        RowChange[] changes = [.. found.Select(one => ChangeOf(one.Row, one.Message)).OfType<RowChange>()];
        await UpdateAsync(table, changes, cancel);

        // The row is then the only record of a failure, at every replica.
        await Task.WhenAll(
            changes.Where(change => change.Failure is not null).Select(change => Queue.WithdrawAsync(change.MessageId!, cancels: false, cancel)));

        bool isFull = rows.Count == OutboxTable.PageSize, continues = isFull && handled.Count > 0;
        _checkedThrough = isFull ? rows[^1].Sequence : long.MinValue;
        _checkedAt = continues ? null : _environment.Time.GetTimestamp();
        return continues;
    }

    private static RowChange? ChangeOf(RowHead row, QueuedMessage? copy) => (row.State, copy) switch
    {
        (OutboxState.Enqueued, _) when Failure.IsLost(copy) => new(row, OutboxState.Pending, row.MessageId),
        (_, null) => new(row, OutboxState.Failed, MessageId: null, row.Error),
        (_, { State: QueueState.Handled, MayHaveMissedMember: true }) => new(row, OutboxState.Failed, row.MessageId, MissedMember),
        (_, { State: QueueState.Waiting }) => new(row, OutboxState.Enqueued, row.MessageId, Failure.ErrorOfWaiting(copy)),
        _ when Failure.Of(copy) is { } failure => Fail(row, copy, failure),
        _ => null,
    };

    // The copy of a message to several addressees stays in the queue, because only it knows for which of them it has failed.
    private static RowChange Fail(RowHead row, QueuedMessage copy, Failure failure) =>
        new(row, OutboxState.Failed, row.MessageId, failure.Describe(copy))
        {
            Failure = StoredAddressee.IsForSeveral(row.Addressee) ? null : failure,
        };

    // A retried row may have left a copy with a former sender, which could not tell it from the current one.
    private async Task DeleteHandledAsync(OutboxTable table, List<RowHead> handled, CancellationToken cancel)
    {
        List<Guid> retried = [.. handled.Where(row => row.Retries > 0).Select(row => row.Id)];
        if (retried.Count > 0)
            await table.RecordWithdrawalAsync(retried, _environment.Time.GetUtcNow(), cancel);
        await table.DeleteAsync(handled.ConvertAll(row => row.Id), cancel);
    }

    private async Task DiscardAsync(OutboxTable table, IEnumerable<RowHead> rows, CancellationToken cancel)
    {
        List<RowHead> discarded = [.. rows];
        if (discarded.Count == 0)
            return;
        List<Guid> ids = discarded.ConvertAll(row => row.Id);
        await table.RecordWithdrawalAsync(ids, _environment.Time.GetUtcNow(), cancel);
        await table.FreeKeysAsync(ids, cancel);
        await Events.DiscardAsync(table, [.. discarded.Where(row => row.IsSelected).Select(row => row.Id)], cancel);
        await table.DeleteAsync(ids, cancel);
        discarded.ForEach(row => _environment.Logger.OutboxMessageDiscarded(row.Id, row.Topic));
    }

    private async Task UpdateAsync(OutboxTable table, RowChange[] changes, CancellationToken cancel)
    {
        await table.UpdateAsync([.. changes.Select(table.Fit).Where(change => change.IsEffective)], cancel);
        Array.ForEach(changes, _environment.Log);
    }
}
