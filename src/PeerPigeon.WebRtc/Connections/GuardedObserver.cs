namespace PeerPigeon.WebRtc;

/// <summary>
/// Wraps the application's connection observer, so that an exception from it closes only that connection and never stops the engine.
/// </summary>
/// <param name="onError">Receives its exceptions.</param>
internal sealed class GuardedObserver(IPeerConnectionObserver observer, Action<Exception> onError)
{
    private int _isMuted;

    /// <summary>Suppresses all further callbacks. Thread-safe.</summary>
    /// <returns>False if it was already muted.</returns>
    public bool TryMute() => Interlocked.Exchange(ref _isMuted, 1) == 0;

    /// <summary>Invokes a callback on the observer, unless muted.</summary>
    public void Notify(Action<IPeerConnectionObserver> callback)
    {
        if (Volatile.Read(ref _isMuted) != 0)
            return;
        try
        {
            callback(observer);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            onError(e);
        }
    }

    /// <summary>Delivers a message without the closure allocation of <see cref="Notify"/>.</summary>
    public void OnMessage(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary)
    {
        if (Volatile.Read(ref _isMuted) != 0)
            return;
        try
        {
            observer.OnMessage(channel, message, isBinary);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            onError(e);
        }
    }
}
