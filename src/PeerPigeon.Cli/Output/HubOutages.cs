using PeerPigeon.Actors;

namespace PeerPigeon.Cli.Output;

/// <summary>Reports why a peer cannot reach its hub, once per outage instead of once per retry.</summary>
internal sealed class HubOutages : IDisposable
{
    private readonly IPeerPigeonMesh _mesh;
    private readonly Action<string> _tell;
    private readonly Action<string>? _tellWaiting;
    private bool _isTold;
    private bool _isWaitingTold;

    /// <param name="mesh">The peer.</param>
    /// <param name="tell">Gets the reason of an outage.</param>
    /// <param name="tellWaiting">Gets the notice that the address is the peer's own, which is not an outage; null to leave it out.</param>
    public HubOutages(IPeerPigeonMesh mesh, Action<string> tell, Action<string>? tellWaiting = null)
    {
        (_mesh, _tell, _tellWaiting) = (mesh, tell, tellWaiting);
        mesh.StatusChanged += OnStatus;
    }

    public void Dispose() => _mesh.StatusChanged -= OnStatus;

    private void OnStatus(object? sender, MeshStatusChanged change)
    {
        if (change.Change is MeshStatusChange.Connected or MeshStatusChange.Disconnected)
            _isTold = _isWaitingTold = false;
        if (change.Change is not MeshStatusChange.Reconnecting)
            return;
        bool isWaiting = change.Status.Hub.IsOwnAddress;
        ref bool isTold = ref isWaiting ? ref _isWaitingTold : ref _isTold;
        if (!isTold)
            (isWaiting ? _tellWaiting : _tell)?.Invoke(change.Message);
        isTold = true;
    }
}
