using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.Dashboard.Feed;
using PeerPigeon.Dashboard.Fleet;
using PeerPigeon.Dashboard.Hub;
using PeerPigeon.Hub;

namespace PeerPigeon.Dashboard;

/// <summary>The state that all pages of one dashboard, or of one of its rooms, share: options, data feeds and the count of open pages.</summary>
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
        _findHub = findHub;
        _system = system;
        Options = options;
        Time = time;
        Mesh = mesh is null ? null : new(mesh, time, options.KeepsHistory);
        Control = mesh is null ? null : new(mesh, time);
    }

    /// <summary>Creates the state of a room's pages, which show nothing of the host's other meshes or its hub.</summary>
    public DashboardState(DashboardOptions options, MeshHandle room, TimeProvider time)
        : this(options, mesh: null, static () => null, system: null, time)
    {
        Room = room.Name;
        Mesh = new(room.Mesh, time, options.KeepsHistory) { KeepsUnwatchedMessages = false };
        Control = new(room.Mesh, time);
    }

    public DashboardOptions Options { get; }

    /// <summary>The room that the pages show; null for the host's own pages.</summary>
    public string? Room { get; }

    /// <summary>What precedes the path of a tab.</summary>
    public string BasePath => Room is null ? "" : RoomPath.Of(Room);

    /// <summary>The end of a page's title.</summary>
    public string Title => Room is null ? "PeerPigeon" : $"{Room} · PeerPigeon";

    /// <inheritdoc cref="DashboardOptions.Neighbourhood" />
    public IReadOnlyDictionary<string, IPeerPigeonMesh> Neighbourhood =>
        Room is null ? Options.Neighbourhood : ImmutableDictionary<string, IPeerPigeonMesh>.Empty;

    /// <summary>Whether the host's rooms have pages of their own.</summary>
    public bool ServesRooms => Registry is not null && Options.AuthorizeRoom is not null;

    public TimeProvider Time { get; }

    /// <summary>The peer's feed; null on a host that has only a hub.</summary>
    public MeshFeed? Mesh { get; }

    /// <summary>The host's meshes and rooms; null if the options name the one mesh to show.</summary>
    public MeshRegistry? Registry { get; init; }

    /// <summary>Whether rooms are open or should be, or are all that the host can show.</summary>
    public bool ShowsRooms => Registry is { Rooms.Count: > 0 } or { Listed: not null } || (Mesh is null && Hub is null);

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
