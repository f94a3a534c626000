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

    /// <summary>Replaces the periodic checks, if both sides agreed on it.</summary>
    public IceKeepAlive? KeepAlive { get; set; }

    /// <summary>The round trip of the pair in use, in microseconds; 0 if unknown.</summary>
    public long RoundTrip { get; set; }

    /// <summary>Checks since the last answer.</summary>
    public int Unanswered { get; private set; }

    /// <summary>When to check next.</summary>
    public long CheckDue => KeepAlive is null || Unanswered > 0 ? OrdinaryCheckDue : Math.Min(OrdinaryCheckDue, KeepAlive.Due);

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
            if (KeepAlive is not null)
            {
                // Silence before the first unanswered check was no sign of trouble.
                return Math.Clamp(
                    LastReceived + Deadline.Micros(options.DeadAfterSilence),
                    _unansweredSince + IceKeepAlive.RecoveryTimeout,
                    _unansweredSince + Math.Max(IceKeepAlive.RecoveryTimeout, Deadline.Micros(options.ConsentTimeout)));
            }

            long lost = Math.Min(LastReceived + Deadline.Micros(options.DeadAfterSilence), _renewedAt + Deadline.Micros(options.ConsentTimeout));
            return IsRoaming || _awaitingResponseSince == Deadline.None
                ? lost
                : Math.Min(lost, _awaitingResponseSince + Deadline.Micros(options.DeadAfterTraffic));
        }
    }

    private long OrdinaryCheckDue =>
        _awaitingResponseSince == Deadline.None || Unanswered > 0 ? _checkAt : Math.Min(_checkAt, _awaitingResponseSince + ResponseTimeout);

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
    /// <returns>Whether only the <see cref="KeepAlive"/> was due.</returns>
    public bool OnChecked(long now)
    {
        bool isKeepAlive = now < OrdinaryCheckDue;
        if (Unanswered++ == 0)
            _unansweredSince = now;
        _checkAt = now + (isKeepAlive ? Math.Max(IceKeepAlive.ResponseTimeout, 2 * RoundTrip) : Deadline.Micros(options.ConsentRetry));
        return isKeepAlive;
    }

    /// <summary>Renews consent after a response to a check.</summary>
    public void Renew(long now)
    {
        _renewedAt = now;
        ResetUnanswered();
        Span<byte> bytes = stackalloc byte[2];
        random(bytes);
        long interval = Deadline.Micros(options.ConsentInterval);
        ushort jitter = BinaryPrimitives.ReadUInt16BigEndian(bytes);
        KeepAlive?.OnAnswered(now, jitter);
        _checkAt = KeepAlive is null ? now + (interval * 8 / 10) + (interval * 4 / 10 * jitter / ushort.MaxValue) : Deadline.None;
    }

    /// <summary>Returns to periodic checks, for an ICE restart.</summary>
    public void EndKeepAlive()
    {
        _checkAt = KeepAlive is null ? _checkAt : 0;
        KeepAlive = null;
    }

    /// <summary>Resets the count of unanswered checks.</summary>
    public void ResetUnanswered()
    {
        Unanswered = 0;
        _unansweredSince = Deadline.None;
    }
}
