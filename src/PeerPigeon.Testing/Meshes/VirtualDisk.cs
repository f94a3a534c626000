using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.TestKit;

/// <summary>The simulated document storage of a peer. Like a state directory, it survives crashes of the peer.</summary>
/// <remarks>A crash loses unfinished writes. It can also happen after a write is stored but before it is acknowledged.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The mesh closes the session, which holds only managed memory.")]
internal class VirtualDisk(Func<DateTimeOffset> now, Action<TimeSpan, Action> schedule)
{
    private Dictionary<(NetworkName Network, ulong Number), StoredEntry> _written = [];
    private Dictionary<(NetworkName Network, long Number), QueueRow> _queue = [];
    private MemoryQueueArchive _archive = new();
    private Session? _session;

    /// <summary>How long reading and writing take; zero: no time.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>Whether there is no room, so that all writes but deletions fail.</summary>
    public bool IsFull { get; set; }

    /// <summary>How many rows of durable messages one read returns.</summary>
    public int QueuePageRows { get; set; } = int.MaxValue;

    /// <summary>When a write last may have been lost, through a crash or a full disk.</summary>
    public DateTimeOffset? FailedAt { get; private set; }

    /// <summary>The number of rows of documents and durable messages.</summary>
    public int Rows => _written.Count + QueueRows;

    /// <summary>The number of rows of durable messages.</summary>
    public int QueueRows => _queue.Count + _archive.Rows.Count();

    /// <summary>How many of them hold a message's content.</summary>
    public int QueueBodies => _queue.Values.Count(row => row.Body is { Length: > 0 });

    /// <summary>Their size.</summary>
    public long QueueBytes =>
        _queue.Values.Sum(row => (long)row.Head!.Length + (row.Body?.Length ?? 0)) + _archive.Rows.Sum(row => (long)row.Head.Length);

    /// <summary>The size of the documents' values and index rows.</summary>
    public long DocumentBytes => _written.Values.Sum(row => row.Index.Length + DocumentSlots.SizeOf(row.Entry!.Entry));

    /// <summary>The versions of a document of the home network that are written, a tombstone included.</summary>
    public IReadOnlyList<DocumentEntry> VersionsOf(string key) =>
        [.. _written.Values.Select(row => row.Entry!.Entry).Where(entry => entry.Kind == DocumentKind.Document && entry.Key.Stored == key)];

    /// <summary>Takes a backup of the stored entries.</summary>
    /// <returns>An action that replaces the disk's contents with the backup.</returns>
    public Action BackUp()
    {
        Dictionary<(NetworkName, ulong), StoredEntry> copy = new(_written);
        Dictionary<(NetworkName, long), QueueRow> queue = new(_queue);
        MemoryQueueArchive archive = _archive.Copy();
        return () =>
        {
            _written = new(copy);
            _queue = new(queue);
            _archive = archive.Copy();
        };
    }

    /// <summary>Opens the disk for a new run of the peer.</summary>
    public IDocumentStorage Open()
    {
        _session = new Session(this, schedule);
        return _session;
    }

    /// <summary>Records a crash: the current run's reads and writes never complete.</summary>
    public void Crash()
    {
        _session?.OnCrashed();
        _session = null;
        FailedAt = now();
    }

    /// <summary>Erases the disk.</summary>
    public void Clear()
    {
        _written = [];
        _queue = [];
        _archive = new();
    }

    protected virtual void OnWriting(NetworkName network, IReadOnlyList<StoredEntry> changes)
    {
    }

    public IReadOnlyList<StoredEntry> ReadAll() => [.. _written.Values];

    public IReadOnlyList<StoredEntry> Read(NetworkName network) =>
        [.. _written.Where(entry => entry.Key.Network == network).Select(entry => entry.Value)];

    public string? Write(NetworkName network, IReadOnlyList<StoredEntry> changes)
    {
        if (IsFull && !changes.All(change => change.IsDeletion))
            return Refuse();
        foreach (StoredEntry change in changes)
        {
            if (change.Entry is null)
                _written.Remove((network, DocumentSlots.NumberOf(change.Slot)));
            else
                _written[(network, DocumentSlots.NumberOf(change.Slot))] = change;
        }

        return null;
    }

    public IReadOnlyList<QueueRow> ReadQueue(NetworkName network) => [.. _queue.Where(row => row.Key.Network == network).Select(row => row.Value)];

