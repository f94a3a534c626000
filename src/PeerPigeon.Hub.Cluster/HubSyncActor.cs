using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Broadcasts the local hub's bans and unlisted names to the other processes, and passes theirs to the local hub actor.</summary>
internal sealed class HubSyncActor : UntypedActor, IWithTimers
{
    private const int MaxUnbans = 1_000;

    private readonly List<HubSyncMessages.Unbanned> _unbans = [];      // replayed to processes that were unreachable and still have the ban
    private readonly Func<IReadOnlyCollection<ActorSelection>> _others;
    private readonly Func<Address, ActorSelection> _at;
    private readonly TimeSpan _renewEvery;
    private readonly IActorRef _hub = Context.Parent;

    public HubSyncActor(Func<IReadOnlyCollection<ActorSelection>> others, Func<Address, ActorSelection> at, TimeSpan renewEvery)
    {
        _others = others;
        _at = at;
        _renewEvery = renewEvery;
    }

    /// <param name="others">The actors of this kind at other processes that can be reached.</param>
    /// <param name="at">Selects the actor of this kind at an address.</param>
    /// <param name="context">What the hub's actors share.</param>
    public static Props Props(Func<IReadOnlyCollection<ActorSelection>> others, Func<Address, ActorSelection> at, HubContext context) =>
        Akka.Actor.Props.Create<HubSyncActor>(others, at, context.Settings.UnlistedMemory / 4);      // the others expire a name after the full period

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(ProcessReconnected));
        Timers.StartPeriodicTimer(nameof(HubSyncMessages.Renew), HubSyncMessages.Renew.Instance, _renewEvery);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ProcessReconnected m:
                ActorSelection other = _at(m.Address);
                foreach (HubSyncMessages.Unbanned unbanned in _unbans)
                    other.Tell(unbanned, Self);
                other.Tell(HubSyncMessages.GetAll.Instance, Self);
                break;
            case HubSyncMessages.GetNetworks or HubSyncMessages.GetAll:
                _hub.Forward(message);
                break;
            case HubSyncMessages.Renew:
                _hub.Tell(message);
                break;
            case HubSyncMessages.Unlisted or HubSyncMessages.Banned or HubSyncMessages.Unbanned:
                TrackUnbans(message);
                Route(message);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void TrackUnbans(object message)
    {
        if (message is HubSyncMessages.Banned { Ban: var ban })
            _unbans.RemoveAll(unbanned => unbanned.Address == ban.Address || (ban.PeerId is { } banned && unbanned.Peer?.SameBytes(banned) == true));
        else if (message is HubSyncMessages.Unbanned unbanned && !_unbans.Contains(unbanned))
        {
            if (_unbans.Count == MaxUnbans)
                _unbans.RemoveAt(0);
            _unbans.Add(unbanned);
        }
    }

    private void Route(object message)
    {
        if (!Sender.Equals(_hub))
        {
            _hub.Tell(message);
            return;
        }

        foreach (ActorSelection other in _others())
            other.Tell(message, Self);
    }
}
