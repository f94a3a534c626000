using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>Whether the other side still wants our datagrams (RFC 7675): when to ask it, and when its silence counts. Of the pair in use.</summary>
internal sealed class IceConsent(IceOptions options, RandomFill random)
{
    /// <summary>Microseconds in which what was sent should bring an answer of some kind.</summary>
    private const long AnswerTime = 1_000_000;

    /// <summary>How many checks must be unanswered before silence counts: a process that slept is not dead.</summary>
    private const int MinUnanswered = 3;

    private long _renewedAt;
    private long _checkAt = Deadline.None;
    private long _unansweredSince = Deadline.None;
    private long _sentUnheardSince = Deadline.None;

    /// <summary>When the other side last proved to be there, microseconds.</summary>
    public long LastHeard { get; private set; }

    /// <summary>Whether silence leads to another path: it then counts sooner, and ends the connection later.</summary>
    public bool IsRoaming { get; set; }

    /// <summary>The round trip of the pair in use, in microseconds; 0 if unknown.</summary>
    public long RoundTrip { get; set; }

    /// <summary>Checks since the last answer.</summary>
    public int Unanswered { get; private set; }

    /// <summary>When to check next.</summary>
    public long CheckDue => _sentUnheardSince == Deadline.None || Unanswered > 0 ? _checkAt : Math.Min(_checkAt, _sentUnheardSince + AnswerTime);

    /// <summary>When the pair counts as disconnected.</summary>
    public long SilentAt => Unanswered < MinUnanswered
        ? Deadline.None
        : Math.Max(_unansweredSince, LastHeard) + DisconnectedAfter;

    /// <summary>When the other side counts as gone.</summary>
    public long LostAt
    {
        get
        {
            if (Unanswered < MinUnanswered)
                return Deadline.None;
            long lost = Math.Min(LastHeard + Deadline.Micros(options.DeadAfterSilence), _renewedAt + Deadline.Micros(options.ConsentTimeout));
            return IsRoaming || _sentUnheardSince == Deadline.None
                ? lost
                : Math.Min(lost, _sentUnheardSince + Deadline.Micros(options.DeadAfterTraffic));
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

    /// <summary>The other side gave a sign of life.</summary>
    public void Hear(long now)
    {
        LastHeard = now;
        _sentUnheardSince = Deadline.None;
    }

    /// <summary>Application data went out: silence is noticed sooner.</summary>
    /// <returns>When an answer is missed; none if one is waited for already.</returns>
    public long OnSent(long now)
    {
        if (_sentUnheardSince != Deadline.None)
            return Deadline.None;
        _sentUnheardSince = now;
        return now + AnswerTime;
    }

    /// <summary>A consent check went out.</summary>
    public void OnChecked(long now)
    {
        if (Unanswered++ == 0)
            _unansweredSince = now;
        _checkAt = now + Deadline.Micros(options.ConsentRetry);
    }

    /// <summary>The other side agreed: an answer to a check came.</summary>
    public void Renew(long now)
    {
        _renewedAt = now;
        Forgive();
        Span<byte> bytes = stackalloc byte[2];
        random(bytes);
        long interval = Deadline.Micros(options.ConsentInterval);
        _checkAt = now + (interval * 8 / 10) + (interval * 4 / 10 * BinaryPrimitives.ReadUInt16BigEndian(bytes) / ushort.MaxValue);
    }

    /// <summary>Unanswered checks do not count any more.</summary>
    public void Forgive() => (Unanswered, _unansweredSince) = (0, Deadline.None);
}
