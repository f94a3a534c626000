using System.Runtime.CompilerServices;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The result of a readiness check: whether the mesh can reach a hub or a peer.</summary>
/// <param name="IsReady">Whether it can, or lost contact within the grace period.</param>
/// <param name="Detail">One of ready, grace, syncing, waiting and disconnected.</param>
/// <param name="HasHub">Whether the hub is connected.</param>
/// <param name="Links">Open links.</param>
/// <param name="StorageFault">Why the last write of records or documents failed; null if it succeeded.</param>
internal sealed record MeshReadiness(bool IsReady, string Detail, bool HasHub, int Links, string? StorageFault)
{
    /// <summary>A warning that the document store is nearly full; null if it is not.</summary>
    public string? StorageShortage { get; init; }

    /// <summary>The latest loss that no operator has cleared; null if there is none.</summary>
    public string? StorageLoss { get; init; }

    /// <inheritdoc cref="MeshStatus.LacksDiscovery" />
    public bool LacksDiscovery { get; init; }

    /// <summary>The most urgent problem of the storage.</summary>
    public (string Status, string? Detail) Storage => StorageFault is not null ? ("failing", StorageFault)
        : StorageLoss is not null ? ("damaged", StorageLoss)
        : (StorageShortage is null ? "ok" : "nearly-full", StorageShortage);
}

/// <summary>Checks the liveness and readiness of one mesh. Both checks tolerate brief interruptions.</summary>
internal sealed class MeshHealth
{
    /// <summary>How long an actor may take to answer a probe, 5 s. A higher value tolerates longer pauses, but detects a stuck actor later.</summary>
    public static readonly TimeSpan LiveTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a mesh stays ready after losing its hub and links, 30 s, which is enough for a hub to restart.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private static readonly ConditionalWeakTable<IPeerPigeonMesh, MeshHealth> Known = [];

    private readonly IPeerPigeonMesh _mesh;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private long? _lostAt;
    private bool _wasGood;
    private Task<MeshVitality>? _probe;

    public MeshHealth(IPeerPigeonMesh mesh, TimeProvider time)
    {
        _mesh = mesh;
        _time = time;
        Observe();
        mesh.StatusChanged += (_, _) => Observe();
        mesh.PeerConnected += (_, _) => Observe();
        mesh.PeerDisconnected += (_, _) => Observe();
    }

    /// <summary>The shared instance for a mesh.</summary>
    public static MeshHealth Of(IPeerPigeonMesh mesh, TimeProvider time) => Known.GetValue(mesh, known => new(known, time));

    /// <summary>Whether the mesh's actors respond. Concurrent callers share one probe.</summary>
    public Task<MeshVitality> LiveAsync()
    {
        lock (_gate)
            return _probe is { IsCompleted: false } ? _probe : _probe = MeshProbe.AskAsync(_mesh, LiveTimeout);
    }

    /// <summary>Whether a hub or a peer can be reached, and the documents have caught up.</summary>
    public MeshReadiness Ready()
    {
        MeshStatus status = _mesh.GetStatus();
        Observe();
        string detail;
        lock (_gate)
        {
            detail = IsGood(status) ? "ready"
                : !status.IsActive ? "disconnected"
                : _lostAt is { } lost && _time.GetElapsedTime(lost) < Grace ? "grace"
                : "waiting";
        }

        // Other implementations of the mesh may have no storage.
        if (detail is "ready" or "grace" && _mesh is PeerPigeonMesh { IsSyncing: true })
            detail = "syncing";
        if (_mesh.FindRoster() is { State: not MeshRoster.Admission.Member } && status.IsActive)
            detail = "waiting";
        return new(detail is "ready" or "grace", detail, status.Connected, status.ConnectedCount, MeshProbe.StorageFaultOf(_mesh))
        {
            LacksDiscovery = status.LacksDiscovery,
            StorageShortage = MeshProbe.StorageShortageOf(_mesh),
            StorageLoss = status.StorageLosses.Max(StringComparer.Ordinal),      // each begins with its time
        };
    }

    /// <summary>The depth of the durable queues.</summary>
    public QueueHealthBody Queues() => QueueHealthBody.Of(_mesh);

    /// <inheritdoc cref="IPeerPigeonMesh.GetProblems" />
    public IReadOnlyList<MeshStatus.Problem> FindProblems() => _mesh.GetProblems();

    public bool IsManaged => _mesh.FindRoster() is not null;

    /// <summary>What an admin has to repair; null if there is nothing.</summary>
    public string? RosterWarning() => _mesh.FindRoster()?.Problems is [_, ..] problems ? string.Join(". ", problems) : null;

    // A mesh without a hub is as ready as it can be, like one that is alone at its hub.
    private static bool IsGood(MeshStatus status) => status.Connected || status.ConnectedCount > 0 || status is { IsActive: true, IsLanOnly: true };

    private void Observe()
    {
        bool isGood = IsGood(_mesh.GetStatus());
        lock (_gate)
        {
            if (_wasGood && !isGood)
                _lostAt = _time.GetTimestamp();
            else if (isGood)
                _lostAt = null;
            _wasGood = isGood;
        }
    }
}
