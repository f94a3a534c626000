using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// Ensures that each peer id belongs to one session in the whole cluster, by claiming it at the id's registry. If the process with the registry or
/// the id fails silently, the id is granted after about the time in which a single-process hub would replace an unresponsive session.
/// </summary>
internal sealed class IdsActor : UntypedActor, IWithTimers
{
    // A running registry replies within milliseconds.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    // A claim older than this was delayed while the registry was unreachable, and may be outdated.
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(2);

    // Allows for a round trip to another process.
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250);

    // A claim sent to a registry that was just stopping is lost, so unconfirmed claims are resent.
    private static readonly TimeSpan SayAgainAfter = TimeSpan.FromSeconds(2);

    // Sessions are numbered from 1. A query with this number is only a heartbeat, and its id is ignored.
    private const long NoSession = 0;
    private static readonly PeerId AnyId = PeerId.FromBytes(new byte[PeerId.ByteLength]);

    private readonly HubSettings _settings;
    private readonly IActorRef _books;
    private readonly Func<IReadOnlyCollection<ActorSelection>> _others;
    private readonly IActorRef _hub = Context.Parent;
    private readonly HeldIds _held = new();
    private readonly SignsOfLife _signs;
    private readonly Dictionary<long, IdClaim> _claims = [];
    private readonly Dictionary<(IActorRef Process, long Number), HubSession> _guests = [];
    private readonly Dictionary<PeerId, DateTimeOffset> _unconfirmed = [];      // ids in use here that no registry has confirmed
    private readonly IActorRef?[] _places = new IActorRef?[IdBook.Count];
    private bool _isLooking;

    public IdsActor(HubContext context, IActorRef books, Func<IReadOnlyCollection<ActorSelection>> others) =>
        (_settings, _books, _others, _signs) = (context.Settings, books, others, new(context.Settings.TakeOverWait));

    /// <param name="context">What the hub's actors share.</param>
    /// <param name="books">The shard region of the <see cref="IdBookActor"/> entities.</param>
    /// <param name="others">The actors of this kind at other processes that can be reached.</param>
    public static Props Props(HubContext context, IActorRef books, Func<IReadOnlyCollection<ActorSelection>> others) =>
        Akka.Actor.Props.Create<IdsActor>(context, books, others);

    private sealed record GuestGone((IActorRef Process, long Number) Guest);

    private sealed record AskForSigns
    {
        public static readonly AskForSigns Instance = new();
    }

    private sealed record Look
    {
        public static readonly Look Instance = new();
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    private static DateTimeOffset Now => Context.System.Scheduler.Now;

    /// <inheritdoc />
    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(Reunion));
        Timers.StartPeriodicTimer(nameof(AskForSigns), AskForSigns.Instance, SignsOfLife.Every);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case IdProtocol.Claim m: OnClaim(m.Session); break;
            case IdProtocol.Accepted m: _held.Set(m.Session); break;
            case IdProtocol.Proved m: OnProved(m.Session); break;
            case IdProtocol.Ended m: OnEnded(m.Session); break;
            case IdMessages.Granted m: OnGranted(m); break;
            case IdMessages.Repeat m: OnRepeat(m); break;
            case IdMessages.Yielded m when _claims.TryGetValue(m.Number, out IdClaim? claim): Seize(m.Number, claim.Session); break;
            case IdMessages.Unknown m when _claims.TryGetValue(m.Number, out IdClaim? claim): OnUnknown(m.Number, claim); break;
            case IdMessages.Unknown { Number: NoSession }: _signs.OnAnswered(Sender, Now); break;
            case IdMessages.Yielded or IdMessages.Unknown: break;      // the session has gone, or has its id
            case IdMessages.Lost m: OnLost(m.Peer); break;
            case IdMessages.Contend m: OnContend(m); break;
            case IdMessages.Challenge m: OnChallenge(m); break;
            case IdMessages.Refused m: OnRefused(m); break;
            case IdMessages.Proved m when _guests.TryGetValue((Sender, m.Number), out HubSession? guest):
                _hub.Tell(new HubProtocol.Proved(guest));
                break;
            case IdMessages.Withdrawn m when _guests.Remove((Sender, m.Number), out HubSession? guest):
                _hub.Tell(new HubProtocol.Ended(guest, ""));
                Context.Stop(guest.Actor);
                break;
            case IdMessages.Proved or IdMessages.Withdrawn: break;      // the conflict is already resolved
            case GuestGone m: _guests.Remove(m.Guest); break;
            case AskForSigns: OnAskForSigns(); break;
            case Look: OnLook(); break;
            case Terminated m: TellAgain(place => place.Equals(m.ActorRef)); break;
            case Reunion m: TellAgain(place => place.Path.Address.Equals(m.Address)); break;
            default: Unhandled(message); break;
        }
    }

    private void OnClaim(HubSession session)
    {
        DateTimeOffset now = Now;
        IdClaim claim = new(session, now + Patience, now + _settings.TakeOverWait + Margin);
        _claims.Add(session.Number, claim);
        Claim(session, isSettled: false);
        if (_signs.IsOneMissing(now))
            AskOthers(session.Number, claim, Others());
        LookLater();
    }

    private void OnGranted(IdMessages.Granted granted)
    {
        Place(granted.Peer, Sender);
        _unconfirmed.Remove(granted.Peer);
        if (_claims.Remove(granted.Number, out IdClaim? claim))
        {
            Hold(claim.Session);
            _hub.Tell(new HubProtocol.Granted(claim.Session));
        }
        else
            ReleaseUnused(granted.Peer);      // the session has ended meanwhile
    }

    // A registry restarts elsewhere when its process goes, and needs our ids again. It may reply before the old one's Terminated arrives.
    private void Place(PeerId peer, IActorRef actor)
    {
        int book = IdBook.Of(peer);
        IActorRef? before = _places[book];
        if (actor.Equals(before))
            return;
        Context.Watch(actor);
        _places[book] = actor;
        if (before is not null)
            TellAgain(book);
    }

    private void TellAgain(Func<IActorRef, bool> isMeant)
    {
        for (var book = 0; book < IdBook.Count; book++)
        {
            if (_places[book] is { } place && isMeant(place))
                TellAgain(book);
        }
    }

    private void TellAgain(int book)
    {
        foreach (HubSession session in _held.In(book))
        {
            Claim(session, isSettled: false);
            _unconfirmed[session.Peer] = Now + SayAgainAfter;
            LookLater();
        }
    }

    private void Claim(HubSession session, bool isSettled) => _books.Tell(
        new IdMessages.Claim(session.Peer, session.Number, isSettled, Now.ToUnixTimeMilliseconds(), IsRepeated: false));

    private void OnRepeat(IdMessages.Repeat repeat)
    {
        if (_held.Find(repeat.Peer) is not { } session || session.Number != repeat.Number)
            return;
        if (Now - DateTimeOffset.FromUnixTimeMilliseconds(repeat.SaidAt) <= Fresh)
            Sender.Tell(new IdMessages.Claim(repeat.Peer, repeat.Number, IsSettled: true, repeat.SaidAt, IsRepeated: true));
        else
            Claim(session, isSettled: false);      // another session may have legitimately taken the id meanwhile
    }

    // If no reachable process holds the id, take it: a session at an unreachable process would not answer a ping either.
    private void OnUnknown(long number, IdClaim claim)
    {
        claim.Strangers.Add(SignsOfLife.PathOf(Sender));
        if (claim.Strangers.Count == claim.Asked)
            SeizeIfUnknown(number, claim, Others());
    }

    // A process may have become unreachable or silent since it was asked.
    private void SeizeIfUnknown(long number, IdClaim claim, (ActorSelection[] Answering, int Silent) others)
    {
        if (claim.AskAt is null && claim.Holder is null && claim.Strangers.Count + others.Silent > 0
            && others.Answering.All(other => claim.Strangers.Contains(SignsOfLife.PathOf(other))))
            Seize(number, claim.Session);
    }

    private (ActorSelection[] Answering, int Silent) Others()
    {
        DateTimeOffset now = Now;
        IReadOnlyCollection<ActorSelection> all = _others();
        ActorSelection[] answering = [.. all.Where(other => !_signs.IsSilent(other, now))];
        return (answering, all.Count - answering.Length);
    }

    private void OnEnded(HubSession session)
    {
        if (session.IsGuest)
            return;
        if (_claims.Remove(session.Number, out IdClaim? claim))
            claim.Holder?.Tell(new IdMessages.Withdrawn(session.Peer, session.Number));
        _held.Remove(session);
        ReleaseUnused(session.Peer);
    }

    private void ReleaseUnused(PeerId peer)
    {
        if (_held.Find(peer) is null && !_claims.Values.Any(claim => claim.Session.Peer == peer))
            _books.Tell(new IdMessages.Release(peer));
    }

    private void OnLost(PeerId peer) => _held.Find(peer)?.Actor.Tell(new SessionProtocol.End(1008, CloseReasons.Replaced));

    private void OnContend(IdMessages.Contend contend)
    {
        if (Sender.Equals(Self) || _guests.ContainsKey((Sender, contend.Number)))
            return;
        if (contend.IsAsked && (contend.Number == NoSession || _held.Find(contend.Peer) is null))
        {
            Sender.Tell(new IdMessages.Unknown(contend.Peer, contend.Number));
            return;
        }

        HubSession guest = new(GuestActor.NoSocket.Instance, unhandledLimit: 1) { Peer = contend.Peer, IsGuest = true };
        IActorRef actor = Context.ActorOf(GuestActor.Props(contend.Peer, contend.Number, Sender));
        guest.Attach(actor);
        _guests.Add((Sender, contend.Number), guest);
        Context.WatchWith(actor, new GuestGone((Sender, contend.Number)));
        _hub.Tell(new HubProtocol.Contend(guest));
    }

    private void OnChallenge(IdMessages.Challenge challenge)
    {
        if (!_claims.TryGetValue(challenge.Number, out IdClaim? claim))
        {
            // The session already holds its id here, and so does one elsewhere: the processes were partitioned for a while.
            if (_held.Find(challenge.Peer) is not { } session || session.Number != challenge.Number)
            {
                Sender.Tell(new IdMessages.Withdrawn(challenge.Peer, challenge.Number));
                return;
            }

            _claims.Add(challenge.Number, claim = new(session, Now, Now));
            LookLater();
        }

        claim.Holder = Sender;
        claim.AskAt = null;
        claim.Due = Now + _settings.TakeOverWait + _settings.ProofWait + Margin + Margin;
        claim.Session.Actor.Tell(new SessionProtocol.Contest(challenge.Nonce));
    }

    private void OnProved(HubSession session)
    {
        if (!session.IsGuest && _claims.TryGetValue(session.Number, out IdClaim? claim))
            claim.Holder?.Tell(new IdMessages.Proved(session.Peer, session.Number));
    }

    private void OnRefused(IdMessages.Refused refused)
    {
        if (_claims.Remove(refused.Number, out IdClaim? claim))
            claim.Session.Actor.Tell(new SessionProtocol.End(1008, CloseReasons.AlreadyConnected));
    }

    private void OnAskForSigns()
    {
        IReadOnlyCollection<ActorSelection> others = _others();
        _signs.OnAsked(others, Now);
        foreach (ActorSelection other in others)
            other.Tell(new IdMessages.Contend(AnyId, NoSession, IsAsked: true), Self);
    }

    private void LookLater()
    {
        if (_isLooking)
            return;
        _isLooking = true;
        Timers.StartSingleTimer("look", Look.Instance, LookEvery);
    }

    private void OnLook()
    {
        _isLooking = false;
        DateTimeOffset now = Now;
        (ActorSelection[] Answering, int Silent) others = _claims.Count == 0 ? ([], 0) : Others();
        bool isOneMissing = _signs.IsOneMissing(now);
        foreach ((long number, IdClaim claim) in _claims.ToArray())
        {
            if (claim.Due <= now)
                Seize(number, claim.Session);
            else if (claim.AskAt <= now || (claim.AskAt is not null && isOneMissing))
                AskOthers(number, claim, others);
            else
                SeizeIfUnknown(number, claim, others);
        }

        SayAgain(now);
        if (_claims.Count + _unconfirmed.Count > 0)
            LookLater();
    }

    private void SayAgain(DateTimeOffset now)
    {
        foreach (PeerId peer in _unconfirmed.Where(id => id.Value <= now).Select(id => id.Key).ToArray())
        {
            if (_held.Find(peer) is { } session)
            {
                _unconfirmed[peer] = now + SayAgainAfter;
                Claim(session, isSettled: false);
            }
            else
                _unconfirmed.Remove(peer);
        }
    }

    private void AskOthers(long number, IdClaim claim, (ActorSelection[] Answering, int Silent) others)
    {
        claim.AskAt = null;
        claim.Asked = others.Answering.Length;
        foreach (ActorSelection other in others.Answering)
            other.Tell(new IdMessages.Contend(claim.Session.Peer, number, IsAsked: true), Self);
    }

    // Another local session with this id may have been faster. The hub actor decides between them.
    private void Hold(HubSession session)
    {
        if (_held.Find(session.Peer) is null)
            _held.Set(session);
    }

    private void Seize(long number, HubSession session)
    {
        _claims.Remove(number);
        Hold(session);
        Claim(session, isSettled: true);
        _unconfirmed[session.Peer] = Now + SayAgainAfter;
        LookLater();
        _hub.Tell(new HubProtocol.Granted(session));
    }
}
