using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>Remembers which path carries signals to each peer: a LAN session, a hub, a server's address, or the members.</summary>
/// <param name="hub">The regular hub connection, which is the default path.</param>
/// <param name="members">The actor that routes signals through members.</param>
internal sealed class SignalPaths(IActorRef hub, IActorRef members)
{
    // More than the leaves of a server, which may all be at a spare hub.
    private const int Capacity = 4096;

    private readonly Dictionary<PeerId, IActorRef> _paths = [];
    private readonly Dictionary<PeerId, IActorRef> _lan = [];
    private bool _isHubMember;

    private IActorRef DefaultPath => _isHubMember ? members : hub;

    /// <summary>Handles a change or loss of the hub.</summary>
    /// <param name="isMember">Whether it is a member's hub, which reaches only the peers that it introduces.</param>
    public void OnHub(bool isMember)
    {
        _isHubMember = isMember;
        Forget(hub);
    }

    /// <summary>Records that no peer is reachable on this path.</summary>
    public void Forget(IActorRef path)
    {
        foreach (PeerId peer in _paths.Where(known => known.Value.Equals(path)).Select(known => known.Key).ToArray())
            _paths.Remove(peer);
    }

    /// <summary>Records the path on which the peer sent a signal or was introduced.</summary>
    public void Learn(PeerId peer, IActorRef path)
    {
        if (path.Equals(_lan.GetValueOrDefault(peer)))
            return;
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

    /// <summary>Records the actor that has a LAN session with the peer; null when the last one has closed.</summary>
    public void OnLanSession(PeerId peer, IActorRef? lan)
    {
        if (lan is null)
            _lan.Remove(peer);
        else
            _lan[peer] = lan;
    }

    /// <summary>The path for signals to the peer. A LAN session comes first, because the loss of the internet takes a while to be noticed.</summary>
    public IActorRef To(PeerId peer) => _lan.GetValueOrDefault(peer) ?? _paths.GetValueOrDefault(peer, DefaultPath);
}
