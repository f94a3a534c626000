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
    private long _nonce;
    private bool _isProbing;
    private bool _isHeard;      // since the last probe
    private int _pathChanges;
    private int? _extensionsLeft;      // null: as many as a recovering link needs

    /// <summary>Asks the neighbour, unless it is being asked.</summary>
    /// <param name="hasLeftHub">Whether its hub session ended.</param>
    public void Probe(bool hasLeftHub = false)
    {
        // Its process has probably ended. But a peer that changed its address replaces its session too, and needs a moment for the link.
        if (hasLeftHub && remote.Link is not null)
            _extensionsLeft ??= 1;
        if (remote.Link is null || _isProbing)
            return;
        (_isProbing, _isHeard) = (true, false);
        output.Say(new LinkControl.Ping(++_nonce));
        Wait();
    }

    /// <summary>The neighbour said something, whatever it was.</summary>
    public void OnHeard() => _isHeard = true;

    public void OnPong(LinkControl.Pong pong)
    {
        if (pong.Nonce == _nonce)
            Stop();
    }

    /// <summary>No answer is awaited any more.</summary>
    public void Stop()
    {
        (_isProbing, _extensionsLeft) = (false, null);
        clock.Cancel("probe");
    }

    private void Wait()
    {
        _pathChanges = (remote.Link as IRoamingLink)?.PathChanges ?? 0;
        clock.Once("probe", timeout, OnExpired);
    }

    // A link that moves to another path delivers the ping and its answer late. If it finds no path, it closes by itself.
    private bool IsMoving() => remote.Link is IRoamingLink link
        && (link.PathChanges != _pathChanges || (link.IsRecovering && (_extensionsLeft is null || _extensionsLeft-- > 0)));

    private void OnExpired()
    {
        if (!_isHeard && IsMoving())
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
