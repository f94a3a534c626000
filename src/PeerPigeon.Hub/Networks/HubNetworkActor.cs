using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>Runs one named network at the hub: tracks its members, introduces them to each other and forwards the signals between them.</summary>
/// <remarks>Signals never cross networks, because a target is looked up only among this network's members.</remarks>
internal sealed class HubNetworkActor : UntypedActor, IWithTimers
{
    public static Props Props(NetworkName network, HubContext context, int seed) =>
        Akka.Actor.Props.Create<HubNetworkActor>(network, context, seed);

    private readonly NetworkName _network;
    private readonly HubContext _context;
    private readonly IntroductionRules _rules;
    private readonly Random _random;
    private readonly Dictionary<PeerId, Member> _members = [];
    private readonly SortedIds _everyone = new();
    private readonly SortedIds _native = new();
    private readonly IntroductionPlan _plan;
    private readonly IntroductionBatcher _batcher;
    private readonly Queue<(Member Member, DateTimeOffset Due)> _rounds = new();

    private sealed record RoundDue
    {
        public static readonly RoundDue Instance = new();
    }

    private sealed record BatchDue
    {
        public static readonly BatchDue Instance = new();
    }

    public HubNetworkActor(NetworkName network, HubContext context, int seed)
    {
        _network = network;
        _context = context;
        _rules = context.Settings.Introductions;
        _random = new Random(seed);
        _plan = new IntroductionPlan(_everyone, _native);
        _batcher = new IntroductionBatcher(wait => Timers.StartSingleTimer("post", BatchDue.Instance, wait));
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case NetworkProtocol.Relay m: OnRelay(m); break;
            case NetworkProtocol.Join m: OnJoin(m); break;
            case NetworkProtocol.Leave m: OnLeave(m); break;
            case RoundDue: OnRoundDue(); break;
            case BatchDue: _batcher.OnDue(Now); break;
            default: Unhandled(message); break;
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static DateTimeOffset Now => Context.System.Scheduler.Now;

    private void OnJoin(NetworkProtocol.Join join)
    {
        // The hub has already removed an earlier session with this id. A repeated announce updates the published data.
        if (!_members.TryGetValue(join.Session.Peer, out Member? member) || member.Session != join.Session)
        {
            member = new Member(join.Session, join.Announcement);
            _members[member.Peer] = member;
            _everyone.Add(member.Peer);
        }

        member.Announcement = join.Announcement;
        if (!join.IsRejoin)
            member.ToppedUp = 0;
        if (join.Announcement.IsNative)
            _native.Add(member.Peer);
        else
            _native.Remove(member.Peer);

        member.Session.Actor.Tell(new SessionProtocol.Entered(_network, Self));
        if (!join.IsRejoin)
        {
            foreach (PeerId id in _plan.Sample(member.Peer, join.Announcement.IsNative, _rules, _random))
                Introduce(member, _members[id]);
        }

        member.SendIntroductions();      // the joining member has no links yet, so it does not wait for the batch
        _batcher.Deliver(Now);
        AwaitRound(member);
    }

    private void OnLeave(NetworkProtocol.Leave leave)
    {
        if (!_members.TryGetValue(leave.Session.Peer, out Member? member) || member.Session != leave.Session)
            return;

        _members.Remove(member.Peer);
        _everyone.Remove(member.Peer);
        _native.Remove(member.Peer);
        long now = Now.ToUnixTimeMilliseconds();
        foreach (Member other in member.Contacts)
        {
            if (leave.Goodbye is { } goodbye)
                other.Send(goodbye);
            other.Send(HubFrames.PeerDisconnected(member.Peer, member.Announcement.IsHub, _network, other.Peer, now));
        }

        member.RemoveAllContacts();
        member.Introductions.Clear();      // it may already be in another network, and must get nothing more from this one
    }

    private void OnRelay(NetworkProtocol.Relay relay)
    {
        Member? from = _members.GetValueOrDefault(relay.From.Peer);
        foreach (NetworkProtocol.Signal signal in relay.Signals)
        {
            if (from is null || from.Session != relay.From)
                _context.Counters.Refuse(Refusal.LeftNetwork);
            else if (!_members.TryGetValue(signal.Target, out Member? target))
                _context.Counters.Refuse(Refusal.UnknownTarget);      // no error, as in 1.1.3
            else
            {
                AddContact(from, target);
                from.SignaledTo(target);
                _context.Counters.AddRelayed();
                target.Send(signal.Frame);
                relay.Sent?.Invoke(target.Session);
            }
        }
    }

    // Only members with too few signaling partners get top-up rounds. Each has its own deadline, which spreads the load.
    private void OnRoundDue()
    {
        DateTimeOffset now = Now;
        while (_rounds.TryPeek(out (Member Member, DateTimeOffset Due) first) && first.Due <= now)
        {
            Member member = _rounds.Dequeue().Member;
            member.AwaitsTopUp = false;
            if (!IsMember(member))
                continue;
            foreach (PeerId id in _plan.TopUp(member.Peer, _rules.TopUp, member.Knows, _random))
            {
                member.ToppedUp++;
                Introduce(member, _members[id]);
            }

            AwaitRound(member);
        }

        _batcher.Deliver(now);
        if (_rounds.TryPeek(out (Member Member, DateTimeOffset Due) next))
            Timers.StartSingleTimer("round", RoundDue.Instance, next.Due - now);
    }

    private void AwaitRound(Member member)
    {
        if (member.AwaitsTopUp || _rules.TopUp == 0 || member.SignaledWith >= _rules.Enough || member.ToppedUp >= _rules.TopUpLimit)
            return;
        member.AwaitsTopUp = true;
        _rounds.Enqueue((member, Now + _rules.TopUpInterval));
        if (_rounds.Count == 1)
            Timers.StartSingleTimer("round", RoundDue.Instance, _rules.TopUpInterval);
    }

    private void Introduce(Member left, Member right)
    {
        AddContact(left, right);
        QueueIntroduction(left, right);
        QueueIntroduction(right, left);
    }

    private void QueueIntroduction(Member listener, Member subject)
    {
        _context.Counters.AddIntroduced();
        _batcher.Add(listener, HubFrames.PeerDiscovered(subject.Announcement.Public, _network, listener.Peer, Now.ToUnixTimeMilliseconds()));
    }

    private void AddContact(Member left, Member right)
    {
        for (int i = Member.AddContact(left, right, _rules.Contacts); i > 0; i--)
            _context.Counters.AddContactForgotten();
    }

    private bool IsMember(Member member) => _members.TryGetValue(member.Peer, out Member? current) && current == member;
}
