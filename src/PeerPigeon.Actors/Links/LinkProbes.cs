using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>Checks with a ping whether the neighbour is alive, and closes the link if it is not.</summary>
/// <param name="timeout">How long to wait for any frame from the neighbour.</param>
/// <param name="remote">The neighbour. It is not probed while there is no link.</param>
/// <param name="output">Sends the pings.</param>
/// <param name="end">Closes the link.</param>
internal sealed class LinkProbes(TimeSpan timeout, RemoteEnd remote, LinkOutput output, IActorClock clock, Action<LinkEnding> end)
{
    // More than a transport sends without an acknowledgement from the other side.
    private const long ProofBytes = 8 * 1024;

    // The pong can wait this long behind the other links of a slow line. The transport notices a dead peer sooner by itself.
    private const int SlowLineTimeouts = 30;

    // The queue of a full line varies widely.
    private const int RoundTrips = 3;

    // A line that has delayed one pong is likely to delay the next.
    private static readonly TimeSpan SlowMemory = TimeSpan.FromMinutes(2);

    private MonotonicTime _sentAt, _slowUntil;
    private long _nonce;
    private int _timeoutsLeft;
    private bool _isProbing;
    private bool _allowsSlowLine;
    private bool _hasReceived;      // since the last probe
    private int _pathChanges;
    private long _progress, _frameProgress;
    private bool _isPresumedDead;
    private bool _reportsSilence;

    /// <summary>Raised, well before the link closes, when a neighbour that has left the hub is late with its answer.</summary>
    public event Action? Overdue;

    /// <summary>Starts a probe, unless one is in progress.</summary>
    /// <param name="hasLeftHub">Whether its hub session ended.</param>
    /// <param name="allowsSlowLine">Whether the neighbour gets several timeouts to respond.</param>
    public void Probe(bool hasLeftHub = false, bool allowsSlowLine = false)
    {
        // Its process has probably ended, and messages are lost for as long as the link waits for another path.
        // A relayed link, though, goes silent for the same reason as the session, and returns with it.
        _isPresumedDead |= hasLeftHub && remote.Link is not (null or IRoamingLink { IsRelayed: true });
        _allowsSlowLine = allowsSlowLine && (_allowsSlowLine || !_isProbing);
        if (remote.Link is not null && !_isProbing)
            Start();
        if (hasLeftHub && _isProbing && clock.Now >= _slowUntil)
            AwaitSilence();
    }

    /// <summary>Records that a frame of any kind has arrived.</summary>
    public void OnReceived()
    {
        _hasReceived = true;

        // The last frames of a killed process can arrive after the hub's notice.
        if (_reportsSilence)
            AwaitSilence();
    }

    /// <summary>A signal of the neighbour arrived. If its hub session ended, it has a new one, as after a change of address.</summary>
    public void OnSignal() => _isPresumedDead = false;

    public void OnPong(LinkControl.Pong pong)
    {
        if (pong.Nonce != _nonce)
            return;
        NoteDelay();
        Stop();
    }

    /// <summary>Ends the current probe.</summary>
    public void Stop()
    {
        _isProbing = false;
        _isPresumedDead = false;
        clock.Cancel("probe");
        _reportsSilence = false;
        clock.Cancel("overdue");
    }

    private void Start()
    {
        _isProbing = true;
        _hasReceived = false;
        _timeoutsLeft = SlowLineTimeouts;
        _sentAt = clock.Now;
        output.SendControl(new LinkControl.Ping(++_nonce));
        Wait();
    }

    private void NoteDelay()
    {
        if (clock.Now - _sentAt > timeout / 4)
            _slowUntil = clock.Now + SlowMemory;
    }

    private void Wait()
    {
        _pathChanges = (remote.Link as IRoamingLink)?.PathChanges ?? 0;
        _progress = output.Progress;
        _frameProgress = remote.Link?.FrameProgress ?? 0;
        clock.Once("probe", AllowRoundTrips(timeout), OnExpired);
    }

    private TimeSpan AllowRoundTrips(TimeSpan wait) => remote.Link?.RoundTrip * RoundTrips is { } slow && slow > wait ? slow : wait;

    private void AwaitSilence()
    {
        _reportsSilence = true;
        clock.Once("overdue", AllowRoundTrips(timeout / 4), () => Overdue?.Invoke());
    }

    // A link that moves to another path delivers the ping and its answer late. If it finds no path, it closes by itself.
    private bool IsMoving()
    {
        if (remote.Link is not IRoamingLink link)
            return false;

        return link.PathChanges != _pathChanges || (link.IsRecovering && !_isPresumedDead);
    }

    private bool TryExtendWait()
    {
        // The ping or its pong may wait behind data, and a neighbour that sends or acknowledges data is alive.
        long frameProgress = remote.Link?.FrameProgress ?? 0;
        bool isInFrame = frameProgress != 0;
        if (IsMoving() || (isInFrame && frameProgress != _frameProgress) || output.Progress > _progress + ProofBytes)
            return true;

        // Links that compete for a slow line can stall in a large frame for seconds.
        bool isSlow = _allowsSlowLine || (!_isPresumedDead && (isInFrame || clock.Now < _slowUntil));
        if (!isSlow)
            return false;

        _timeoutsLeft--;
        return _timeoutsLeft > 0;
    }

    private void OnExpired()
    {
        if (!_hasReceived && TryExtendWait())
        {
            Wait();
            return;
        }

        _isProbing = false;
        if (_hasReceived)
        {
            NoteDelay();
            Probe(allowsSlowLine: _allowsSlowLine);          // alive but busy, so the pong is late
        }
        else
        {
            end(new LinkEnding("no answer to a probe"));
        }
    }
}
