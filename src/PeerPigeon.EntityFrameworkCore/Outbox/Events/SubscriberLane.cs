using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Keeps the first deliveries of one subscriber in the mesh's queue. The others stay in the table.</summary>
/// <remarks>Only the memory knows which have a copy. Their keys make it harmless that the next relay enqueues them again.</remarks>
/// <param name="subscriber">Its name.</param>
/// <param name="sender">Has the mesh.</param>
/// <param name="network">The network of the rows.</param>
/// <param name="copies">The copies of all lanes, by their ids in the queue.</param>
/// <param name="environment">The options, the clock and the log.</param>
internal sealed class SubscriberLane(
    string subscriber, OutboxSender sender, NetworkName network, ConcurrentDictionary<string, EventCopy> copies, OutboxEnvironment environment)
{
    public const int MaxCopies = 256;

    private const long MaxBytesOnDisk = 8 * 1024 * 1024;

    private readonly Dictionary<Guid, EventCopy> _window = [];
    private readonly HashSet<string> _deferredTopics = new(StringComparer.Ordinal);
    private long? _deferredAt;
    private bool _isDeferred;

    // When it has fallen to zero, half of the window has finished.
    private int _outcomesUntilRefill;

    public string Subscriber => subscriber;

    /// <summary>Whether the table may have deliveries without a copy.</summary>
    public bool MayHaveMore { get; set; } = true;

    /// <summary>Since when the subscriber has had no replica; null if it has one.</summary>
    public long? AbsentSince { get; set; }

    public bool IsEmpty => _window.Count == 0;

    private TimeProvider Time => environment.Time;

    private long MaxBytes => sender.View.Runtime.Stores is null ? MemoryWindow.MaxBytes : MaxBytesOnDisk;

    /// <summary>Any thread may call it.</summary>
    /// <returns>Whether further deliveries wait for the room that the outcomes have made.</returns>
    public bool OnFinished() => Interlocked.Decrement(ref _outcomesUntilRefill) == 0 && MayHaveMore;

    /// <summary>Enqueues the next deliveries, if half of the window is free.</summary>
    /// <returns>Whether more can follow at once.</returns>
    public async Task<bool> RefillAsync(DeliveryTable table, CancellationToken cancel)
    {
        EndDeferralIfDue();
        long room = MaxBytes - _window.Values.Sum(copy => copy.Bytes);
        if (!MayHaveMore || _isDeferred || _window.Count > MaxCopies / 2 || room < MaxBytes / 2)
            return false;

        (List<(DeliveryRow Part, OutboxMessage Row)> next, MayHaveMore) = await ReadNextAsync(table, room, cancel);
        if (next.Count == 0)
            return false;
        Dictionary<Guid, (DeliveryRow Part, OutboxMessage Row)> byId = next.ToDictionary(one => one.Row.Id);
        OutboxBatch batch = new(next.ConvertAll(one => one.Row), followsDeferredTopic: _deferredTopics.Count > 0)
        {
            Adapt = (row, options) => Adapt(options, byId[row.Id].Part),
        };
        await batch.RunAsync(sender.Mesh, network, cancel);
        foreach (RowChange change in batch.Changes.Where(change => change.State == OutboxState.Enqueued))
        {
            (DeliveryRow part, OutboxMessage row) = byId[change.Row.Id];
            EventCopy copy = new(this, part, row.Topic, change.MessageId!, row.Payload.Length, Time.GetTimestamp());
            _window[part.RowId] = copy;
            copies[copy.MessageId] = copy;
        }

        ExpectOutcomes();
        Defer(batch);
        await RecordRefusalsAsync(table, batch.Changes.FindAll(change => change.Error != change.Row.Error), cancel);
        return MayHaveMore && batch.Changes.Exists(change => change.State != OutboxState.Enqueued);
    }

    /// <summary>The copies that have finished, or that have waited for so long that they may keep failing.</summary>
    public IEnumerable<EventCopy> FindDue() => _window.Values.Where(copy => copy.HasFinished || copy.IsCheckDue(environment));

    /// <summary>Removes a copy whose outcome is stored, or that is lost.</summary>
    public void Forget(EventCopy copy)
    {
        _window.Remove(copy.Part.RowId);
        copies.TryRemove(copy.MessageId, out _);
    }

    /// <summary>Call it when the window has changed.</summary>
    public void ExpectOutcomes()
    {
        int finished = _window.Values.Count(copy => copy.HasFinished);
        Volatile.Write(ref _outcomesUntilRefill, Math.Max((_window.Count / 2) - finished, 1));
        if (MayHaveMore && finished > 0 && finished >= _window.Count / 2)
            sender.Wake();
    }

    /// <summary>Cancels the copies of some deliveries, which are enqueued again for as long as they wait in the table.</summary>
    public async Task WithdrawAsync(Func<DeliveryRow, bool> isMeant, CancellationToken cancel)
    {
        EventCopy[] meant = [.. _window.Values.Where(copy => !copy.IsHandled && isMeant(copy.Part))];
        await Task.WhenAll(meant.Select(copy => sender.Peer.OwnQueue.WithdrawAsync(copy.MessageId, cancels: true, cancel)));
        Array.ForEach(meant, Forget);
        MayHaveMore |= meant.Length > 0;
    }

    private CallOptions Adapt(CallOptions options, DeliveryRow part) => options with
    {
        OnlyFor = To.Subscriber(subscriber),
        DeduplicationKey = FormattableString.Invariant($"{options.ReceiverKey}/{part.Lane:N}/{part.Retries}/{part.ReplayId:N}"),
        ReplayRound = part switch
        {
            { ReplayId: null } => null,
            { BooksAgain: true } => $"{part.ReplayId:N}",
            _ => "",
        },
    };

    private async Task<(List<(DeliveryRow, OutboxMessage)> Next, bool HasMore)> ReadNextAsync(
        DeliveryTable table, long room, CancellationToken cancel)
    {
        int count = MaxCopies - _window.Count;
        Guid[] enqueued = [.. _window.Keys];
        string[] topics = [.. _deferredTopics];
        var page = await table.In(DeliveryState.Waiting, subscriber).Where(part => !enqueued.Contains(part.RowId))
            .Join(table.Messages.Rows, part => part.RowId, row => row.Id, (part, row) => new { Part = part, Row = row })
            .Where(one => one.Row.State != OutboxState.Discarding && !topics.Contains(one.Row.Topic))
            .OrderBy(one => one.Part.Position).ThenBy(one => one.Row.CreatedAt).Take(count)
            .Select(one => new { one.Part, one.Row.Payload.Length })
            .ToListAsync(cancel);
        List<DeliveryRow> chosen = [];
        foreach (var one in page.TakeWhile(_ => room > 0))
        {
            chosen.Add(one.Part);
            room -= one.Length;
        }

        Guid[] ids = [.. chosen.Select(part => part.RowId)];
        List<OutboxMessage> rows = ids.Length == 0 ? [] : await table.Messages.Rows.Where(row => ids.Contains(row.Id)).ToListAsync(cancel);
        List<(DeliveryRow Part, OutboxMessage Row)> next = [.. chosen.Join(rows, part => part.RowId, row => row.Id, (part, row) => (part, row))];

        // The batch takes each for a row of its own.
        next.ForEach(one => one.Row.Error = one.Part.Error);
        return (next, page.Count == count || chosen.Count < page.Count);
    }

    private void Defer(OutboxBatch batch)
    {
        if (!batch.IsDeferred && batch.DeferredTopics.Count == 0)
            return;
        _deferredAt ??= Time.GetTimestamp();
        _deferredTopics.UnionWith(batch.DeferredTopics);
        _isDeferred = batch.IsDeferred;
        MayHaveMore = true;
    }

    private void EndDeferralIfDue()
    {
        if (_deferredAt is not { } since || Time.GetElapsedTime(since) < environment.Options.RetryDelay)
            return;
        _deferredAt = null;
        _deferredTopics.Clear();
        _isDeferred = false;
        MayHaveMore = true;
    }

    /// <summary>Stores why the mesh has refused some deliveries, and that it has now taken others.</summary>
    private async Task RecordRefusalsAsync(DeliveryTable table, List<RowChange> changes, CancellationToken cancel)
    {
        foreach (RowChange[] page in changes.Chunk(OutboxTable.PageSize))
        {
            Dictionary<Guid, RowChange> byId = page.ToDictionary(change => change.Row.Id);
            await table.EditAsync(
                [.. byId.Keys], one => one.Change(subscriber, DeliveryState.Waiting, part => Apply(byId[one.Row.Id], part)), cancel);
        }

        changes.ForEach(environment.Log);

        static DeliveryRow Apply(RowChange change, DeliveryRow part) =>
            part with { State = change.State == OutboxState.Failed ? DeliveryState.Failed : DeliveryState.Waiting, Error = change.Error };
    }
}
