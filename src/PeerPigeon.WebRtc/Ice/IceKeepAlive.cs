namespace PeerPigeon.WebRtc;

/// <summary>
/// Schedules the one periodic exchange of a connection whose sides both support it. The sides take turns: the one that answered last asks a little
/// sooner than the one that asked. Each so measures the round trip and renews its consent, and sends often enough for a NAT binding of 30 s.
/// </summary>
/// <remarks>
/// Request and response are STUN Binding messages with only MESSAGE-INTEGRITY, 44 bytes each. They are matched to the connection by their path,
/// so after an unanswered one, ordinary checks take over.
/// </remarks>
internal sealed class IceKeepAlive
{
    /// <summary>Microseconds to wait for the response. An idle mobile radio takes most of a second to wake up.</summary>
    public const long ResponseTimeout = 1_000_000;

    /// <summary>Microseconds from the first unanswered check until the other side counts as gone.</summary>
    public const long RecoveryTimeout = 9_000_000;

    private const long AfterAnswering = 25_000_000;
    private const long AfterAsking = 26_000_000;

    // Separates two sides whose requests have crossed.
    private const long Jitter = 1_000_000;

    private long _latest;

    /// <summary>When to send the next request.</summary>
    public long Due { get; private set; } = Deadline.None;

    /// <summary>A local check was answered.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="random">Decides the jitter.</param>
    public void OnAnswered(long now, ushort random)
    {
        Due = now + AfterAsking + (Jitter * random / ushort.MaxValue);
        _latest = now + (2 * (AfterAsking + Jitter));
    }

    /// <summary>The other side checked the pair in use. A request can be replayed, so it postpones the local check by one turn at most.</summary>
    public void OnAsked(long now) => Due = Math.Min(now + AfterAnswering, _latest);
}
