using System.Buffers;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Commits the rows of durable messages in order, and in groups. The changes that one actor message makes share a transaction.</summary>
/// <remarks>
/// A failed commit refuses every new message that is not on the disk yet, so none is stored without its predecessors. All other changes drain the
/// queues: they may use the disk's reserve, and are repeated until they succeed.
/// </remarks>
internal sealed class QueueJournal(IQueueStorage storage, NetworkName network, ScopedClock clock, IActorRef self)
{
    private const int BytesPerCommit = 4 << 20, CacheBytes = 4 << 20, CachedBodies = 4096;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10), MaxDeferral = TimeSpan.FromMilliseconds(10);

    private readonly List<Batch> _batches = [];
    private readonly Dictionary<long, byte[]> _bodies = [];      // those that are not on the disk yet, and the latest that are
    private readonly Queue<(long Row, int Bytes)> _cached = [];
    private readonly ArrayBufferWriter<byte> _head = new();
    private long _lastRow, _lastOldRow, _cachedBytes;
    private bool _isBusy, _hasDeferralTimer;

    /// <summary>Raised with the error of each failed commit.</summary>
    public event Action<string>? Failed;

    /// <summary>Raised before each commit, which may block the actor.</summary>
    public event Action? Committing;

    /// <summary>Raised after each successful commit.</summary>
    public event Action? Committed;

    public IQueueStorage Storage => storage;

    /// <summary>The number of failed commits.</summary>
    public long Failures { get; private set; }

    /// <summary>The error, while not even the reserve can be written; otherwise null.</summary>
    public string? Fault { get; private set; }

    /// <summary>Whether the last commit with new messages has failed.</summary>
    public bool IsFull { get; private set; }

    /// <summary>Whether a commit is running or about to start. A retry after a failure does not count.</summary>
    public bool IsCommitting => _batches.Count > 0 && Fault is null;

    /// <summary>Whether a result of <see cref="Defer"/> is in effect.</summary>
    public bool IsDeferring { get; private set; }

    /// <summary>Whether a message could still be refused.</summary>
    public bool HasNewMessages => _batches.Exists(batch => batch.HasNewMessages);

    private Batch Open
    {
        get
        {
            if (_batches is [] or [.., { IsStarted: true }])
                _batches.Add(new Batch());
            Schedule(_batches[^1]);
            return _batches[^1];
        }
    }

    /// <summary>Keeps new rows from getting the numbers of archived ones. Call it before <see cref="ReadAll"/>.</summary>
    public void ReserveRows(long last)
    {
        _lastRow = last;
        _lastOldRow = last;
    }

    /// <summary>The rows of earlier runs. No row may be added until all have been read.</summary>
    /// <param name="firstPage">The result of <see cref="IQueueStorage.LoadQueueAsync"/>.</param>
    public IEnumerable<QueueRow> ReadAll(IReadOnlyList<QueueRow> firstPage)
    {
        foreach (QueueRow row in storage.ReadAll(network, firstPage))
        {
            _lastRow = Math.Max(_lastRow, row.Number);
            _lastOldRow = _lastRow;
            yield return row;
        }
    }

    /// <summary>Whether an earlier run has added a row.</summary>
    public bool IsOld(long row) => row <= _lastOldRow;

    public long NewRow() => ++_lastRow;

    /// <summary>Until the result is disposed, changes and callbacks wait up to 20 ms for the commit of others.</summary>
    /// <param name="isWanted">False has no effect. A lone change has nothing to wait for.</param>
    public Deferral Defer(bool isWanted = true)
    {
        Deferral deferral = new(this, IsDeferring);
        IsDeferring |= isWanted;
        return deferral;
    }

    /// <summary>Call it before the messages of a call, which then share a transaction however large that gets.</summary>
    public void BeginMessages()
    {
        if (_batches is [.., { Bytes: >= BytesPerCommit }])
            _batches.Add(new Batch());
    }

    /// <summary>Adds a new message.</summary>
    /// <param name="body">Its content; null if the head has it.</param>
    /// <param name="onRefused">Gets the error if it cannot be stored, and must delete the row. Null: it is stored like a change.</param>
    /// <param name="joinsPrevious">Whether it belongs to a call for which <see cref="BeginMessages"/> has been called.</param>
    public void Add(IJournaled row, byte[]? body, Action<string>? onRefused, bool joinsPrevious = false)
    {
        if (!joinsPrevious)
            BeginMessages();
        Put(new Change(row, body, onRefused), QueueQuota.Overhead + (body?.Length ?? 0));
        if (body is not null)
            _bodies[row.Row] = body;
    }

    /// <summary>Saves a row whose body is encoded when its commit starts, as its head is.</summary>
    /// <param name="row">The row.</param>
    /// <param name="encodeBody">Returns its body, or an empty one to delete that.</param>
    /// <param name="addedBytes">The size of the new message in it.</param>
    /// <param name="onRefused">For a new message, as in <see cref="Add"/>. It replaces the row's earlier one.</param>
    public void SaveWithBody(IJournaled row, Func<IJournaled, byte[]> encodeBody, int addedBytes, Action<string>? onRefused)
    {
        // The callbacks of an earlier batch count on its head, so that batch stores the body too.
        for (var index = 0; index < _batches.Count - 1; index++)
        {
            if (_batches[index] is { IsStarted: false } batch && batch.Changes.GetValueOrDefault(row.Row) is { EncodeBody: null } head)
                batch.Changes[row.Row] = head with { EncodeBody = encodeBody };
        }

        Change? earlier = Open.Changes.GetValueOrDefault(row.Row);
        if (earlier?.EncodeBody is null || (onRefused is not null && onRefused != earlier.OnRefused))
            Put(new Change(row, Body: null, onRefused) { EncodeBody = encodeBody }, addedBytes);
        else
            Open.Bytes += addedBytes;
    }

    public void Save(IJournaled row)
    {
        // A spilled message has a new object each time that it is read.
        Dictionary<long, Change> changes = Open.Changes;
        if (!changes.TryGetValue(row.Row, out Change? earlier))
            changes[row.Row] = new(row, Body: null, OnRefused: null);
        else if (earlier.Head is not null && earlier.Head != row)
            changes[row.Row] = earlier with { Head = row };
    }

    public void Save(ArchiveBlock block)
    {
        Batch batch = Open;
        batch.Blocks ??= [];
        batch.Blocks[block.Number] = block;
    }

    /// <summary>Saves a row even if this transaction was going to delete it.</summary>
    public void Undelete(IJournaled row)
    {
        if (Open.Changes.GetValueOrDefault(row.Row)?.Head is null)
            Replace(row.Row, row, hasBody: false);
    }

    /// <summary>Whether a row has a change that is not on the disk yet.</summary>
    public bool IsPending(long row) => _batches.Exists(batch => batch.Changes.ContainsKey(row));

    /// <summary>Whether the next new message would share its transaction with the body of a row.</summary>
    public bool HasOpenBody(long row) => _batches is [.., { IsStarted: false } open] && open.Changes.GetValueOrDefault(row)?.EncodeBody is not null;

    /// <summary>Whether a row has a change that is encoded before the next new message would be.</summary>
    public bool IsInEarlierCommit(long row) => _batches.SkipLast(1).Any(batch => !batch.IsStarted && batch.Changes.ContainsKey(row));

    public void SaveWithoutBody(IJournaled row) => Replace(row.Row, row, hasBody: true);

    public void Delete(long row, bool hasBody) => Replace(row, head: null, hasBody);

    /// <summary>Calls back when all earlier changes are on the disk or have been refused. Callbacks keep their order.</summary>
    public void AfterCommit(Action then) => (_batches is [.., { IsStarted: true } running] ? running : Open).Callbacks.Add(then);

    /// <returns>Null if the body is damaged.</returns>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public byte[]? ReadBody(long row) => _bodies.GetValueOrDefault(row) ?? storage.ReadQueueBody(network, row);

    /// <summary>Reads the fields of a head that follow its kind, with the changes that are not on the disk yet.</summary>
    /// <exception cref="InvalidDataException">
    /// It cannot be read. No caller handles that: the actor restarts and loads all rows again, which reports a damaged one as lost.
    /// </exception>
    public BinaryFieldReader ReadHead(long row) => ReadHead(row, out _);

    /// <inheritdoc cref="ReadHead(long)" />
    public BinaryFieldReader ReadHead(long row, out RowKind kind)
    {
        byte[]? head;
        try
        {
            head = _batches.FindLast(batch => batch.Changes.ContainsKey(row)) is { } pending
                ? Encode(pending.Changes[row].Head)
                : storage.ReadQueueHead(network, row);
        }
        catch (IOException error)
        {
            throw new InvalidDataException($"a stored durable message cannot be read: {error.Message}", error);
        }

        var fields = new BinaryFieldReader(head ?? throw new InvalidDataException($"the row {row} of a stored durable message is damaged"));
        kind = RowKinds.Read(ref fields);
        return fields;
    }

    private void Put(Change change, int bytes)
    {
        Batch batch = Open;
        long row = change.Head!.Row;

        // Heads are encoded when their commit starts, so an earlier batch would store the new head beside the old body.
        foreach (Batch earlier in _batches)
        {
            if (!earlier.IsStarted && earlier.Changes.GetValueOrDefault(row) is { Body: null, EncodeBody: null })
                earlier.Changes.Remove(row);
        }

        batch.Changes[row] = change;
        batch.Bytes += bytes;
    }

    private void Schedule(Batch batch)
    {
        if (!IsDeferring)
        {
            batch.IsDue = true;
            if (!_isBusy)
                clock.Next(Commit);
            _isBusy = true;
        }
        else if (!batch.IsDue && !_hasDeferralTimer)
        {
            _hasDeferralTimer = true;
            clock.Once(_batches, MaxDeferral, EndDeferral);
        }
    }

    private void EndDeferral()
    {
        _hasDeferralTimer = false;
        if (_batches is [.., { IsStarted: false } deferred])
            Schedule(deferred);
    }

    private void Replace(long row, IJournaled? head, bool hasBody)
    {
        _bodies.Remove(row);
        Batch batch = Open;
        batch.Changes[row] = new(head, hasBody ? [] : batch.Changes.GetValueOrDefault(row)?.Body, OnRefused: null);
    }

    private void Commit()
    {
        Committing?.Invoke();
        Batch batch = _batches[0];
        batch.IsStarted = true;
        QueueRow[] rows = [.. batch.Changes.Select(change => new QueueRow(change.Key, Encode(change.Value.Head), change.Value.BodyNow))];
        ArchiveBlock[]? blocks = batch.Blocks?.Values.ToArray();
        bool isEmpty = rows.Length == 0 && blocks is null;
        ValueTask<string?> write = isEmpty ? default : storage.WriteQueueAsync(network, rows, mayUseReserve: !batch.HasNewMessages, blocks);
        if (write.IsCompletedSuccessfully)
            OnCommitted(write.Result);
        else
            write.AsTask().PipeTo(self, useConfigureAwait: true, success: Resume, failure: error => Resume(error.Message));

        object Resume(string? error) => new ActorClock.Due(clock.UnlessStopped(() => OnCommitted(error)));
    }

    public byte[]? Encode(IJournaled? row)
    {
        if (row is null)
            return null;
        _head.ResetWrittenCount();
        if (row.IsGuarded)
            _head.WriteNumber((long)RowKind.Guarded);
        _head.WriteNumber((long)row.Kind);
        row.Write(_head);
        return _head.WrittenSpan.ToArray();
    }

    private void OnCommitted(string? error)
    {
        IsFull = _batches[0].HasNewMessages ? error is not null : IsFull;
        if (error is not null)
        {
            OnFailed(error);
            return;
        }

        Batch batch = _batches[0];
        _batches.RemoveAt(0);
        Fault = null;
        foreach ((long row, Change change) in batch.Changes)
        {
            if (change.Body is { Length: > 0 } body)
                Cache(row, body.Length);
        }

        batch.Callbacks.ForEach(then => then());
        if (batch.Changes.Count > 0)
            Committed?.Invoke();
        _isBusy = _batches.Exists(later => later.IsDue);
        if (_isBusy)
            clock.Next(Commit);
    }

    private void OnFailed(string error)
    {
        Failures++;
        Fault = _batches[0].HasNewMessages ? null : error;
        List<Action<string>> refusals = [];
        foreach (Batch batch in _batches)
        {
            foreach ((long row, Change change) in batch.Changes.Where(change => change.Value.OnRefused is not null).ToArray())
            {
                batch.Changes.Remove(row);
                _bodies.Remove(row);
                refusals.Add(change.OnRefused!);
            }
        }

        // A later change to a refused row must not be written without it, so the deletions join the same transaction.
        foreach (Batch later in _batches.Skip(1))
            _batches[0].Append(later);
        _batches.RemoveRange(1, _batches.Count - 1);
        _batches[0].IsStarted = false;
        _batches[0].IsDue = true;
        _batches[0].Bytes = 0;
        refusals.ForEach(refuse => refuse(error));
        Failed?.Invoke(error);
        clock.Once(this, Fault is null ? TimeSpan.Zero : RetryDelay, Commit);
    }

    private void Cache(long row, int bytes)
    {
        _cached.Enqueue((row, bytes));
        _cachedBytes += bytes;
        while (_cachedBytes > CacheBytes || _cached.Count > CachedBodies)
        {
            (long oldest, int size) = _cached.Dequeue();
            _bodies.Remove(oldest);
            _cachedBytes -= size;
        }
    }

    /// <summary>See <see cref="Defer"/>.</summary>
    public readonly ref struct Deferral(QueueJournal journal, bool wasDeferring)
    {
        public void Dispose() => journal.IsDeferring = wasDeferring;
    }

    private sealed record Change(IJournaled? Head, byte[]? Body, Action<string>? OnRefused)
    {
        public Func<IJournaled, byte[]>? EncodeBody { get; init; }

        public byte[]? BodyNow => EncodeBody is null ? Body : EncodeBody(Head!);
    }

    private sealed class Batch
    {
        public Dictionary<long, Change> Changes { get; } = [];

        public Dictionary<long, ArchiveBlock>? Blocks { get; set; }

        public List<Action> Callbacks { get; } = [];

        public long Bytes { get; set; }

        /// <summary>False while it has only deferred changes.</summary>
        public bool IsDue { get; set; }

        public bool IsStarted { get; set; }

        public bool HasNewMessages => Changes.Values.Any(change => change.OnRefused is not null);

        public void Append(Batch later)
        {
            foreach ((long row, Change change) in later.Changes)
            {
                Change? earlier = change is { Body: null, EncodeBody: null } ? Changes.GetValueOrDefault(row) : null;
                Changes[row] = earlier is null ? change : change with { Body = earlier.Body, EncodeBody = earlier.EncodeBody };
            }

            foreach ((long number, ArchiveBlock block) in later.Blocks ?? [])
            {
                Blocks ??= [];
                Blocks[number] = block;
            }

            Callbacks.AddRange(later.Callbacks);
        }
    }
}
