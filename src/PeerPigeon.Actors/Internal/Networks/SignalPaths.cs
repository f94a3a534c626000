using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Remembers which path carries signals to each peer: the regular hub, this peer's own hub, or the members.</summary>
/// <param name="hub">The regular hub connection, which is the default path.</param>
/// <param name="members">The actor that routes signals through members.</param>
internal sealed class SignalPaths(IActorRef hub, IActorRef members)
{
    // The number of newcomers that a member accepts, and more than the number of peers that signal through members at once.
    private const int Capacity = 512;

    private readonly Dictionary<PeerId, IActorRef> _paths = [];
    private bool _isHubMember;

    private IActorRef DefaultPath => _isHubMember ? members : hub;

    /// <summary>Handles a change or loss of the hub.</summary>
    /// <param name="isMember">Whether it is a member's hub, which reaches only the peers that it introduces.</param>
    public void OnHub(bool isMember)
    {
        _isHubMember = isMember;
        foreach (PeerId peer in _paths.Where(path => path.Value.Equals(hub)).Select(path => path.Key).ToArray())
            _paths.Remove(peer);
    }

    /// <summary>Records the path on which the peer sent a signal or was introduced.</summary>
    public void Learn(PeerId peer, IActorRef path)
    {
        _paths.Remove(peer);
        if (path.Equals(DefaultPath))
            return;
        if (_paths.Count >= Capacity)
            _paths.Clear();
        _paths.Add(peer, path);
    }

    /// <summary>Records that the peer is no longer reachable on this path.</summary>
    public void Forget(PeerId peer, IActorRef path)
    {
        if (path.Equals(_paths.GetValueOrDefault(peer)))
            _paths.Remove(peer);
    }

    /// <summary>The path for signals to the peer.</summary>
    public IActorRef To(PeerId peer) => _paths.GetValueOrDefault(peer, DefaultPath);
}
