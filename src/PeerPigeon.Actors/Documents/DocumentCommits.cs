using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Commits entries to the storage in batches.</summary>
/// <remarks>
/// Remote entries are visible before they are committed; they form the backlog, which is retried after a failure. A local write becomes visible only
/// once it is durable, and is refused if its commit fails. After a failure each write is committed separately, so that a deletion does not fail
/// because other entries do not fit.
/// </remarks>
/// <param name="index">Encodes the index that is read at startup.</param>
/// <param name="isPending">Whether no other member is known to have an entry.</param>
/// <param name="self">Gets <see cref="Committed"/>.</param>
/// <param name="memory">Limits the backlog and each commit.</param>
internal sealed class DocumentCommits(
    IDocumentStorage storage, DocumentTable table, EntryIndex index, Func<EntryHead, bool> isPending, IActorClock clock, IActorRef self,
    MemoryBudget memory)
{
    // The maximum size of the entries that one commit loads: those of the backlog, and those that a write replaces.
    private const long BytesPerCommit = 4 << 20;

    // After a failure the backlog is written in batches of this many places. The size doubles with each success, until commits are back to normal.
    private const int MinRecoveryBatch = 16, MaxRecoveryBatch = 4096;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10), ReportEvery = TimeSpan.FromMinutes(1);

    private readonly CommitBacklog _backlog = new(table.Network);
    private readonly LinkedList<LocalWrite> _writes = [];
    private Committed? _inFlight;
    private Committed? _completing;     // the commit whose callbacks are running; their changes share the next commit
    private MonotonicTime _reportedAt = MonotonicTime.MinValue;
    private int _recoveryBatch = MinRecoveryBatch;
    private bool _isFailing, _isPaused, _isStopped, _isBacklogNext;

    /// <summary>Raised with the error when a commit fails, at most once a minute.</summary>
    public event Action<string>? Failed;

    /// <summary>Whether the backlog is so large that no more entries should be accepted from other members.</summary>
    public bool IsBehind => _backlog.Bytes > Math.Min(4 * BytesPerCommit, memory.BufferBytes);

    /// <summary>Whether a commit is running or about to start. A retry after a failure does not count.</summary>
    public bool IsBusy => _inFlight is not null || IsBacklogReady;

    private bool IsBacklogReady => _backlog.Count > 0 && !_isPaused;

    private bool MayBegin => _inFlight is null && _completing is null && !_isStopped;

    /// <summary>Handles a version that was added to the table.</summary>
    public void OnAdded(EntryHead head)
    {
        if (head.IsOnDisk)
            _backlog.Remove(head);
        else
            Rewrite(head);
    }

    /// <summary>Handles a version that was removed from the table.</summary>
    public void OnDropped(EntryHead head)
    {
        bool wasInCommit = _completing?.Erased.Remove(head) == true;
        if (wasInCommit && _completing!.Error is null)
            _backlog.Remove(head);
        else
            Change(head, isKept: false);
    }

    /// <summary>Keeps the row of a version that has just been dropped, until <see cref="OnDropped"/> is called for it again.</summary>
    public void KeepRow(EntryHead head) => _backlog.Remove(head);

    /// <summary>Queues the row of a version in the table to be written again.</summary>
    public void Rewrite(EntryHead head) => Change(head, isKept: true);

    /// <summary>Writes entries that are added to the table only once they are durable.</summary>
    /// <param name="entries">The entries, written atomically.</param>
    /// <param name="replaced">The versions they replace, which the same commit erases.</param>
    /// <param name="then">Called with null on success, or with the error.</param>
    public void Write(IReadOnlyList<EntryHead> entries, IReadOnlyList<EntryHead> replaced, Action<MeshProtocol.Refused?> then)
    {
        _writes.AddLast(new LocalWrite(entries, replaced, then));
        Begin();
    }

    /// <summary>Stops committing and fails all pending writes.</summary>
    public void End(string reason)
    {
        LocalWrite[] waiting = [.. _completing?.Writes ?? [], .. _inFlight?.Writes ?? [], .. _writes];
        _completing = null;
        _inFlight = null;
        _isStopped = true;
        _writes.Clear();
        foreach (LocalWrite write in waiting)
            write.Then(new MeshProtocol.Refused(MeshErrors.Internal, reason));
    }

    /// <summary>A commit has ended.</summary>
    public void OnCommitted(Committed commit)
    {
        if (commit != _inFlight)
            return;      // a stale result from before a restart, or from another home network
        Finish(commit);
        Begin();
    }

    private void Finish(Committed commit)
    {
        _inFlight = null;
        _completing = commit;
        if (commit.Error is null)
            OnWritten(commit);
        else
            OnFailed(commit, commit.Error);
        _completing = null;
    }

    // The commit starts after the current message, so that all of its changes share one commit.
    private void Change(EntryHead head, bool isKept)
    {
        _backlog.Set(head, isKept);
        if (_inFlight is null && _completing is null && _backlog.Count == 1)
            clock.Next(Begin);
    }

    private void OnWritten(Committed commit)
    {
        if (commit.Backlog.Count > 0)
            _recoveryBatch = Math.Min(2 * _recoveryBatch, MaxRecoveryBatch);
        if (_backlog.Count == 0 || _recoveryBatch >= MaxRecoveryBatch)
            _isFailing = false;
        foreach ((EntryHead head, _) in commit.Backlog.Where(change => change.IsKept && change.Head.IsHeld))
            table.Cache.OnDisk(head);
        while (commit.Writes.TryDequeue(out LocalWrite? write))
        {
            foreach (EntryHead head in write.Entries)
                head.IsOnDisk = true;
            write.Then(null);
            foreach (EntryHead head in write.Entries)
            {
                // Another member's version may have come meanwhile, and have replaced it.
                if (head.IsHeld)
                    table.Cache.OnDisk(head);
                else
                    _backlog.Set(OccupantOf(head) ?? head, isKept: OccupantOf(head) is not null);
            }
        }

        foreach (EntryHead survivor in commit.Erased.Where(head => head.IsHeld))
            _backlog.Set(survivor, isKept: true);
    }

    private void OnFailed(Committed commit, string error)
    {
        _isFailing = true;
        _recoveryBatch = MinRecoveryBatch;
        if (clock.Now - _reportedAt >= ReportEvery)
        {
            _reportedAt = clock.Now;
            Failed?.Invoke(error);
        }

        foreach (EntryHead head in commit.WereOnDisk)
            table.Cache.OnDisk(head);
        _backlog.Return(commit.Backlog);
        if (commit.Writes.Count == 1 && commit.Backlog.Count == 0)
            commit.Writes.Dequeue().Then(new MeshProtocol.Refused(MeshErrors.StoreFull, error));
        else if (commit.Writes.Count == 0)
            Pause();
        foreach (LocalWrite write in commit.Writes.Reverse())
            _writes.AddFirst(write);
        commit.Writes.Clear();
    }

    private void Pause()
    {
        _isPaused = true;
        clock.Once(this, RetryDelay, () =>
        {
            _isPaused = false;
            Begin();
        });
    }

    private void Begin()
    {
        // Synchronous completions are handled in this loop rather than by recursion.
        while (MayBegin && (_writes.Count > 0 || IsBacklogReady))
        {
            Committed commit = new(this);
            _inFlight = commit;
            ValueTask<string?> write = storage.WriteAsync(table.Network, Collect(commit));
            if (!write.IsCompletedSuccessfully)
            {
                write.AsTask().PipeTo(self, useConfigureAwait: true, success: commit.With, failure: error => commit.With(error.Message));
                return;
            }

            Finish(commit.With(write.Result));
        }
    }

    private List<StoredEntry> Collect(Committed commit)
    {
        Dictionary<DocumentSlot, StoredEntry> rows = [];
        HashSet<ulong> places = [];

        // While recovering from a failure, commits alternate between the backlog and a single local write.
        _isBacklogNext = _isFailing && !_isBacklogNext && IsBacklogReady;
        if (!_isBacklogNext)
            CollectWrites(commit, rows, places, maxWrites: _isFailing ? 1 : int.MaxValue);
        if (!_isFailing || commit.Writes.Count == 0)
        {
            int count = Math.Min(_isFailing ? _recoveryBatch : int.MaxValue, memory.EntriesPerCommit);
            commit.Backlog.AddRange(_backlog.Take(count, BytesPerCommit, places, deletionsFirst: _isFailing));
        }

        foreach ((EntryHead head, bool isKept) in commit.Backlog)
        {
            DocumentSlot slot = head.SlotIn(table.Network);
            if (!isKept)
                rows[slot] = new(slot, Entry: null, IsPending: false);
            else if (table.Cache.Find(head) is { } entry)
                rows[slot] = RowOf(head, entry, isPending(head));
        }

        return [.. rows.Values];
    }

    private void CollectWrites(Committed commit, Dictionary<DocumentSlot, StoredEntry> rows, HashSet<ulong> places, int maxWrites)
    {
        long replacedBytes = 0;
        while (commit.Writes.Count < maxWrites && _writes.First?.Value is { } write)
        {
            _writes.RemoveFirst();
            commit.Writes.Enqueue(write);
            foreach (EntryHead occupant in write.Entries.Select(OccupantOf).OfType<EntryHead>())
                Erase(occupant);

            // Erased versions stay readable until the commit completes, so they must be in memory. The backlog erases those that do not fit,
            // unless erasing is all that the write does.
            foreach (EntryHead replaced in write.Replaced.Where(head => head.IsHeld))
            {
                replacedBytes += replaced.Size;
                if (replacedBytes <= BytesPerCommit || write.Entries.Count == 0)
                    Erase(replaced);
            }

            foreach (EntryHead head in write.Entries)
            {
                places.Add(head.DocumentPlaceIn(table.Network));
                rows[head.SlotIn(table.Network)] = RowOf(head, head.Entry!, isPending: head.Kind != DocumentKind.Note);
            }
        }

        void Erase(EntryHead head)
        {
            if (table.Cache.Find(head) is null || commit.Erased.Contains(head))
                return;
            commit.Erased.Add(head);
            if (head.IsOnDisk)
                commit.WereOnDisk.Add(head);
            head.IsOnDisk = false;
            places.Add(head.DocumentPlaceIn(table.Network));
            DocumentSlot slot = head.SlotIn(table.Network);
            rows.TryAdd(slot, new StoredEntry(slot, Entry: null, IsPending: false));
        }
    }

    private StoredEntry RowOf(EntryHead head, ProvenEntry entry, bool isPending) =>
        new(head.SlotIn(table.Network), entry, isPending) { Index = storage is IIndexedDocumentStorage ? index.Encode(head) : [] };

    // The version in the table that uses the same row. Only versions without causality share a row.
    private EntryHead? OccupantOf(EntryHead head) =>
        head.Causality is null ? table.Entries.At(head.Place).FirstOrDefault(held => held.Causality is null) : null;

    /// <summary>A commit and its result.</summary>
    internal sealed class Committed(DocumentCommits owner) : IDeadLetterSuppression
    {
        public DocumentCommits Owner => owner;

        public Queue<LocalWrite> Writes { get; } = new();

        public List<(EntryHead Head, bool IsKept)> Backlog { get; } = [];

        /// <summary>Versions in the table whose rows it erases.</summary>
        public HashSet<EntryHead> Erased { get; } = [];

        public List<EntryHead> WereOnDisk { get; } = [];

        public string? Error { get; private set; }

        public Committed With(string? error)
        {
            Error = error;
            return this;
        }
    }

    internal sealed record LocalWrite(IReadOnlyList<EntryHead> Entries, IReadOnlyList<EntryHead> Replaced, Action<MeshProtocol.Refused?> Then);
}
