using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Broadcasts the local hub's bans and unlisted names to the other processes, and passes theirs to the local hub actor.</summary>
internal sealed class NewsActor : UntypedActor, IWithTimers
{
    private const int MostPardons = 1_000;

    private readonly List<HubNews.Pardoned> _pardons = [];      // replayed to processes that were unreachable and still have the ban
    private readonly Func<IReadOnlyCollection<ActorSelection>> _others;
    private readonly Func<Address, ActorSelection> _at;
    private readonly TimeSpan _renewEvery;
    private readonly IActorRef _hub = Context.Parent;

    public NewsActor(Func<IReadOnlyCollection<ActorSelection>> others, Func<Address, ActorSelection> at, TimeSpan renewEvery) =>
        (_others, _at, _renewEvery) = (others, at, renewEvery);

    /// <param name="others">The actors of this kind at other processes that can be reached.</param>
    /// <param name="at">Selects the actor of this kind at an address.</param>
    /// <param name="context">What the hub's actors share.</param>
    public static Props Props(Func<IReadOnlyCollection<ActorSelection>> others, Func<Address, ActorSelection> at, HubContext context) =>
        Akka.Actor.Props.Create<NewsActor>(others, at, context.Settings.UnlistedMemory / 4);      // the others expire a name after the full period

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(Reunion));
        Timers.StartPeriodicTimer(nameof(HubNews.Renew), HubNews.Renew.Instance, _renewEvery);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Reunion m:
                ActorSelection other = _at(m.Address);
                foreach (HubNews.Pardoned pardoned in _pardons)
                    other.Tell(pardoned, Self);
                other.Tell(HubNews.GetAll.Instance, Self);
                break;
            case HubNews.GetNetworks or HubNews.GetAll:
                _hub.Forward(message);
                break;
            case HubNews.Renew:
                _hub.Tell(message);
                break;
            case HubNews.Unlisted or HubNews.Banned or HubNews.Pardoned:
                Note(message);
                Pass(message);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Note(object news)
    {
        if (news is HubNews.Banned { Ban: var ban })
            _pardons.RemoveAll(pardoned => pardoned.Address == ban.Address || (ban.PeerId is { } banned && pardoned.Peer?.SameBytes(banned) == true));
        else if (news is HubNews.Pardoned pardoned && !_pardons.Contains(pardoned))
        {
            if (_pardons.Count == MostPardons)
                _pardons.RemoveAt(0);
            _pardons.Add(pardoned);
        }
    }

    private void Pass(object news)
    {
        if (!Sender.Equals(_hub))
        {
            _hub.Tell(news);
            return;
        }

        foreach (ActorSelection other in _others())
            other.Tell(news, Self);
    }
}
