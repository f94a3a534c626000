using System.Text.Json;
using Akka.Actor;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Hub;

/// <summary>Displays the events of a hub.</summary>
internal interface IHubView
{
    /// <summary>The hub listens. Always the first call.</summary>
    void Ready();

    /// <summary>A session opened. The network is null if it is unlisted or was not announced in time.</summary>
    void Opened(DateTimeOffset at, PeerId peer, NetworkName? network);

    /// <summary>An open session announced another network.</summary>
    void Entered(DateTimeOffset at, PeerId peer, NetworkName? network);

    void Closed(DateTimeOffset at, PeerId peer, NetworkName? network, string reason);

    void Rejected(DateTimeOffset at, string reason, PeerId? peer);

    /// <summary>An address, an id, or an id at an address was temporarily banned.</summary>
    void Banned(DateTimeOffset at, HubBan ban);

    /// <summary>The state of another process in this hub's cluster changed.</summary>
    void Process(DateTimeOffset at, string address, string state);
}

/// <summary>Passes hub events to a view. It briefly delays reporting a new session, to include the first network that it announces.</summary>
/// <remarks>It stashes events until it receives the <see cref="IHubView"/>, which exists only once the hub listens.</remarks>
internal sealed class HubWatcher : ReceiveActor, IWithTimers, IWithStash
{
    // Clients normally announce right after connecting. One that does not is reported after this timeout.
    private static readonly TimeSpan AnnounceTimeout = TimeSpan.FromSeconds(2);

    private readonly Dictionary<PeerId, DateTimeOffset> _unannounced = [];
    private IHubView _view = null!;

    public HubWatcher()
    {
        Receive<IHubView>(OnListening);
        Receive<HubEvent>(_ => Stash.Stash());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    public static Props Props() => Akka.Actor.Props.Create(() => new HubWatcher());

    protected override void PreRestart(Exception reason, object message)
    {
        // Without the view, the new instance would stash events forever.
        Self.Tell(_view);
        base.PreRestart(reason, message);
    }

    private void OnListening(IHubView view)
    {
        _view = view;
        Become(Reporting);
        Stash.UnstashAll();
    }

    private void Reporting()
    {
        Receive<SessionOpened>(OnOpened);
        Receive<SessionEntered>(OnEntered);
        Receive<SessionClosed>(OnClosed);
        Receive<ClientRejected>(e => _view.Rejected(e.At, Snake(e.Reason.ToString()), e.PeerId));
        Receive<ClientBanned>(e => _view.Banned(e.At, e.Ban));
        Receive<HubProcessChanged>(e => _view.Process(e.At, e.Address, Snake(e.State.ToString())));
        Receive<AnnounceTimedOut>(e => ReportOpened(e.Peer, network: null));
    }

    private static string Snake(string name) => JsonNamingPolicy.SnakeCaseLower.ConvertName(name);

    private void OnOpened(SessionOpened opened)
    {
        _unannounced[opened.PeerId] = opened.At;
        Timers.StartSingleTimer(opened.PeerId, new AnnounceTimedOut(opened.PeerId), AnnounceTimeout);
    }

    private void OnEntered(SessionEntered entered)
    {
        if (!ReportOpened(entered.PeerId, entered.NetworkName))
            _view.Entered(entered.At, entered.PeerId, entered.NetworkName);
    }

    private void OnClosed(SessionClosed closed)
    {
        ReportOpened(closed.PeerId, network: null);
        _view.Closed(closed.At, closed.PeerId, closed.NetworkName, closed.Reason);
    }

    private bool ReportOpened(PeerId peer, NetworkName? network)
    {
        Timers.Cancel(peer);
        if (!_unannounced.Remove(peer, out DateTimeOffset at))
            return false;
        _view.Opened(at, peer, network);
        return true;
    }

    private sealed record AnnounceTimedOut(PeerId Peer);
}
