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
    private readonly Dictionary<PeerId, Member> _members = [];
    private readonly NetworkRoster _roster;
    private readonly IntroductionBatcher _batcher;
    private readonly Queue<(Member Member, MonotonicTime Due)> _rounds = new();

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
        _roster = new(_rules, new Random(seed));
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

    private static MonotonicTime Now => Context.System.Scheduler.MonotonicNow;

    private static DateTimeOffset UtcNow => Context.System.Scheduler.Now;

    private void OnJoin(NetworkProtocol.Join join)
    {
        // The hub has already removed an earlier session with this id. A repeated announce updates the published data.
        bool wasServer = false;
        if (_members.TryGetValue(join.Session.Peer, out Member? member) && member.Session == join.Session)
            wasServer = member.Role == MemberRole.Server;
        else
            _members[join.Session.Peer] = member = new Member(join.Session, join.Announcement);

        member.Announcement = join.Announcement;
        _roster.Add(member.Peer, join.Announcement);
        member.Session.Actor.Tell(new SessionProtocol.Entered(_network, Self));
        if (!join.IsRejoin)
            IntroduceNewcomer(member, wasServer);
        member.SendIntroductions();      // the joining member has no links yet, so it does not wait for the batch
        if (wasServer && member.Role != MemberRole.Server)
            OnServerGone();
        _batcher.Deliver(Now);
        AwaitRound(member);
    }

    private void IntroduceNewcomer(Member member, bool wasServer)
    {
        member.ToppedUp = 0;
        if (IsServed(member))
        {
            foreach (PeerId server in _roster.ServersFor(member.Peer))
                IntroduceServer(member, _members[server]);
            return;
        }

        foreach (PeerId id in _roster.Sample(member.Peer, member.Announcement))
            Introduce(member, _members[id]);
        if (member.Role != MemberRole.Server || wasServer)
            return;
        foreach (PeerId leaf in _roster.Leaves)
            IntroduceServer(_members[leaf], member);
    }

    private void OnLeave(NetworkProtocol.Leave leave)
    {
        if (!_members.TryGetValue(leave.Session.Peer, out Member? member) || member.Session != leave.Session)
            return;

        _members.Remove(member.Peer);
        _roster.Remove(member.Peer);
        long now = UtcNow.ToUnixTimeMilliseconds();
        // A cluster forgets contacts when a network moves to another process, and a leaf must still learn that its server is gone.
        bool isServer = member.Role == MemberRole.Server;
        foreach (Member other in isServer ? member.Contacts.Union(_roster.Leaves.Select(leaf => _members[leaf])) : member.Contacts)
        {
            if (leave.Goodbye is { } goodbye)
                other.Send(goodbye);
            other.Send(HubFrames.PeerDisconnected(member.Peer, member.Announcement.IsHub, _network, other.Peer, now));
        }

        member.RemoveAllContacts();
        member.Introductions.Clear();      // it may already be in another network, and must get nothing more from this one
        if (!isServer)
            return;
        OnServerGone();
        _batcher.Deliver(Now);
    }

    // Leaves get a replacement, or after the last server, the introductions of ordinary members.
    private void OnServerGone()
    {
        HashSet<(PeerId, PeerId)> introduced = [];
        foreach (Member leaf in _roster.Leaves.Select(id => _members[id]))
        {
            if (_roster.HasServer)
            {
                int known = leaf.Contacts.Count(contact => contact.Role == MemberRole.Server);
                List<PeerId> servers = _roster.ServersFor(leaf.Peer);
                foreach (PeerId server in servers.Where(id => !leaf.Knows(id)).Take(servers.Count - known))
                    IntroduceServer(leaf, _members[server]);
                continue;
            }

            foreach (PeerId id in _roster.Sample(leaf.Peer, leaf.Announcement).Where(id => !introduced.Contains((id, leaf.Peer))))
            {
                introduced.Add((leaf.Peer, id));
                Introduce(leaf, _members[id]);
            }

            leaf.ToppedUp = 0;
            AwaitRound(leaf);
        }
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
        MonotonicTime now = Now;
        while (_rounds.TryPeek(out (Member Member, MonotonicTime Due) first) && first.Due <= now)
        {
            Member member = _rounds.Dequeue().Member;
            member.AwaitsTopUp = false;
            if (!IsMember(member) || IsServed(member))
                continue;
            foreach (PeerId id in _roster.TopUp(member.Peer, member.Knows))
            {
                member.ToppedUp++;
                Introduce(member, _members[id]);
            }

            AwaitRound(member);
        }

        _batcher.Deliver(now);
        if (_rounds.TryPeek(out (Member Member, MonotonicTime Due) next))
            Timers.StartSingleTimer("round", RoundDue.Instance, next.Due - now);
    }

    private void AwaitRound(Member member)
    {
        bool mayTopUp = _rules.TopUp != 0 && member.ToppedUp < _rules.TopUpLimit;
        bool hasEnough = IsServed(member) || member.SignaledWith >= _rules.Enough;
        if (member.AwaitsTopUp || hasEnough || !mayTopUp)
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

    // One direction is enough, because the leaf makes the offer.
    private void IntroduceServer(Member leaf, Member server)
    {
        AddContact(leaf, server);
        QueueIntroduction(leaf, server);
    }

    private void QueueIntroduction(Member listener, Member subject)
    {
        _context.Counters.AddIntroduced();
        _batcher.Add(listener, HubFrames.PeerDiscovered(subject.Announcement.Public, _network, listener.Peer, UtcNow.ToUnixTimeMilliseconds()));
    }

    private void AddContact(Member left, Member right)
    {
        for (int i = Member.AddContact(left, right, _rules.Contacts); i > 0; i--)
            _context.Counters.AddContactForgotten();
    }

    private bool IsServed(Member member) => member.Role == MemberRole.Leaf && _roster.HasServer;

    private bool IsMember(Member member) => _members.TryGetValue(member.Peer, out Member? current) && current == member;
}
