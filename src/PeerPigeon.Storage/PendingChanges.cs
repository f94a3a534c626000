using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>One record store's changes that are not on disk yet. The store's actor adds them, and the writer thread takes them.</summary>
internal sealed class PendingChanges
{
    private readonly Lock _gate = new();
    private Dictionary<DhtKey, ProvenRecord?> _changes = [];
    private TaskCompletionSource<string?>? _requested;
    private TaskCompletionSource<string?>? _writing;

    public int Count
    {
        get
        {
            lock (_gate)
                return _changes.Count;
        }
    }

    /// <summary>A later change of the same key takes the place of an earlier one.</summary>
    public void Add(DhtKey key, ProvenRecord? record)
    {
        lock (_gate)
            _changes[key] = record;
    }

    /// <summary>Finds the change of a key that the writer has not taken; the record is null for a removal.</summary>
    public bool TryGet(DhtKey key, out ProvenRecord? record)
    {
        lock (_gate)
            return _changes.TryGetValue(key, out record);
    }

    /// <summary>Completes when the changes so far are written.</summary>
    /// <param name="isFirst">Whether this is the first commit request for these changes, so that the caller must notify the writer.</param>
    public ValueTask<string?> WhenWritten(out bool isFirst)
    {
        lock (_gate)
        {
            isFirst = _changes.Count > 0 && _requested is null;
            if (_changes.Count == 0)
                return _writing is null ? new((string?)null) : new(_writing.Task);
            _requested ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return new(_requested.Task);
        }
    }

    /// <summary>Fails the waiting commit request. The changes stay pending.</summary>
    public void Refuse(string error)
    {
        TaskCompletionSource<string?>? waiting;
        lock (_gate)
        {
            waiting = _requested;
            _requested = null;
        }

        waiting?.SetResult(error);
    }

    /// <summary>Takes the pending changes for writing. Call <see cref="Finish"/> afterwards.</summary>
    public IReadOnlyDictionary<DhtKey, ProvenRecord?> Take()
    {
        lock (_gate)
        {
            Dictionary<DhtKey, ProvenRecord?> taken = _changes;
            _changes = [];
            _writing = _requested;
            _requested = null;
            return taken;
        }
    }

    /// <summary>Completes the waiting commit request. After an error, the changes are pending again unless newer ones replaced them.</summary>
    public void Finish(IReadOnlyDictionary<DhtKey, ProvenRecord?> taken, string? error)
    {
        TaskCompletionSource<string?>? waiting;
        lock (_gate)
        {
            waiting = _writing;
            _writing = null;
            if (error is not null)
            {
                foreach ((DhtKey key, ProvenRecord? record) in taken)
                    _changes.TryAdd(key, record);
            }
        }

        waiting?.SetResult(error);
    }
}
