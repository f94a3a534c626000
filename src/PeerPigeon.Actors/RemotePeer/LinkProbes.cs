using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Finds out whether the neighbour is still there, and ends the link if it is not.</summary>
/// <param name="timeout">How long the neighbour may say nothing.</param>
/// <param name="remote">The neighbour; without a link it is not asked.</param>
/// <param name="output">Asks the neighbour.</param>
/// <param name="clock">When to look for the answer.</param>
/// <param name="end">Ends the link.</param>
internal sealed class LinkProbes(TimeSpan timeout, RemoteEnd remote, LinkOutput output, IActorClock clock, Action<LinkEnding> end)
{
    // More than a transport takes without hearing from the other side.
    private const long ProofBytes = 8 * 1024;

    private long _nonce;
    private bool _isProbing;
    private bool _isHeard;      // since the last probe
    private int _pathChanges;
    private long _progress;
    private bool _isPresumedDead;

    /// <summary>Asks the neighbour, unless it is being asked.</summary>
    /// <param name="hasLeftHub">Whether its hub session ended.</param>
    public void Probe(bool hasLeftHub = false)
    {
        // Its process has probably ended, and messages are lost for as long as the link waits for another path.
        // A relayed link, though, goes silent for the same reason as the session, and returns with it.
        _isPresumedDead |= hasLeftHub && remote.Link is not (null or IRoamingLink { IsRelayed: true });
        if (remote.Link is null || _isProbing)
            return;
        (_isProbing, _isHeard) = (true, false);
        output.Say(new LinkControl.Ping(++_nonce));
        Wait();
    }

    /// <summary>The neighbour said something, whatever it was.</summary>
    public void OnHeard() => _isHeard = true;

    /// <summary>A signal of the neighbour arrived. If its hub session ended, it has a new one, as after a change of address.</summary>
    public void OnSignal() => _isPresumedDead = false;

    public void OnPong(LinkControl.Pong pong)
    {
        if (pong.Nonce == _nonce)
            Stop();
    }

    /// <summary>No answer is awaited any more.</summary>
    public void Stop()
    {
        _isProbing = _isPresumedDead = false;
        clock.Cancel("probe");
    }

    private void Wait()
    {
        _pathChanges = (remote.Link as IRoamingLink)?.PathChanges ?? 0;
        _progress = output.Progress;
        clock.Once("probe", timeout, OnExpired);
    }

    // A link that moves to another path delivers the ping and its answer late. If it finds no path, it closes by itself.
    private bool IsMoving() => remote.Link is IRoamingLink link && (link.PathChanges != _pathChanges || (link.IsRecovering && !_isPresumedDead));

    private void OnExpired()
    {
        // The ping may wait behind data, and a neighbour that acknowledges data is alive.
        if (!_isHeard && (IsMoving() || output.Progress > _progress + ProofBytes))
        {
            Wait();
            return;
        }

        _isProbing = false;
        if (_isHeard)
            Probe();          // who is busy answers late
        else
            end(new("no answer to a probe"));
    }
}
