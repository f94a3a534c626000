using System.Collections.Immutable;
using System.Net;
using Akka.Actor;
using PeerPigeon.Dashboard.Feed;
using PeerPigeon.Hub;

namespace PeerPigeon.Dashboard.Hub;

/// <summary>The dashboard's data for a hub. It records events and trends, and polls its state once a second while a page is open.</summary>
internal sealed class HubFeed : IDisposable
{
    /// <summary>Lines of sessions and refusals that are kept.</summary>
    public const int MaxEvents = 200;

    /// <summary>The maximum number of connected peers listed; the newest are shown.</summary>
    public const int MaxPeers = 200;

    /// <summary>Networks whose trend is kept; those beyond show none.</summary>
    public const int MaxTrends = 256;

    /// <summary>Seconds of a trend.</summary>
    public const int MaxSamples = 120;

    // While no page is open, trends are sampled less often, and each sample stands for this many seconds.
    private const int IdleSeconds = 5;

    private readonly ITimer? _idleTimer;
    private readonly HubGate _hub;
    private readonly ActorSystem _system;
    private readonly ChangeNotifier _notifier;
    private readonly bool _keepsHistory;
    private ImmutableSortedDictionary<string, ImmutableArray<int>> _trends = ImmutableSortedDictionary<string, ImmutableArray<int>>.Empty;
    private HubSnapshot? _snapshot;
    private ConnectedPeer[] _peers = [];
    private string? _fault;
    private IActorRef? _listener;
    private int _polling;

    /// <param name="system">The actor system that publishes its events.</param>
    /// <param name="keepsHistory"><see cref="DashboardOptions.KeepsHistory"/>.</param>
    public HubFeed(HubGate hub, ActorSystem system, TimeProvider time, bool keepsHistory = true)
    {
        _hub = hub;
        _system = system;
        _keepsHistory = keepsHistory;
        _notifier = new(time, Begin, End, Poll);
        if (!keepsHistory)
            return;
        Attach();
        _idleTimer = time.CreateTimer(_ => SampleWhileIdle(), null, TimeSpan.FromSeconds(IdleSeconds), TimeSpan.FromSeconds(IdleSeconds));
    }

    /// <summary>The hub as of the last second; null before the first answer.</summary>
    public HubSnapshot? Snapshot => Volatile.Read(ref _snapshot);

    /// <summary>The connected peers, newest first; at most <see cref="MaxPeers"/>.</summary>
    public IReadOnlyList<ConnectedPeer> Peers => Volatile.Read(ref _peers);

    /// <summary>Why the last poll failed; null if it succeeded.</summary>
    public string? Fault => Volatile.Read(ref _fault);

    public HubCounters Counters => _hub.Counters;

    public HubSettings Settings => _hub.Settings;

    public IReadOnlyList<IPEndPoint> StunAddresses => _hub.StunAddresses;

    public DateTimeOffset StartedAt => _hub.StartedAt;

    public RingBuffer<LogEntry> Events { get; } = new(MaxEvents);

    public int Listeners => _notifier.Listeners;

    public IDisposable Listen(Action changed) => _notifier.Listen(changed);

    /// <summary>Peers active in a network, second by second.</summary>
    public ImmutableArray<int> Trend(string network) => Volatile.Read(ref _trends).GetValueOrDefault(network, []);

    public void Dispose()
    {
        _idleTimer?.Dispose();
        _notifier.Dispose();
        if (_keepsHistory)
            Detach();
    }

    internal void Note(LogEntry entry)
    {
        Events.Add(entry);
        _notifier.Changed();
    }

    private void Begin()
    {
        if (!_keepsHistory)
            Attach();
        Poll();
    }

    private void End()
    {
        if (!_keepsHistory)
            Detach();
    }

    private void Attach() => _listener = _system.ActorOf(HubListener.Props(this));

    private void Detach()
    {
        if (_listener is not null && _system.WhenTerminated is { IsCompleted: false })
            _system.Stop(_listener);
        _listener = null;
    }

    private void Poll() => _ = PollAsync(isIdle: false);

    private void SampleWhileIdle()
    {
        if (Listeners == 0 && !_system.WhenTerminated.IsCompleted)
            _ = PollAsync(isIdle: true);
    }

    private async Task PollAsync(bool isIdle)
    {
        if (Interlocked.Exchange(ref _polling, 1) == 1)
            return;
        try
        {
            HubSnapshot snapshot = await _hub.GetSnapshotAsync();
            var trends = _trends.ToBuilder();
            foreach (string gone in trends.Keys.Except(snapshot.Listed.Select(network => network.Name.Value), StringComparer.Ordinal).ToArray())
                trends.Remove(gone);
            foreach (var network in snapshot.Listed.Take(MaxTrends))
            {
                ImmutableArray<int> trend = trends.GetValueOrDefault(network.Name.Value, [])
                    .AddRange(Enumerable.Repeat(network.Active, isIdle ? IdleSeconds : 1));
                trends[network.Name.Value] = trend.Length > MaxSamples ? trend[^MaxSamples..] : trend;
            }

            Volatile.Write(ref _trends, trends.ToImmutable());
            if (isIdle)
                return;
            Volatile.Write(ref _peers, [.. await _hub.GetPeersAsync(MaxPeers)]);
            Volatile.Write(ref _snapshot, snapshot);
            Volatile.Write(ref _fault, null);
        }
        catch (AskTimeoutException)
        {
            Volatile.Write(ref _fault, "The hub is not responding. This is its last known state.");
        }
        finally
        {
            Volatile.Write(ref _polling, 0);
            _notifier.Changed();
        }
    }
}
