using System.Collections.Immutable;

namespace PeerPigeon.Actors.Telemetry;

/// <summary>The source of one mesh's metrics: its status and counters, and the counts of fallbacks, returns and hub losses.</summary>
internal sealed class MeteredMesh : IDisposable
{
    private readonly MeshView _view;
    private readonly Func<bool> _isStorageFailing;
    private readonly HashSet<string> _addressees = new(StringComparer.Ordinal);
    private long _fallbacks;
    private long _returns;
    private long _hubLosses;
    private bool _isInFallback;

    public MeteredMesh(MeshView view, MeshCounters counters, Func<bool> isStorageFailing)
    {
        _view = view;
        _isStorageFailing = isStorageFailing;
        Counters = counters;
        view.Events.StatusNoted += OnStatus;
    }

    public MeshCounters Counters { get; }

    public MeshStatus Status => _view.Status;

    public ImmutableArray<MeshPeer> Peers => _view.Peers;

    /// <summary>The home network.</summary>
    public string Network => _view.Status.OriginalNetworkName.Value;

    /// <summary>False if it counts towards <see cref="MeshMeters.OtherNetworks"/>.</summary>
    public bool HasOwnSeries { get; init; }

    /// <summary>Null for a declared mesh.</summary>
    public string? Room => _view.Room;

    /// <summary>The setting <c>metrics.max-rooms</c>.</summary>
    public int MaxRooms { get; init; }

    public int Members => _view.Members.Estimate;

    public long Fallbacks => Interlocked.Read(ref _fallbacks);

    public long Returns => Interlocked.Read(ref _returns);

    public long HubLosses => Interlocked.Read(ref _hubLosses);

    public bool IsStorageFailing => _isStorageFailing();

    public int StorageLosses => _view.Runtime.Stores?.Losses.Length ?? 0;

    public bool AreQueuesLoaded => _view.Queue.Snapshot.Usage is not null;

    public QueueUsage Queues => _view.Queue.Snapshot.Usage?.Read() ?? new([], [], [], 0);

    public ImmutableArray<MeshStatus.Problem> Problems => _view.Runtime.Problems?.Read() ?? [];

    /// <summary>Empty except at servers and admins. A leaf would report the members that it does not use as offline.</summary>
    public ImmutableArray<MeshMembers.Entry> MemberTable =>
        Status.NodeType == NodeType.Server || _view.Managed?.Roster.IsAdmin(Status.PeerId) == true ? _view.Runtime.MemberTable?.Read() ?? [] : [];

    /// <summary>The tag of an addressee's metrics. It never changes, because a counter must not move between time series.</summary>
    public string TagOf(string addressee)
    {
        lock (_addressees)
        {
            if (_addressees.Count < QueueMeters.MaxAddressees)
                _addressees.Add(addressee);
            return _addressees.Contains(addressee) ? addressee : QueueMeters.OtherAddressees;
        }
    }

    public void Dispose() => _view.Events.StatusNoted -= OnStatus;

    private void OnStatus(MeshStatusChanged change)
    {
        if (change.Change == MeshStatusChange.Reconnecting)
            Interlocked.Increment(ref _hubLosses);
        else if (change.Status.IsInFallbackMode != _isInFallback && change.Status.IsActive)
            Interlocked.Increment(ref change.Status.IsInFallbackMode ? ref _fallbacks : ref _returns);
        _isInFallback = change.Status.IsInFallbackMode;
    }
}
