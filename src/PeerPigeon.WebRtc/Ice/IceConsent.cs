using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>The consent freshness timers of the selected pair (RFC 7675): when to send a check, and when the pair is disconnected or lost.</summary>
internal sealed class IceConsent(IceOptions options, RandomFill random)
{
    /// <summary>The time in microseconds within which sent data should cause some response.</summary>
    private const long ResponseTimeout = 1_000_000;

    /// <summary>The number of unanswered checks required before a timeout counts, so that a suspended process does not fail on resuming.</summary>
    private const int MinUnanswered = 3;

    private long _renewedAt;
    private long _checkAt = Deadline.None;
    private long _unansweredSince = Deadline.None;
    private long _awaitingResponseSince = Deadline.None;

    /// <summary>When an authenticated datagram was last received, in microseconds.</summary>
    public long LastReceived { get; private set; }

    /// <summary>Whether silence leads to another path: it then counts sooner, and ends the connection later.</summary>
    public bool IsRoaming { get; set; }

    /// <summary>The round trip of the pair in use, in microseconds; 0 if unknown.</summary>
    public long RoundTrip { get; set; }

    /// <summary>Checks since the last answer.</summary>
    public int Unanswered { get; private set; }

    /// <summary>When to check next.</summary>
    public long CheckDue =>
        _awaitingResponseSince == Deadline.None || Unanswered > 0 ? _checkAt : Math.Min(_checkAt, _awaitingResponseSince + ResponseTimeout);

    /// <summary>When the pair counts as disconnected.</summary>
    public long SilentAt => Unanswered < MinUnanswered
        ? Deadline.None
        : Math.Max(_unansweredSince, LastReceived) + DisconnectedAfter;

    /// <summary>When the other side counts as gone.</summary>
    public long LostAt
    {
        get
        {
            if (Unanswered < MinUnanswered)
                return Deadline.None;
            long lost = Math.Min(LastReceived + Deadline.Micros(options.DeadAfterSilence), _renewedAt + Deadline.Micros(options.ConsentTimeout));
            return IsRoaming || _awaitingResponseSince == Deadline.None
                ? lost
                : Math.Min(lost, _awaitingResponseSince + Deadline.Micros(options.DeadAfterTraffic));
        }
    }

    private long DisconnectedAfter => IsRoaming
        ? Math.Max(Deadline.Micros(options.RoamingDisconnectedAfter), 3 * RoundTrip)
        : Deadline.Micros(options.DisconnectedAfter);

    /// <summary>Checks the path no later than <paramref name="time"/>, unless a check is under way.</summary>
    public void CheckBy(long time)
    {
        if (Unanswered == 0)
            _checkAt = Math.Min(_checkAt, time);
    }

    /// <summary>Records an authenticated datagram from the remote peer.</summary>
    public void OnReceived(long now)
    {
        LastReceived = now;
        _awaitingResponseSince = Deadline.None;
    }

    /// <summary>Application data went out: silence is noticed sooner.</summary>
    /// <returns>When a response is overdue; none if one is already awaited.</returns>
    public long OnSent(long now)
    {
        if (_awaitingResponseSince != Deadline.None)
            return Deadline.None;
        _awaitingResponseSince = now;
        return now + ResponseTimeout;
    }

    /// <summary>A consent check went out.</summary>
    public void OnChecked(long now)
    {
        if (Unanswered++ == 0)
            _unansweredSince = now;
        _checkAt = now + Deadline.Micros(options.ConsentRetry);
    }

    /// <summary>Renews consent after a response to a check.</summary>
    public void Renew(long now)
    {
        _renewedAt = now;
        ResetUnanswered();
        Span<byte> bytes = stackalloc byte[2];
        random(bytes);
        long interval = Deadline.Micros(options.ConsentInterval);
        _checkAt = now + (interval * 8 / 10) + (interval * 4 / 10 * BinaryPrimitives.ReadUInt16BigEndian(bytes) / ushort.MaxValue);
    }

    /// <summary>Resets the count of unanswered checks.</summary>
    public void ResetUnanswered() => (Unanswered, _unansweredSince) = (0, Deadline.None);
}
