namespace PeerPigeon.WebRtc;

/// <summary>The state of a candidate pair (RFC 8445 §6.1.2.6).</summary>
internal enum IcePairState
{
    /// <summary>Another pair of its foundation is tried first.</summary>
    Frozen,
    Waiting,
    InProgress,
    Succeeded,
    Failed,
}

/// <summary>The credentials of both sides between two restarts.</summary>
internal sealed record IceSession(IceCredentials Local, IceCredentials Remote);

/// <summary>An ICE candidate pair: a remote candidate and the local base. All host interfaces are one base, because there is one socket.</summary>
internal sealed class IcePair(IcePath path, IceCandidate remote, IceSession session)
{
    // Unanswered consent checks repeat every 500 ms, so this matches answers that a slow line has queued for up to 12 s.
    private const int MaxTransactions = 24;

    private readonly IceTransaction[] _transactions = new IceTransaction[MaxTransactions];
    private int _next;

    public IcePath Path { get; } = path;

    public IceSession Session { get; } = session;

    public IceCandidate Remote { get; set; } = remote;

    public ulong Priority { get; set; }

    /// <summary>The foundations of both candidates; pairs that share it are unfrozen one after the other.</summary>
    public string Foundation { get; set; } = "";

    public IcePairState State { get; set; }

    /// <summary>Both sides agreed on it.</summary>
    public bool IsNominated { get; set; }

    /// <summary>The controlling agent has nominated it, but the local check has not succeeded yet.</summary>
    public bool NominateOnSuccess { get; set; }

    /// <summary>Waits among the triggered checks.</summary>
    public bool IsTriggered { get; set; }

    public int Attempts { get; set; }

    public long Retransmit { get; set; }

    public long NextSendAt { get; set; }

    public long LastReceived { get; set; }

    /// <summary>When the latest check that was answered had been sent; negative before the first answer.</summary>
    public long LatestAnswered { get; set; } = -1;

    /// <summary>Why it does not carry data; null if it has not failed, or has passed a probe since.</summary>
    public PathFault? Fault { get; set; }

    /// <summary>Whether it has passed a full-size probe since the last fault of any pair.</summary>
    public bool IsProven { get; set; }

    /// <summary>The probes sent while it is avoided; null before the first.</summary>
    public ProbeBackoff? Probes { get; set; }

    /// <summary>Smoothed, microseconds; 0 before the first answer.</summary>
    public long RoundTrip { get; private set; }

    /// <summary>The shortest round trip, in microseconds; 0 before the first answer.</summary>
    public long LeastRoundTrip { get; private set; }

    public bool IsUndecided => State is IcePairState.Waiting or IcePairState.InProgress or IcePairState.Frozen;

    /// <summary>Whether a relay of either side is on the path. A TURN address that a check revealed has type preference 0.</summary>
    public bool IsRelayed => Path.Relay != 0 || Remote.Type == IceCandidateType.Relayed || Remote.Priority >> 24 == 0;

    public void AddTransaction(IceTransaction transaction)
    {
        _transactions[_next] = transaction;
        _next = (_next + 1) % MaxTransactions;
    }

    /// <summary>Finds and removes the check that a response belongs to, so that a replayed response is ignored.</summary>
    public bool TryTake(in StunReader response, out IceTransaction transaction)
    {
        var id = new StunTransaction(response.Transaction);
        int at = id == default || !response.IsSignedWith(Session.Remote.Key) ? -1 : Array.FindIndex(_transactions, sent => sent.Id == id);
        transaction = at < 0 ? default : _transactions[at];
        if (at >= 0)
            _transactions[at] = default;
        return at >= 0;
    }

    // Samples come seconds apart, and a busy process only ever inflates them: a lower one is taken at once, a higher one by half.
    public void Measure(long roundTrip)
    {
        RoundTrip = Math.Max(1, RoundTrip == 0 ? roundTrip : Math.Min(roundTrip, (RoundTrip + roundTrip) / 2));
        LeastRoundTrip = LeastRoundTrip == 0 ? RoundTrip : Math.Min(LeastRoundTrip, RoundTrip);
    }

    /// <summary>Resets the retransmission state, so that the pair is checked again.</summary>
    public void Reset(IcePairState state, long firstRetransmit)
    {
        State = state;
        Attempts = 0;
        Retransmit = firstRetransmit;
        NextSendAt = 0;
    }
}

/// <summary>A connectivity check that awaits its response.</summary>
internal readonly record struct IceTransaction(StunTransaction Id, long SentAt, bool UseCandidate, bool IsControlling);
