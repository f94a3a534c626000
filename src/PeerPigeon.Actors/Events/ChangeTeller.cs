namespace PeerPigeon.Actors;

/// <summary>
/// Notifies the application of changes to one record. While the handler queue is full, only the latest change is kept, and it is always delivered.
/// </summary>
/// <param name="handlers">Where the application's handlers run.</param>
/// <param name="tell">Delivers a change; must not throw.</param>
/// <param name="leftOut">Called for each change that a later one replaced before delivery.</param>
internal sealed class ChangeTeller(IHandlers handlers, Action<DhtChange> tell, Action leftOut)
{
    private DhtChange? _last;

    /// <summary>Queues a change. Only one actor at a time may call this.</summary>
    public void Tell(DhtChange change)
    {
        if (Volatile.Read(ref _last) is null && handlers.TryRun(() => tell(change)))
            return;
        if (Interlocked.Exchange(ref _last, change) is null)
            handlers.Run(() => tell(Interlocked.Exchange(ref _last, null)!));
        else
            leftOut();
    }
}
