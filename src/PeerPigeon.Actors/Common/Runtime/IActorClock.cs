namespace PeerPigeon.Actors.Common;

/// <summary>The clock and timers that an actor provides to its components. Callbacks run on the actor, never concurrently with a message.</summary>
internal interface IActorClock : IMeshClock
{
    /// <summary>
    /// Calls <paramref name="then"/> after <paramref name="delay"/>, at once if that is not positive. A key has one timer: a new one takes its place.
    /// </summary>
    void Once(object key, TimeSpan delay, Action then);

    /// <summary>Calls <paramref name="then"/> at every end of <paramref name="interval"/>.</summary>
    void Every(object key, TimeSpan interval, Action then);

    /// <summary>Calls <paramref name="then"/> after the messages that are already in the actor's mailbox. Thread-safe.</summary>
    void Next(Action then);

    /// <summary>Whether a timer with this key is active.</summary>
    bool IsRunning(object key);

    void Cancel(object key);
}
