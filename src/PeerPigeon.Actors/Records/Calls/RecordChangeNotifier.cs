using PeerPigeon.Actors.Mesh;

namespace PeerPigeon.Actors.Records;

/// <summary>
/// Notifies the application of changes to one record. While the handler queue is full, only the latest change is kept, and it is always delivered.
/// </summary>
/// <param name="handlers">Where the application's handlers run.</param>
/// <param name="notify">Delivers a change; must not throw.</param>
/// <param name="onDropped">Called for each change that a later one replaced before delivery.</param>
internal sealed class RecordChangeNotifier(IHandlers handlers, Action<DhtChange> notify, Action onDropped)
{
    private DhtChange? _last;

    /// <summary>Queues a change. Only one actor at a time may call this.</summary>
    public void Notify(DhtChange change)
    {
        if (Volatile.Read(ref _last) is null && handlers.TryRun(() => notify(change)))
            return;
        if (Interlocked.Exchange(ref _last, change) is null)
            handlers.Run(() => notify(Interlocked.Exchange(ref _last, null)!));
        else
            onDropped();
    }
}
