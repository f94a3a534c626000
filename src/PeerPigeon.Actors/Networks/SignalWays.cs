using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Remembers which path carries signals to each peer: the regular hub, this peer's own hub, or the members.</summary>
/// <param name="hub">The regular hub connection, which is the default path.</param>
/// <param name="members">The actor that routes signals through members.</param>
internal sealed class SignalWays(IActorRef hub, IActorRef members)
{
    // The number of newcomers that a member accepts, and more than the number of peers that signal through members at once.
    private const int Most = 512;

    private readonly Dictionary<PeerId, IActorRef> _ways = [];
    private bool _isHubMember;

    private IActorRef Others => _isHubMember ? members : hub;

    /// <summary>Handles a change or loss of the hub.</summary>
    /// <param name="isMember">Whether it is a member's hub, which reaches only the peers that it introduces.</param>
    public void OnHub(bool isMember)
    {
        _isHubMember = isMember;
        foreach (PeerId peer in _ways.Where(way => way.Value.Equals(hub)).Select(way => way.Key).ToArray())
            _ways.Remove(peer);
    }

    /// <summary>Records the path on which the peer sent a signal or was introduced.</summary>
    public void Note(PeerId peer, IActorRef way)
    {
        _ways.Remove(peer);
        if (way.Equals(Others))
            return;
        if (_ways.Count >= Most)
            _ways.Clear();
        _ways.Add(peer, way);
    }

    /// <summary>Records that the peer is no longer reachable on this path.</summary>
    public void Forget(PeerId peer, IActorRef way)
    {
        if (way.Equals(_ways.GetValueOrDefault(peer)))
            _ways.Remove(peer);
    }

    /// <summary>The path for signals to the peer.</summary>
    public IActorRef To(PeerId peer) => _ways.GetValueOrDefault(peer, Others);
}
