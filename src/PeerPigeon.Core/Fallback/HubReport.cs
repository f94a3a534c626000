using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The hub session's view of the home network, including whether an empty result can be trusted yet.</summary>
/// <remarks>After a reconnect the other peers may not be back yet, so a home that had peers counts as empty only after a warm-up.</remarks>
internal sealed class HubReport(TimeSpan warmup)
{
    // A hub sends either counts or introductions immediately after connecting.
    private static readonly TimeSpan CountsTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IntroductionsTimeout = TimeSpan.FromMilliseconds(500);

    private bool _isReconnect;
    private bool _hadPeers;
    private bool _seenAgain;
    private MonotonicTime _warmUntil;
    private MonotonicTime _reportDeadline;

    public bool IsConnected { get; private set; }

    /// <summary>Whether our session is in home, as far as we know.</summary>
    public bool IsInHome { get; set; }

    /// <summary>Whether the hub sends peer counts, including to peers that are away.</summary>
    public bool SendsCounts { get; private set; }

    /// <summary>The latest peer counts; null if the hub has sent none.</summary>
    public NetworkCountsData? Counts { get; set; }

    public bool IsHomeKnown(EvaluationClock moment) =>
        IsConnected && (_seenAgain || ((Counts is not null || moment.HasReached(_reportDeadline)) && (!_hadPeers || moment.HasReached(_warmUntil))));

    /// <summary>Records that a home peer was seen on the current connection.</summary>
    public void OnPeerSeen() => _seenAgain = true;

    public void OnConnected(bool sendsCounts, MonotonicTime now)
    {
        IsConnected = true;
        SendsCounts = sendsCounts;
        Counts = null;
        _seenAgain = false;
        _warmUntil = _isReconnect ? now + warmup : now;
        _reportDeadline = now + (sendsCounts ? CountsTimeout : IntroductionsTimeout);
    }

    /// <summary>The connection ended.</summary>
    /// <param name="hadPeers">Whether any home peer was known at that time.</param>
    public void OnDisconnected(bool hadPeers, MonotonicTime now)
    {
        _hadPeers = hadPeers || (_hadPeers && !_seenAgain && now < _warmUntil);
        _isReconnect = true;
        IsConnected = false;
        Counts = null;
    }
}
