using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Decides when the messages of a burst wait for the next ones, so that they share packets, and commits at the addressee.</summary>
/// <remarks>As in Nagle's algorithm, a message waits only while an earlier one is unfinished. It must also follow that one closely.</remarks>
/// <param name="onEnded">Called when the waiting messages have to be sent.</param>
internal sealed class BurstGathering(IActorClock clock, Action onEnded)
{
    public const int MaxMessages = 32, LargeBytes = 16 * 1024;

    public static readonly TimeSpan MaxGap = TimeSpan.FromMilliseconds(2), MaxWait = TimeSpan.FromMilliseconds(5);

    private MonotonicTime? _addedAt;

    /// <summary>Whether the unsent messages wait.</summary>
    public bool IsWaiting { get; private set; }

    /// <param name="size">The size of the new message.</param>
    /// <param name="unsent">The number of unsent messages, including the new one.</param>
    /// <param name="hasUnfinished">Whether a message that has been sent has no outcome yet.</param>
    public void OnAdded(int size, int unsent, bool hasUnfinished)
    {
        MonotonicTime now = clock.Now;
        bool followsClosely = now - _addedAt < MaxGap;
        _addedAt = now;

        bool fillsPacket = unsent >= MaxMessages || size >= LargeBytes;
        bool startsWait = followsClosely && hasUnfinished && unsent == 1;
        if (fillsPacket)
            End();
        else if (startsWait)
            Begin();
    }

    public void End()
    {
        if (!IsWaiting)
            return;
        IsWaiting = false;
        onEnded();
    }

    public void Stop()
    {
        IsWaiting = false;
        clock.Cancel(this);
    }

    // The timer of a wait that has ended early serves the next one too, which saves starting a timer for every few messages.
    private void Begin()
    {
        IsWaiting = true;
        if (!clock.IsRunning(this))
            clock.Once(this, MaxWait, End);
    }
}
