using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Feed;
using PeerPigeon.Dashboard.Fleet;
using PeerPigeon.Dashboard.Hub;
using PeerPigeon.Hub;

namespace PeerPigeon.Dashboard;

/// <summary>The state that all pages of one dashboard share: options, data feeds and the count of open pages.</summary>
internal sealed class DashboardState : IDisposable
{
    private readonly Func<HubGate?> _findHub;
    private readonly ActorSystem? _system;
    private readonly Lock _gate = new();
    private HubFeed? _hub;
    private int _pages;

    /// <param name="mesh">The peer; null: none.</param>
    /// <param name="findHub">Finds the hub. A host may map one after the dashboard.</param>
    /// <param name="system">The actor system that publishes the hub's events.</param>
    public DashboardState(DashboardOptions options, IPeerPigeonMesh? mesh, Func<HubGate?> findHub, ActorSystem? system, TimeProvider time)
    {
        (_findHub, _system) = (findHub, system);
        Options = options;
        Time = time;
        Mesh = mesh is null ? null : new(mesh, time, options.KeepsHistory);
        Control = mesh is null ? null : new(mesh, time);
    }

    public DashboardOptions Options { get; }

    public TimeProvider Time { get; }

    /// <summary>The peer's feed; null on a host that has only a hub.</summary>
    public MeshFeed? Mesh { get; }

    /// <summary>The host's meshes and rooms; null if the options name the one mesh to show.</summary>
    public MeshRegistry? Registry { get; init; }

    /// <summary>Whether rooms are open, or are all that the host can show.</summary>
    public bool ShowsRooms => Registry is { Rooms.Count: > 0 } || (Mesh is null && Hub is null);

    /// <summary>The path of the page that is shown first.</summary>
    public string StartPage => Mesh switch
    {
        null => ShowsRooms ? "rooms" : "hub",
        _ => IsManaged ? "members" : "network",
    };

    /// <summary>Whether the peer's home network is managed.</summary>
    public bool IsManaged => Mesh is { } feed && FleetTable.IsManaged(feed.Mesh);

    /// <summary>Changes the peer.</summary>
    public MeshControl? Control { get; }

    /// <summary>The hub of this process; null where there is none.</summary>
    public HubFeed? Hub => Volatile.Read(ref _hub) ?? FindHub();

    /// <summary>The hub that the host has mapped, if it did.</summary>
    public Func<HubGate>? MappedHub { get; set; }

    /// <summary>Where the host itself has mapped the dashboard; null: nowhere.</summary>
    public string? MappedAt { get; set; }

    /// <summary>Pages open now.</summary>
    public int Pages => Volatile.Read(ref _pages);

    /// <summary>Reserves a slot for a page; false if the limit is reached.</summary>
    public bool TryOpenPage()
    {
        if (Interlocked.Increment(ref _pages) <= Options.MaxPages)
            return true;
        Interlocked.Decrement(ref _pages);
        return false;
    }

    public void ClosePage() => Interlocked.Decrement(ref _pages);

    public void Dispose()
    {
        Mesh?.Dispose();
        _hub?.Dispose();
        Control?.Dispose();
    }

    private HubFeed? FindHub()
    {
        if (_system is null || (MappedHub?.Invoke() ?? _findHub()) is not { } hub)
            return null;
        lock (_gate)
            return _hub ??= new(hub, _system, Time, Options.KeepsHistory);
    }
}
