using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Finds out which members have the latest roster. It asks only when an admin wants to know, so that a change costs no replies.</summary>
internal sealed class RosterPolls(ManagedNetwork network, MeshView view, Action<RosterProtocol.Signal> send, IActorClock clock)
{
    private const int PollsPerRound = 32;
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(100), Timeout = TimeSpan.FromSeconds(3);

    // A poll can be lost, and a member that receives it before the latest statement does not answer.
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    private readonly Dictionary<PeerIdentity, int> _seen = [];
    private readonly Queue<PeerId> _unasked = [];
    private readonly HashSet<PeerIdentity> _awaited = [];
    private readonly List<IActorRef> _callers = [];
    private RosterMessage.Poll? _poll;

    public void Start(IActorRef caller)
    {
        _callers.Add(caller);
        if (_callers.Count == 1)
            AskUnconfirmed();
        if (_callers.Count > 0)
            clock.Once(caller, Timeout + (Round * (_unasked.Count / PollsPerRound)), () => Reply(caller));
    }

    public void OnPoll(PeerId from, RosterMessage.Poll poll)
    {
        if (network.Read(journal => journal.Graph.FindAll(poll.Heads)) is not null)
            send(new(from, new RosterMessage.Seen(poll.Revision), ThroughMesh: true));
    }

    public void OnSeen(PeerId from, RosterMessage.Seen seen)
    {
        if (_poll is null || seen.Revision > _poll.Revision)
            return;
        _seen[from] = Math.Max(_seen.GetValueOrDefault(from), seen.Revision);

        // The roster or the members may have changed meanwhile.
        if (seen.Revision == _poll.Revision && _awaited.Remove(from) && _awaited.Count == 0)
            AskUnconfirmed();
    }

    public void Finish()
    {
        foreach (IActorRef caller in _callers.ToArray())
            Reply(caller);
    }

    private void AskUnconfirmed()
    {
        _poll = network.Read(journal => new RosterMessage.Poll(journal.Graph.Heads, journal.Graph.Nodes.Count));
        _awaited.Clear();
        _unasked.Clear();

        // A neighbour can send messages before its first announcement makes it a member.
        NetworkName home = view.Status.OriginalNetworkName;
        IEnumerable<PeerId> present = (view.MembersOf(home)?.Members.Select(member => member.Id) ?? []).Concat(view.LinksOf(home).Entries.Keys);
        foreach (PeerId member in present)
        {
            if (network.Roster.IsMember(member) && _seen.GetValueOrDefault(member) < _poll.Revision && _awaited.Add(member))
                _unasked.Enqueue(member);
        }

        if (_awaited.Count == 0)
            Finish();
        else
            SendRound();
    }

    private void SendRound()
    {
        for (var i = 0; i < PollsPerRound && _unasked.TryDequeue(out PeerId member); i++)
            send(new(member, _poll!, ThroughMesh: true));
        clock.Once(this, _unasked.Count > 0 ? Round : Retry, _unasked.Count > 0 ? SendRound : AskUnconfirmed);
    }

    private void Reply(IActorRef caller)
    {
        HashSet<PeerIdentity> upToDate = [network.Self, .. _seen.Where(seen => seen.Value >= network.Roster.Revision).Select(seen => seen.Key)];
        caller.Tell(new RosterProtocol.Polled(upToDate), ActorRefs.NoSender);
        clock.Cancel(caller);
        _callers.Remove(caller);
        if (_callers.Count > 0)
            return;
        clock.Cancel(this);
        _awaited.Clear();
    }
}
