using PeerPigeon.Actors;

namespace PeerPigeon.Cli.Output;

/// <summary>Reports why a peer cannot reach its hub, once per outage instead of once per retry.</summary>
internal sealed class HubOutageReporter : IDisposable
{
    private readonly IPeerPigeonMesh _mesh;
    private readonly Action<string> _report;
    private readonly Action<string>? _reportWaiting;
    private bool _isReported;
    private bool _isWaitingReported;

    /// <param name="report">Gets the reason of an outage.</param>
    /// <param name="reportWaiting">Gets the notice that the address is the peer's own, which is not an outage; null to leave it out.</param>
    public HubOutageReporter(IPeerPigeonMesh mesh, Action<string> report, Action<string>? reportWaiting = null)
    {
        _mesh = mesh;
        _report = report;
        _reportWaiting = reportWaiting;
        mesh.StatusChanged += OnStatus;
    }

    public void Dispose() => _mesh.StatusChanged -= OnStatus;

    private void OnStatus(object? sender, MeshStatusChanged change)
    {
        if (change.Change is MeshStatusChange.Connected or MeshStatusChange.Disconnected)
            _isReported = _isWaitingReported = false;
        if (change.Change is not MeshStatusChange.Reconnecting)
            return;
        bool isWaiting = change.Status.Hub.IsOwnAddress;
        ref bool isReported = ref isWaiting ? ref _isWaitingReported : ref _isReported;
        if (!isReported)
            (isWaiting ? _reportWaiting : _report)?.Invoke(change.Message);
        isReported = true;
    }
}
