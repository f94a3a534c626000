using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MembersProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Who is in one network: says that we are here, believes others who say so and sign it, and notices who is gone
/// (docs/algorithms.md, "Members").
/// </summary>
/// <remarks>
/// What is known is <see cref="MemberView"/>'s, when to speak is <see cref="AnnouncePlan"/>'s. Notices are flooded by the router; neighbours
/// also hand announcements on to each other, each as its origin signed it. Nothing is believed that is not verified, and one neighbour can
/// make us verify no more than its budget.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MembersActor : UntypedActor, IWithTimers
{
    private readonly NetworkName _network;
    private readonly IActorRef _router;
    private readonly ActorClock _clock;
    private readonly OwnHealth _health = new();
    private readonly MemberList _members;
    private readonly OwnPresence _own;
    private readonly LostMembers _lost;
    private readonly MemberNeighbours _neighbours;
    private readonly MembersAlarm _alarm;
    private readonly MemberNotices _notices;
    private LinkTable _links = LinkTable.Empty;

    /// <summary>Starts alone and silent.</summary>
    /// <param name="mesh">Who we are.</param>
    /// <param name="network">The network.</param>
    /// <param name="router">Floods what is said and serves what is heard.</param>
    /// <param name="application">The mesh: hears of the members.</param>
    public MembersActor(MeshContext mesh, NetworkName network, IActorRef router, IActorRef application)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        (_network, _router) = (network, router);
        _clock = new ActorClock(this, Context.System.Scheduler);
        Random random = mesh.Ports.NewRandom();
        _members = new(mesh, network, random, _clock);
        _members.Add(application);
        _own = new(mesh, new(mesh.Settings.Members.Rules, random), _members, _health, router, _clock);
        _lost = new(mesh, _members, random, router, _clock);
        _neighbours = new(mesh, _members, _own, random, router, _clock);
        _alarm = new(_members, _own, _lost, () => PatienceFactor, OnDue, _clock);
        _notices = new(mesh, _members, _own, _neighbours, _alarm, router, Context.Parent, _clock);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case NetworkRouterProtocol.Heard m: _notices.Hear(m); break;
            case Told m: OnTold(m); break;
            case LinkTable m: OnLinks(m, _links); break;
            case LinkUp or LinkDown: OnLinks(_links.Apply(message), _links); break;
            case Resume: OnLinks(_links, LinkTable.Empty); break;
            case Doubt m: OnSilent(m.Peer); break;
            case MayHaveMerged: OnMayHaveMerged(); break;
            case Depart: OnDepart(); break;
            case NetworkRouterProtocol.Flooded m: _own.Announced(m.Frame); break;
            case Subscribe m: OnSubscribe(m); break;
            case Terminated m: _members.Unsubscribe(m.ActorRef); break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    private int PatienceFactor => _health.Factor(_neighbours.Count, _clock.Now);

    /// <summary>The recipe for one.</summary>
    public static Props Props(MeshContext mesh, NetworkName network, IActorRef router, IActorRef application) =>
        ActorFactory<MembersActor>.Props(() => new MembersActor(mesh, network, router, application));

    /// <inheritdoc />
    protected override void PreStart()
    {
        _router.Tell(new NetworkRouterProtocol.Serve(Subtypes.Member, Self));
        _neighbours.Begin();
    }

    private void OnTold(Told told)
    {
        if (!_neighbours.Contains(told.Peer))
            return;
        if (told.Control is LinkControl.KnownMembers known)
            _neighbours.HandOn(told.Peer, known);
        else if (told.Control is LinkControl.Announcements announcements)
        {
            foreach (HandedAnnouncement handed in announcements.Handed)
                _notices.Hear(handed, told.Peer, _network);
        }
    }

    private void OnLinks(LinkTable links, LinkTable before)
    {
        _links = links;
        foreach (LinkChange change in links.ChangesSince(before))
        {
            if (change is LinkChange.Identified identified && identified.Capabilities.Contains(Capabilities.Members))
                OnLinkUp(change.Entry);
            else if (change is LinkChange.Closed closed)
                OnLinkDown(closed.Closure);
        }
    }

    private void OnLinkUp(LinkEntry up)
    {
        _lost.Remove(up.Peer);
        _neighbours.Add(up.Peer, up.Actor);
        _members.View.Linked(up.Peer);
        _own.Arrive();
        _alarm.Arm();
    }

    private void OnLinkDown(LinkClosure down)
    {
        if (!_neighbours.Remove(down.Peer))
            return;
        _members.View.Unlinked(down.Peer);
        if (down.IsLost)
            _health.Worsen(_clock.Now);
        if (down.MayBeGone && !_own.IsAway)
            _lost.AddLost(down.Peer);
        if (_neighbours.Count == 0)
            BeAlone();
        _alarm.Arm();
        _members.TellSoon();
    }

    // Whoever left knows nobody any more; whoever only lost its links waits for them, and for leases to end.
    private void BeAlone()
    {
        _own.Pause();
        if (!_own.IsAway)
            return;
        _lost.Clear();
        _members.Clear();
    }

    private void OnSilent(PeerId peer)
    {
        if (_neighbours.Contains(peer))
            Context.Parent.Tell(new ProbeWanted(peer));
        else
            _lost.AddSilent(peer);
        _alarm.Arm();
    }

    private void OnMayHaveMerged()
    {
        _own.MayHaveMerged();
        _alarm.Arm();
    }

    private void OnDepart()
    {
        _own.Depart(isHeard: _neighbours.Count > 0);
        _lost.Clear();
        Sender.Tell(new Departed());
    }

    private void OnSubscribe(Subscribe subscribe)
    {
        if (_members.Subscribe(subscribe.Listener))
            Context.Watch(subscribe.Listener);
    }

    private void OnDue()
    {
        _own.Check();
        _lost.Check(isHeard: _neighbours.Count > 0);
        _members.AddGone(_members.View.End(PatienceFactor, _clock.Now));
        _alarm.Arm();
        _members.TellSoon();
    }
}
