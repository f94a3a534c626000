using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Finds out which members have the latest roster. It asks only when an admin wants to know, so that a change costs no replies.</summary>
internal sealed class RosterPolls(ManagedNetwork network, MeshView view, Action<RosterProtocol.Signal> send, IActorClock clock)
{
    private const int PollsPerRound = 32;
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(100), Timeout = TimeSpan.FromSeconds(3);

    private readonly Dictionary<PeerIdentity, int> _seen = [];
    private readonly Queue<PeerId> _unasked = [];
    private readonly HashSet<PeerIdentity> _awaited = [];
    private readonly List<IActorRef> _callers = [];
    private RosterMessage.Poll? _poll;

    public void Start(IActorRef asker)
    {
        _callers.Add(asker);
        if (_callers.Count > 1)
            return;
        _poll = network.Read(journal => new RosterMessage.Poll(journal.Graph.Heads, journal.Graph.Nodes.Count));
        IEnumerable<PeerId> present = view.MembersOf(view.Status.OriginalNetworkName)?.Members.Select(member => member.Id) ?? [];
        foreach (PeerId member in present.Where(member => _seen.GetValueOrDefault(member) < _poll.Revision && _awaited.Add(member)))
            _unasked.Enqueue(member);
        SendRound();
    }

    public void OnPoll(PeerId from, RosterMessage.Poll poll)
    {
        if (network.Read(journal => journal.Graph.FindAll(poll.Heads)) is not null)
            send(new(from, new RosterMessage.Seen(poll.Revision), ThroughMesh: true));
    }

    public void OnSeen(PeerId from, RosterMessage.Seen seen)
    {
        if (seen.Revision <= _poll?.Revision)
            _seen[from] = Math.Max(_seen.GetValueOrDefault(from), seen.Revision);
        if (_awaited.Remove(from) && _awaited.Count == 0)
            Finish();
    }

    public void Finish()
    {
        clock.Cancel(this);
        RosterProtocol.Polled result =
            new(_seen.Where(seen => seen.Value >= network.Roster.Revision).Select(seen => seen.Key).Append(network.Self).ToHashSet());
        _callers.ForEach(asker => asker.Tell(result, ActorRefs.NoSender));
        _callers.Clear();
        _awaited.Clear();
        _unasked.Clear();
    }

    private void SendRound()
    {
        for (var i = 0; i < PollsPerRound && _unasked.TryDequeue(out PeerId member); i++)
            send(new(member, _poll!, ThroughMesh: true));
        if (_awaited.Count == 0)
            Finish();
        else
            clock.Once(this, _unasked.Count > 0 ? Round : Timeout, _unasked.Count > 0 ? SendRound : Finish);
    }
}
