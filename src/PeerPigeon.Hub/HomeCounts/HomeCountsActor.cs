using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// Pushes <c>network-counts</c>, the numbers of active and away members, to the sessions whose home is that network. A small network gets each change
/// at once; a larger one gets the latest value once per <c>counts-interval</c>.
/// </summary>
internal sealed class HomeCountsActor : UntypedActor, IWithTimers
{
    public static Props Props(HubContext context) => Akka.Actor.Props.Create<HomeCountsActor>(context);

    private readonly HubContext _context;
    private readonly PopulationTable _populations = new();

    private sealed record PushDue(NetworkName Network);

    public HomeCountsActor(HubContext context)
    {
        _context = context;
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case HomeCountsProtocol.Placed m: OnPlaced(m); break;
            case HomeCountsProtocol.AllPlaced m: Publish([.. m.Places.SelectMany(place => _populations.Place(place)).Distinct()]); break;
            case HomeCountsProtocol.Gone gone: Publish(_populations.Remove(gone.Peer)); break;
            case PushDue m: OnPushDue(m); break;
            default: Unhandled(message); break;
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static MonotonicTime Now => Context.System.Scheduler.MonotonicNow;

    private static DateTimeOffset UtcNow => Context.System.Scheduler.Now;

    private void OnPlaced(HomeCountsProtocol.Placed placed)
    {
        bool wasPushed = Publish(_populations.Place(placed)).Contains(placed.Home);
        if (placed.WantsCounts && !wasPushed && _populations.Find(placed.Home) is { } home)
            Send(home, [home.Receivers[placed.Session.Peer]]);      // a joining session always gets the current counts
    }

    private ImmutableArray<NetworkName> Publish(ImmutableArray<NetworkPopulation> changed)
    {
        ImmutableArray<NetworkName>.Builder pushed = ImmutableArray.CreateBuilder<NetworkName>();
        foreach (NetworkPopulation network in changed)
        {
            TimeSpan wait = network.IsSmall || network.PushedAt is null
                ? TimeSpan.Zero
                : network.PushedAt.Value + _context.Settings.CountsInterval - Now;
            if (wait <= TimeSpan.Zero)
            {
                Push(network);
                pushed.Add(network.Name);
            }
            else
                Postpone(network, wait);
        }

        return pushed.DrainToImmutable();
    }

    private void Push(NetworkPopulation network)
    {
        if (network.IsWaiting)
            Timers.Cancel(network.Name);
        network.IsWaiting = false;
        network.PushedAt = Now;
        if (network.Receivers.Count > 0)
            Send(network, network.Receivers.Values);
    }

    private void Postpone(NetworkPopulation network, TimeSpan wait)
    {
        _context.Counters.AddCountsCoalesced();
        if (network.IsWaiting)
            return;
        network.IsWaiting = true;
        Timers.StartSingleTimer(network.Name, new PushDue(network.Name), wait);
    }

    private void OnPushDue(PushDue due)
    {
        if (_populations.Find(due.Network) is { IsWaiting: true } network)
            Push(network);
    }

    private void Send(NetworkPopulation network, IEnumerable<CountsReceiver> receivers)
    {
        NetworkCountsData counts = network.Count();
        byte[] frame = HubFrames.NetworkCounts(network.Name, counts, UtcNow.ToUnixTimeMilliseconds());
        foreach (CountsReceiver receiver in receivers.Where(receiver => receiver.Needs(counts)))
        {
            receiver.Sent = counts;
            _context.Counters.AddCountsPushed();
            receiver.Session.Send(frame);
        }
    }
}
