using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Migrations;

/// <summary>Converts the work and the events that versions before 0.8.0 stored in a row each to segments of the log.</summary>
/// <remarks>
/// It runs before the queues start. Each step is one transaction, so the next start continues after a crash. Finished work, and events without
/// listed parts, keep their rows, which have the form of the archive's records.
/// </remarks>
internal sealed class WorkMigration(QueueContext context, long lastBlock)
{
    private const int SegmentBytes = 64 * 1024, BytesPerStep = 1 << 20;

    private readonly List<long> _rows = [];      // work and events
    private readonly RowIndex<ValueTuple> _parts = new();      // by the row of their event
    private readonly Dictionary<To, LogSegment> _open = [];
    private readonly List<LogSegment> _segments = [];
    private readonly List<QueueRow> _deletions = [];
    private long _lastRow = lastBlock, _bytes;

    private IQueueStorage Storage => context.Journal.Storage;

    /// <returns>Whether it has changed any row.</returns>
    /// <exception cref="IOException">The disk cannot be read or written. The rows that are left stay as they were.</exception>
    public async ValueTask<bool> RunAsync(IEnumerable<QueueRow> rows)
    {
        Find(rows);
        var hasChanged = false;
        foreach (long row in _rows)
        {
            Convert(row);
            hasChanged |= _deletions.Count > 0;
            if (_bytes >= BytesPerStep)
                await WriteStepAsync();
        }

        if (_deletions.Count > 0)
            await WriteStepAsync();
        return hasChanged;
    }

    private static WorkerLoss LossOf(string reason)
    {
        string? loss = Array.Find([WorkerLosses.Left, WorkerLosses.Silent], one => reason.StartsWith(one, StringComparison.Ordinal));
        WorkerLoss[] stages = [WorkerLoss.Once, WorkerLoss.Twice, WorkerLoss.Culprit];
        return loss is null ? WorkerLoss.None : Array.Find(stages, stage => reason == WorkerLosses.ReasonOf(stage, loss));
    }

    private static void AddJob(Job job, OutgoingMessage old)
    {
        (Progress progress, int index) = job;
        progress.Members |= Bits.Of(index);
        if (old.State == QueueState.Waiting)
            progress.AddWaiting(index, old.IsScheduled && !job.IsOpenPart);
        progress.Failed |= old.IsFailed ? Bits.Of(index) : 0;
        progress.SetWorker(index, old.Worker);
        progress.SetMark(index, new Mark
        {
            Outcome = old.Outcome, Loss = LossOf(old.Outcome.Reason), IsSuspended = old.IsSuspended, NotBefore = old.NotBefore,
            WakesAt = old.NotBefore.At, MaxAttempts = old.MaxAttempts, Rank = old.Id.Sequence, EnqueuedAt = old.EnqueuedAt,
            FinishedAt = old.FinishedAt, Extension = old.Extension, RetryId = old.Id == old.MessageId ? null : old.Id,
            PartId = job.Segment.IsEvent ? old.MessageId : null,
            OrderingKey = job.Segment.IsEvent ? old.OrderingKey : 0,
        });
    }

    // Only the numbers of the outcomes of other parts were kept, so each gets the worst of them, and none counts as handled wrongly.
    private static void AddForgottenParts(LogMessage whole, FanOut old)
    {
        QueueState worst = Array.Find(FanOut.Precedence, state => state != QueueState.Waiting && old.CountOf(state) > 0);
        IEnumerable<To> subscribers = old.Subscribers.Select(To.ParseSubscriber);
        foreach (To subscriber in old.IsOpen ? subscribers.Append(To.Subscribers) : subscribers)
        {
            Progress progress = whole.Segment.GetConsumer(subscriber);
            if (Bits.Has(progress.Members, whole.Index))
                continue;
            progress.Members |= Bits.Of(whole.Index);
            progress.Unlisted |= Bits.Of(whole.Index);
            progress.SetMark(whole.Index, new Mark { Outcome = new(worst == QueueState.Waiting ? QueueState.Rejected : worst) });
        }
    }

    private void Find(IEnumerable<QueueRow> rows)
    {
        foreach (QueueRow row in rows)
        {
            _lastRow = Math.Max(_lastRow, row.Number);
            var fields = new BinaryFieldReader(row.Head);
            RowKind kind = RowKinds.Read(ref fields);
            long parent = kind == RowKind.FanOutPart ? OutgoingMessage.ReadPart(ref fields).ParentRow : 0;
            if (kind == RowKind.FanOut && FanOut.Read(row.Number, ref fields) is { IsEvent: true } whole && whole.From == context.Self)
                _rows.Add(row.Number);
            if (kind is not (RowKind.Outgoing or RowKind.Kept or RowKind.FanOutPart))
                continue;
            if (OutgoingMessage.Read(row.Number, ref fields, static text => text) is not { IsWork: true } old || old.From != context.Self)
                continue;

            // A part whose event is lost is converted by itself, and then fails as damaged.
            if (parent > 0 && _rows.BinarySearch(parent) >= 0)
                _parts.Add(new RowPosition(parent, row.Number));
            else if (old.HasBody)
                _rows.Add(row.Number);
        }
    }

