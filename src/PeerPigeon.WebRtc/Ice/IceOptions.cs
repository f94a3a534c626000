namespace PeerPigeon.WebRtc;

/// <summary>Timers and limits of an ICE agent.</summary>
internal sealed record IceOptions
{
    /// <summary>
    /// The interval between ordinary checks (Ta). RFC 8445 §14.2 says 50 ms; a check is 120 bytes, so 5 ms
    /// is 200 kbit/s while connecting.
    /// </summary>
    public TimeSpan Pacing { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>The initial retransmission timeout of a check; it doubles up to <see cref="MaxRetransmit"/>.</summary>
    /// <remarks>
    /// RFC 8445 §14.3 says at least 500 ms. The first check often hits a closed NAT, which the remote peer's check opens one one-way delay later.
    /// Half a second would then dominate the connection time.
    /// </remarks>
    public TimeSpan FirstRetransmit { get; init; } = TimeSpan.FromMilliseconds(80);

    /// <summary>The longest retransmission timeout.</summary>
    public TimeSpan MaxRetransmit { get; init; } = TimeSpan.FromMilliseconds(1600);

    /// <summary>How often a check is sent before its pair counts as failed.</summary>
    public int MaxAttempts { get; init; } = 9;

    /// <summary>How long the controlling side waits for a better pair after one works.</summary>
    public TimeSpan NominationDelay { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The agent fails after this time without a working pair.</summary>
    public TimeSpan CheckingTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The mean time between consent checks, varied by a fifth (RFC 7675).</summary>
    public TimeSpan ConsentInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time between consent checks while one is unanswered.</summary>
    /// <remarks>
    /// RFC 7675 §5.1 keeps <see cref="ConsentInterval"/>. This is shorter, so that a dead peer is detected within <see cref="DeadAfterTraffic"/>
    /// without failing on a single lost datagram.
    /// </remarks>
    public TimeSpan ConsentRetry { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Consent expires if no check is answered for this long, whatever else is received (RFC 7675 §5.1).</summary>
    public TimeSpan ConsentTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The agent is disconnected when checks are unanswered and nothing has been received for this long.</summary>
    public TimeSpan DisconnectedAfter { get; init; } = TimeSpan.FromSeconds(2.5);

    /// <summary>The agent fails when nothing has been received for this long.</summary>
    public TimeSpan DeadAfterSilence { get; init; } = TimeSpan.FromSeconds(14);

    /// <summary>The agent fails when nothing has been received for this long after <see cref="IceAgent.OnSent"/>.</summary>
    public TimeSpan DeadAfterTraffic { get; init; } = TimeSpan.FromSeconds(4.8);

    /// <summary>
    /// Replaces <see cref="DisconnectedAfter"/> for a roaming agent, unless three round trips are longer. It is short because a false alarm
    /// costs only a few checks.
    /// </summary>
    public TimeSpan RoamingDisconnectedAfter { get; init; } = TimeSpan.FromSeconds(1.25);

    /// <summary>The time between the searches of a roaming agent that has no working path.</summary>
    public TimeSpan RecoveryInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The time until a roaming agent on a relayed path searches for a direct one; doubles up to <see cref="MaxUpgradePause"/>.</summary>
    public TimeSpan FirstUpgradePause { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The longest time between two searches for a direct path.</summary>
    public TimeSpan MaxUpgradePause { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Replaces <see cref="MaxUpgradePause"/> while a connection with <see cref="IceKeepAlive"/> is idle.</summary>
    public TimeSpan MaxIdleUpgradePause { get; init; } = TimeSpan.FromHours(4);

    /// <summary>The maximum number of signalled remote candidates; more are counted and ignored.</summary>
    public int MaxRemoteCandidates { get; init; } = 64;

    /// <summary>The maximum number of peer-reflexive candidates.</summary>
    public int MaxPeerReflexive { get; init; } = 16;

    /// <summary>The maximum number of local candidates.</summary>
    public int MaxLocalCandidates { get; init; } = 32;

    /// <summary>The maximum number of pairs. At the limit, a better pair evicts the worst one that has not succeeded.</summary>
    public int MaxPairs { get; init; } = 100;

    /// <summary>The maximum number of queued responses. Further checks go unanswered, and the remote peer retransmits them.</summary>
    public int MaxPendingAnswers { get; init; } = 32;

    /// <summary>Whether loopback addresses of the other side are tried.</summary>
    public bool AllowLoopback { get; init; }
}

/// <summary>The connection state of an ICE agent.</summary>
internal enum IceState
{
    /// <summary>Before the other side's credentials are known.</summary>
    New,

    /// <summary>Looking for a pair that works.</summary>
    Checking,

    /// <summary>There is a pair that works.</summary>
    Connected,

    /// <summary>The selected pair went silent, but may recover.</summary>
    Disconnected,

    /// <summary>No pair worked, or the path was silent for too long. Only an ICE restart recovers.</summary>
    Failed,

    Closed,
}

/// <summary>An ICE agent's counters of input that was invalid or over a limit.</summary>
internal sealed class IceCounters
{
    public long IgnoredCandidates { get; set; }

    public long DroppedAnswers { get; set; }

    public long IgnoredMessages { get; set; }
}
