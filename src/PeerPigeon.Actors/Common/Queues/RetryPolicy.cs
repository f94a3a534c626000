namespace PeerPigeon.Actors.Common;

/// <summary>The attempt limits and delays of durable messages. They are the same for named messages and for work.</summary>
internal static class RetryPolicy
{
    /// <summary>After this many failed attempts, a failure is no longer treated as brief.</summary>
    public const int PersistentFailures = 3;

    /// <summary>While first attempts are waiting, retries get one in so many slots.</summary>
    public const int RetryShareDivisor = 4;

    public const string TimeLimitRemedy = "raise WorkTimeout at the sender, or set CallOptions.CancelOnWorkTimeout = false "
        + "to let the receiver finish; then cancel the message and enqueue it again";

    /// <summary>How long a receiver may run before it is reported, and no longer holds back other topics.</summary>
    public static readonly TimeSpan LongRun = TimeSpan.FromMinutes(5);

    /// <summary>How long a handler may take to return after its token was cancelled. Delivery then continues without it.</summary>
    public static readonly TimeSpan CancellationGrace = TimeSpan.FromSeconds(5);

    public static readonly TimeSpan DefaultMaxDelay = TimeSpan.FromMinutes(1);

    public static string LongRunReason { get; } = $"its receiver has been running for more than {LongRun.TotalMinutes:0} minutes";

    /// <summary>The delay after a failed attempt: one second, doubling up to a limit.</summary>
    /// <param name="limit">Null for <see cref="DefaultMaxDelay"/>.</param>
    public static TimeSpan Backoff(int failures, TimeSpan? limit = null) =>
        TimeSpan.FromSeconds(Math.Min(Math.Pow(2, failures - 1), (limit ?? DefaultMaxDelay).TotalSeconds));

    /// <summary>The slots that retries may fill while first attempts are waiting.</summary>
    public static int RetryShareOf(int slots) => slots / RetryShareDivisor;

    /// <summary>The lower of two attempt limits, where 0 is none.</summary>
    public static int LimitOf(int first, int? second) => first > 0 && second > 0 ? Math.Min(first, second.Value) : Math.Max(first, second ?? 0);

    public static bool IsExhausted(int attempts, int limit) => limit > 0 && attempts >= limit;
}
