using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>
/// Scores the neighbours and applies the penalties: a graylisted neighbour's gossip is ignored, and a banned one is disconnected and refused for a
/// while.
/// </summary>
internal sealed class Graylist(
    MeshContext mesh, NetworkName network, NetworkTopology topology, RemotePeers peers, IActorRef router, ILoggingAdapter log, IActorClock clock)
{
    private readonly PeerScores _scores = new(mesh.Settings.Scoring.Rules);
    private readonly SortedSet<PeerId> _graylisted = [];
    private readonly SortedSet<PeerId> _banned = [];      // banned peers whose link is being closed

    /// <summary>Whether no peer is graylisted. Otherwise <see cref="ReleaseRecovered"/> must be called periodically.</summary>
    public bool IsEmpty => _graylisted.Count == 0;

    public void Credit(ScoringProtocol.DeservedWell report) => _scores.Credit(report.Peer, report.Frames, clock.Now);

    /// <returns>Whether the neighbour is graylisted from now on.</returns>
    public bool Charge(ScoringProtocol.Misbehaved report)
    {
        RemotePeer? remote = peers.Find(report.Peer);
        bool isLinked = topology.IsLinked(report.Peer);
        mesh.Counters.CountMisbehaviour(report.Kind, report.Times);
        switch (_scores.Charge(report.Peer, report.Kind, remote is { IsNative: true }, report.Times, clock.Now))
        {
            case Standing.Silenced when isLinked && _graylisted.Add(report.Peer):
                router.Tell(new ScoringProtocol.Silence(report.Peer, IsSilenced: true));
                return true;
            case Standing.Refused:
                topology.Ban(report.Peer, _scores.RefusedUntil(report.Peer));
                if (isLinked && _banned.Add(report.Peer))
                    Ban(remote!, report.Kind);
                break;
        }

        return false;
    }

    /// <summary>Removes the peers whose penalty has decayed from the graylist.</summary>
    public void ReleaseRecovered()
    {
        if (IsEmpty)
            return;
        foreach (PeerId peer in _graylisted.Where(peer => _scores.Of(peer, clock.Now) == Standing.Good).ToArray())
        {
            _graylisted.Remove(peer);
            router.Tell(new ScoringProtocol.Silence(peer, IsSilenced: false));
        }
    }

    /// <summary>Graylists the peer again if its score requires it, so that reconnecting does not reset a penalty.</summary>
    public void OnLinked(PeerId peer)
    {
        if (_scores.Of(peer, clock.Now) == Standing.Silenced && _graylisted.Add(peer))
            router.Tell(new ScoringProtocol.Silence(peer, IsSilenced: true));
    }

    /// <summary>Handles a closed link. The peer keeps its score.</summary>
    public void OnUnlinked(PeerId peer)
    {
        _graylisted.Remove(peer);
        _banned.Remove(peer);
    }

    private void Ban(RemotePeer remote, Misbehaviour kind)
    {
        MeshLog.PeerRefused.To(log, remote.Id.ToShortString(), network, kind);
        mesh.Counters.CountRefused();
        remote.Actor.Tell(new RemotePeerProtocol.CloseLink(LinkReasons.Misbehaved, Notify: false));
    }
}
