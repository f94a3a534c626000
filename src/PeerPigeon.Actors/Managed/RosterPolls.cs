using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Managed;

/// <summary>Finds out which members have the latest roster. It asks only when an admin wants to know, so that a change costs no replies.</summary>
/// <remarks>The answers pace the polls, as in TCP's slow start. Sent all at once, they would congest slow neighbours.</remarks>
internal sealed class RosterPolls(ManagedNetwork network, OverlayView view, Action<RosterProtocol.Signal> send, IActorClock clock)
{
    private const int MinWindow = 4, MaxWindow = 64;

    // A member that has missed the first poll may have no route.
    private const int SearchingPass = 2;

    private static readonly TimeSpan QuietTimeout = TimeSpan.FromSeconds(3), MaxWait = TimeSpan.FromSeconds(20);

    // A poll can be lost, and a member that receives it before the latest statement does not answer.
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    // An answer can take this long on slow lines. A member that has been silent for longer gets a search in the first pass of the next call.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    private readonly Dictionary<PeerIdentity, int> _seen = [];
    private readonly Queue<PeerId> _unasked = [];
    private readonly Dictionary<PeerIdentity, MonotonicTime> _awaited = [], _askedAt = [], _silentSince = [];
    private readonly List<IActorRef> _callers = [];
    private RosterMessage.Poll? _poll;
    private MonotonicTime _progressAt;
    private int _window;
    private int _pass;

    public void Start(IActorRef caller)
    {
        _callers.Add(caller);
        _progressAt = clock.Now;
        ScheduleReply(caller, _progressAt + MaxWait);
        if (_callers.Count > 1)
            return;
        _window = MinWindow;
        _pass = 0;
        BeginPass();
        SendPolls();
    }

    public void OnPoll(PeerId from, RosterMessage.Poll poll)
    {
        if (network.Read(journal => journal.Graph.FindAll(poll.Heads)) is not null)
            send(new RosterProtocol.Signal(from, new RosterMessage.Seen(poll.Revision), ThroughMesh: true));
    }

    public void OnSeen(PeerId from, RosterMessage.Seen seen)
    {
        _silentSince.Remove(from);
        if (_poll is null || seen.Revision > _poll.Revision || seen.Revision <= _seen.GetValueOrDefault(from))
            return;
        _seen[from] = seen.Revision;
        _progressAt = clock.Now;
        if (_awaited.Remove(from, out MonotonicTime sentAt) && _progressAt - sentAt < Retry / 2)
            _window = Math.Min(_window + 1, MaxWindow);
        if (_callers.Count > 0)
            SendPolls();
    }

    public void Finish()
    {
        foreach (IActorRef caller in _callers.ToArray())
            Reply(caller);
    }

    private void BeginPass()
    {
        _pass++;
        _poll = network.CreatePoll();

        // A neighbour can send messages before its first announcement makes it a member.
        NetworkName home = view.Status.OriginalNetworkName;
        IEnumerable<PeerId> present = view.LinksOf(home).Entries.Keys.Union(view.MembersOf(home)?.Members.Select(member => member.Id) ?? []);
        present = present.Where(member => network.Roster.IsMember(member) && _seen.GetValueOrDefault(member) < _poll.Revision);

        // Otherwise the same silent members could use up the time of every call.
        foreach (PeerId member in present.OrderBy(member => _askedAt.GetValueOrDefault(member, MonotonicTime.Start)))
            _unasked.Enqueue(member);
    }

    private void SendPolls()
    {
        MonotonicTime now = clock.Now;
        foreach ((PeerIdentity member, _) in _awaited.Where(poll => now - poll.Value >= Retry).ToArray())
        {
            _awaited.Remove(member);
            _window = Math.Max(_window - 1, MinWindow);
        }

        // The roster or the members may have changed meanwhile.
        if (_unasked.Count == 0 && _awaited.Count == 0)
            BeginPass();

        while (_awaited.Count < _window && _unasked.TryDequeue(out PeerId member))
        {
            _awaited[member] = now;
            _askedAt[member] = now;
            if (_pass == 1)
                _progressAt = now;
            _silentSince.TryAdd(member, now);
            bool needsSearch = _pass == SearchingPass || (_pass == 1 && now - _silentSince[member] > AnswerTimeout);
            send(new RosterProtocol.Signal(member, _poll!, ThroughMesh: true) { NeedsSearch = needsSearch, AwaitsSearch = needsSearch || _pass > 1 });
        }

        if (_awaited.Count == 0)
            Finish();
        else
            clock.Once(this, _awaited.Values.Min() + Retry - now, SendPolls);
    }

    private void ScheduleReply(IActorRef caller, MonotonicTime deadline)
    {
        MonotonicTime due = MonotonicTime.Earlier(_progressAt + QuietTimeout, deadline);
        if (due <= clock.Now)
            Reply(caller);
        else
            clock.Once(caller, due - clock.Now, () => ScheduleReply(caller, deadline));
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
        _unasked.Clear();
    }
}