    public string? WriteQueue(NetworkName network, IReadOnlyList<QueueRow> changes, bool mayUseReserve, IReadOnlyList<ArchiveBlock>? blocks = null)
    {
        if (IsFull && !mayUseReserve)
            return Refuse();
        foreach (ArchiveBlock block in blocks ?? [])
            _archive.Write(network, block);
        foreach (QueueRow change in changes)
        {
            (NetworkName, long) key = (network, change.Number);
            if (change.Head is null)
                _queue.Remove(key);
            else
                _queue[key] = change with { Body = change.Body ?? _queue.GetValueOrDefault(key)?.Body };
        }

        return null;
    }

    private string Refuse()
    {
        FailedAt = now();
        return "no space left on the disk";
    }

    private sealed class Session(VirtualDisk disk, Action<TimeSpan, Action> schedule) : IIndexedDocumentStorage, IQueueStorage
    {
        private int _operations;
        private TaskCompletionSource? _closed;

        public IQueueArchive Archive => disk._archive;

        private bool IsCurrent => disk._session == this;

        public ValueTask<IReadOnlyList<NetworkName>> ListQueuesAsync() => new([.. disk._queue.Keys.Select(row => row.Network).Distinct().Order()]);

        public ValueTask<IReadOnlyList<QueueRow>> LoadQueueAsync(NetworkName network) => new(ReadQueuePage(network, after: long.MinValue));

        public IReadOnlyList<QueueRow> ReadQueuePage(NetworkName network, long after) =>
            [.. disk.ReadQueue(network).Where(row => row.Number > after).OrderBy(row => row.Number).Take(disk.QueuePageRows)];

        public byte[]? ReadQueueHead(NetworkName network, long number) => disk._queue.GetValueOrDefault((network, number))?.Head;

        public byte[]? ReadQueueBody(NetworkName network, long number) =>
            disk._queue.GetValueOrDefault((network, number))?.Body is { Length: > 0 } body ? body : null;

        public ValueTask<string?> WriteQueueAsync(
            NetworkName network, IReadOnlyList<QueueRow> changes, bool mayUseReserve, IReadOnlyList<ArchiveBlock>? blocks = null) =>
            Do(() => disk.WriteQueue(network, changes, mayUseReserve, blocks));

        public ValueTask<IReadOnlyList<IndexedRow>> LoadIndexAsync(NetworkName network) => Do<IReadOnlyList<IndexedRow>>(() =>
            [.. disk._written.Where(row => row.Key.Network == network)
                .Select(row => new IndexedRow(row.Key.Number, row.Value.Index, row.Value.IsPending))]);

        public ValueTask<IReadOnlyList<NetworkName>> ListNetworksAsync() =>
            new([.. disk._written.Keys.Select(row => row.Network).Distinct().Order()]);

        public StoredEntry? Read(NetworkName network, ulong number) => disk._written.GetValueOrDefault((network, number));

        public IReadOnlyDictionary<ulong, ProvenEntry> ReadEntries(NetworkName network, IReadOnlyCollection<ulong> numbers) =>
            numbers.Distinct().Where(number => Read(network, number)?.Entry is not null)
                .ToDictionary(number => number, number => Read(network, number)!.Entry!);

        public ValueTask<IReadOnlyList<ulong>> FindDamagedAsync(NetworkName network) => new([]);

        public ValueTask<IReadOnlyList<StoredEntry>> LoadAsync(NetworkName network) => Do(() => disk.Read(network));

        public ValueTask<string?> WriteAsync(NetworkName network, IReadOnlyList<StoredEntry> changes)
        {
            if (IsCurrent)
                disk.OnWriting(network, changes);
            return Do(() => disk.Write(network, changes));
        }

        /// <summary>Waits for the reads and writes in progress, as closing a database does.</summary>
        public ValueTask DisposeAsync()
        {
            if (_operations == 0 || !IsCurrent)
                return ValueTask.CompletedTask;
            _closed ??= new TaskCompletionSource();
            return new ValueTask(_closed.Task);
        }

        public void OnCrashed() => _closed?.TrySetResult();

        private ValueTask<T> Do<T>(Func<T> action)
        {
            TaskCompletionSource<T> done = new();
            _operations++;
            InTime(() =>
            {
                T result = action();
                InTime(() => Acknowledge(result));
            });
            return new(done.Task);

            void Acknowledge(T result)
            {
                _operations--;
                done.SetResult(result);
                if (_operations == 0)
                    _closed?.TrySetResult();
            }
        }

        private void InTime(Action action)
        {
            if (disk.Latency == TimeSpan.Zero)
                RunUnlessCrashed(action);
            else
                schedule(disk.Latency / 2, () => RunUnlessCrashed(action));
        }

        private void RunUnlessCrashed(Action action)
        {
            if (IsCurrent)
                action();
        }
    }
}