    private void Convert(long row)
    {
        var fields = new BinaryFieldReader(ReadHead(row));
        if (RowKinds.Read(ref fields) == RowKind.FanOut)
            ConvertEvent(FanOut.Read(row, ref fields)!);
        else
            ConvertWork(ReadMessage(row));
    }

    private void ConvertWork(OutgoingMessage old)
    {
        byte[]? content = Open(old.Row, old.Key);
        To selection = old.To.IsForSubscribers ? To.Subscribers : old.To;
        LogMessage message = Append(selection, EntryOf(old.MessageId, old, content, old.KeyHash, old.OrderingKey));
        AddJob(new Job(message.Segment.GetConsumer(old.To), message.Index), old);
    }

    private void ConvertEvent(FanOut old)
    {
        OutgoingMessage[] parts = [.. _parts.WithSequence(old.Row).Select(part => ReadMessage(part.Position.Row))];
        if (parts.Length == 0)
            return;
        OutgoingMessage like = parts.MaxBy(part => part.DueAt)!;
        byte[]? content = Open(old.Row, old.Key);

        // Only the open part has the key of the whole, and only an open event gets further parts.
        long orderingKey = Array.Find(parts, part => part.To == To.Subscribers)?.OrderingKey ?? 0;
        LogMessage whole = Append(To.Subscribers, EntryOf(old.Id, like, content, old.KeyHash, orderingKey));
        foreach (OutgoingMessage part in parts)
        {
            AddJob(new Job(whole.Segment.GetConsumer(part.To), whole.Index), part);
            whole.Entry.FinishedAt = Math.Max(whole.Entry.FinishedAt, part.FinishedAt);
            Delete(part.Row);
        }

        // The fan-out would count them as lost.
        old.Count(QueueState.Waiting, parts.Length);
        AddForgottenParts(whole, old);
    }

    private static LogEntry EntryOf(DurableId id, OutgoingMessage old, byte[]? content, UInt128 keyHash, long orderingKey)
    {
        MessageContent? read = MessageContent.Read(content);
        return new(id, old.Topic)
        {
            Content = read is null ? default : content, Size = (content?.Length ?? 0) + QueueQuota.Overhead, KeyHash = keyHash,
            EnqueuedAt = Math.Min(old.EnqueuedAt, id.Sequence), FinishedAt = old.FinishedAt, OrderingKey = orderingKey, DueAt = old.DueAt,
            MaxAttempts = read?.MaxAttempts ?? 0, WorkTimeout = old.WorkTimeout, Terms = read?.Terms ?? old.Terms,
        };
    }

    private LogMessage Append(To selection, LogEntry entry)
    {
        if (!_open.TryGetValue(selection, out LogSegment? segment) || segment.Length == LogSegment.MaxEntries || segment.BodyBytes >= SegmentBytes)
        {
            segment = new(++_lastRow, entry.Id, selection) { From = context.Self, HasBodyInMemory = true };
            _open[selection] = segment;
            _segments.Add(segment);
        }

        _bytes += entry.Size;
        return new(segment, segment.Add(entry));
    }

    private byte[] ReadHead(long row) =>
        Storage.ReadQueueHead(context.Network, row) ?? throw new IOException($"the row {row} of a stored durable message is damaged");

    private OutgoingMessage ReadMessage(long row)
    {
        var fields = new BinaryFieldReader(ReadHead(row));
        if (RowKinds.Read(ref fields) == RowKind.FanOutPart)
            OutgoingMessage.ReadPart(ref fields);
        return OutgoingMessage.Read(row, ref fields, static text => text)!;
    }

    /// <summary>Reads the body of a row, and deletes the row in this step.</summary>
    /// <returns>Null if it is damaged.</returns>
    private byte[]? Open(long row, ItemKey key)
    {
        Delete(row);
        return context.Cipher.Open(key, Storage.ReadQueueBody(context.Network, row), context.Mesh.Ports.Key!.PublicKey);
    }

    private void Delete(long row)
    {
        _deletions.Add(new QueueRow(row, Head: null, Body: []));
        _bytes += QueueQuota.Overhead;
    }

    private async ValueTask WriteStepAsync()
    {
        IEnumerable<QueueRow> added = _segments.Select(one => new QueueRow(one.Row, context.Journal.Encode(one), SegmentStore.Seal(context, one)));
        QueueRow[] changes = [.. _deletions, .. added];
        _deletions.Clear();
        _segments.Clear();
        _open.Clear();
        _bytes = 0;

        // Once these queues have ended, others may be loading the same network.
        Task<string?> write = Task.FromResult<string?>("the network has changed");
        context.Clock.UnlessStopped(() => write = Storage.WriteQueueAsync(context.Network, changes, mayUseReserve: true).AsTask())();
        if (await write is { } error)
            throw new IOException($"the work and events of an earlier version cannot be converted: {error}");
    }
}
