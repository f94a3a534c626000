using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>
/// Detects when the neighbour falls behind. A socket can buffer megabytes of unread data, so pings are interleaved with the frames. A pong that takes
/// much longer than the minimum round trip shows that frames are queuing on the path.
/// </summary>
/// <param name="ping">Sends a ping behind all frames that were sent before.</param>
/// <param name="behind">Called when the neighbour falls behind or catches up.</param>
internal sealed class LinkLagDetector(Action<LinkControl.Ping> ping, IActorClock clock, Action<bool> behind)
{
    private const int BytesPerPing = 16 * 1024;

    // Separate from the nonces of probes, which begin at 1.
    private const long FirstNonce = 1L << 40;

    private const int MaxPendingPings = 64;

    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(25);

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    // A pong may be lost. A missing one marks the neighbour as behind for at most this long.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    private readonly Queue<(long Nonce, MonotonicTime SentAt)> _pendingPings = [];
    private TimeSpan? _fastest;      // minimum round trip; null until the first pong, which may never come
    private TimeSpan _fastestOfPeriod = TimeSpan.MaxValue;
    private MonotonicTime _periodStart;
    private long _nonce = FirstNonce;
    private int _bytes;
    private bool _isBehind;

    /// <summary>Counts a frame sent to a neighbour that answers pings, and sends a ping when one is due.</summary>
    public void OnSent(int bytes)
    {
        _bytes += bytes;
        if (_bytes < BytesPerPing || _pendingPings.Count >= MaxPendingPings)
            return;
        _bytes = 0;
        _pendingPings.Enqueue((++_nonce, clock.Now));
        ping(new LinkControl.Ping(_nonce));
        Check();
    }

    public void OnPong(LinkControl.Pong pong)
    {
        if (pong.Nonce <= FirstNonce)
            return;
        while (_pendingPings.TryPeek(out (long Nonce, MonotonicTime SentAt) first) && first.Nonce <= pong.Nonce)
        {
            _pendingPings.Dequeue();
            Measure(clock.Now - first.SentAt);
        }

        Check();
    }

    /// <summary>Resets the state when the link closes.</summary>
    public void Stop()
    {
        clock.Cancel("pace");
        _pendingPings.Clear();
        _fastest = null;
        _bytes = 0;
        SetBehind(isBehind: false);
    }

    // The minimum of the last one or two periods, because a path can become permanently longer.
    private void Measure(TimeSpan took)
    {
        if (_fastest is null)
        {
            _fastestOfPeriod = took;
            _periodStart = clock.Now;
        }

        _fastestOfPeriod = took < _fastestOfPeriod ? took : _fastestOfPeriod;
        _fastest = _fastest < took ? _fastest : took;
        if (clock.Now - _periodStart >= Period)
        {
            _fastest = _fastestOfPeriod;
            _fastestOfPeriod = TimeSpan.MaxValue;
            _periodStart = clock.Now;
        }
    }

    private void Check()
    {
        clock.Cancel("pace");
        if (_fastest is not { } fastest || !_pendingPings.TryPeek(out (long Nonce, MonotonicTime SentAt) first))
        {
            SetBehind(isBehind: false);
            return;
        }

        TimeSpan left = first.SentAt + (2 * fastest) + Slack - clock.Now;
        SetBehind(left <= TimeSpan.Zero);
        if (left > TimeSpan.Zero)
            clock.Once("pace", left, Check);
        else
            clock.Once("pace", left + LongestWait, Forget);
    }

    private void Forget()
    {
        _pendingPings.Clear();
        SetBehind(isBehind: false);
    }

    private void SetBehind(bool isBehind)
    {
        if (isBehind == _isBehind)
            return;
        _isBehind = isBehind;
        behind(isBehind);
    }
}
