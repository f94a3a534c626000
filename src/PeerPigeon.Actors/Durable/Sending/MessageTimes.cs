using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Durable;

/// <summary>The rules about the lifetime of this peer's messages, for named ones and for jobs.</summary>
internal static class MessageTimes
{
    /// <summary>
    /// Receipts that have waited for this peer at other members get this long to arrive, before a loaded message counts as expired.
    /// </summary>
    public const long ReceiptGrace = 30_000;

    // No sender is switched off for so long, whereas a dead clock usually starts at an earlier date.
    private const long MaxDowntime = 5 * 365 * TimeSpan.MillisecondsPerDay;

    /// <summary>The milliseconds for which a message was allowed to wait.</summary>
    public static long LifetimeOf(DurableId id, long enqueuedAt) =>
        id.Expires == DurableId.Never ? DurableId.Never : Math.Max(id.Expires - enqueuedAt, 1);

    /// <summary>For an expired message: when its lifetime has passed even if the clock was ahead.</summary>
    /// <remarks>After a start, such a clock looks like downtime. A message whose expiry was skipped may have had all of its lifetime left.</remarks>
    public static long SurelyOverAt(long expires, long finishedAt, long lifetime) =>
        finishedAt > expires + ClockSteps.Tolerance ? finishedAt + lifetime : expires;

    /// <summary>The outcome of a message at its expiry.</summary>
    /// <remarks>No lifetime covers a clock that is wrong by years, as after a dead battery, so such a message must not be evicted.</remarks>
    public static Outcome Expire(Outcome waiting, long age) => age > DurableId.MaxRetention
        ? waiting with { State = QueueState.Dead, Reason = DurableOutbox.ClockAdvanced }
        : waiting with { State = QueueState.Expired };

    /// <summary>The milliseconds to add to the expiry of a loaded message. If it was enqueued with a dead clock, its lifetime starts again.</summary>
    /// <remarks>Sequence numbers never decrease, so one that is far ahead of the time of enqueueing shows that the clock had been reset.</remarks>
    public static long ExtensionOf(DurableId id, long enqueuedAt, long now)
    {
        long age = now - enqueuedAt;
        bool hadDeadClock = age > MaxDowntime || (age > DurableId.MaxRetention && id.Sequence - enqueuedAt > DurableId.MaxRetention);
        return hadDeadClock && id.Expires != DurableId.Never ? age : 0;
    }
}
