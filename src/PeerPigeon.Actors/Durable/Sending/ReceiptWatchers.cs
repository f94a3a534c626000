using PeerPigeon.Actors.Common;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Tells those who wait for the outcomes of this peer's messages.</summary>
internal sealed class ReceiptWatchers(QueueContext context)
{
    private readonly Dictionary<DurableId, TaskCompletionSource> _watched = [];

    /// <summary>Whether a caller awaits a receipt.</summary>
    public bool HasWaiters => _watched.Count > 0;

    /// <summary>Whether <see cref="Notify"/> can have an effect.</summary>
    public bool IsWatched => HasWaiters || context.Queue.IsFinishObserved;

    public ReceiptState Watch(DurableId id)
    {
        _watched.TryAdd(id, new TaskCompletionSource());
        return new(_watched[id].Task);
    }

    /// <param name="id">A message that has a new outcome.</param>
    /// <param name="error">What waiting for its receipt gives; null for a success.</param>
    public void Notify(DurableId id, MeshException? error)
    {
        if (_watched.Remove(id, out TaskCompletionSource? watcher))
            watcher.SetResult();
        if (context.Queue.IsFinishObserved)
            context.Journal.AfterCommit(() => context.Queue.OnFinished(id, error));
    }

    public void End()
    {
        foreach (TaskCompletionSource watcher in _watched.Values)
            watcher.SetResult();
        _watched.Clear();
    }
}
