using PeerPigeon.Actors;
using PeerPigeon.Cli.Output;

namespace PeerPigeon.Cli.Bridge;

/// <summary>Forwards the status and link events of one of a bridge's meshes to a view.</summary>
internal sealed class BridgeMeshEvents : IDisposable
{
    private readonly IPeerPigeonMesh _mesh;
    private readonly IBridgeView _view;
    private readonly StatusThrottle _status;
    private readonly HubOutageReporter _outages;

    public BridgeMeshEvents(IPeerPigeonMesh mesh, IBridgeView view, TimeProvider time)
    {
        _mesh = mesh;
        _view = view;
        _status = new(time, () => StatusBody.ForEvent(mesh.GetStatus()), _ => view.Status(mesh, mesh.GetStatus()));
        _outages = new(mesh, message => view.HubLost(mesh, message));
        mesh.StatusChanged += OnStatus;
        mesh.PeerConnected += OnLinked;
        mesh.PeerDisconnected += OnUnlinked;
    }

    public void Dispose()
    {
        _outages.Dispose();
        _mesh.StatusChanged -= OnStatus;
        _mesh.PeerConnected -= OnLinked;
        _mesh.PeerDisconnected -= OnUnlinked;
        _status.Flush();
        _status.Dispose();
    }

    private void OnStatus(object? sender, MeshStatusChanged change) => _status.Changed();

    private void OnLinked(object? sender, PeerLinked peer)
    {
        _view.Linked(_mesh, peer);
        _status.Changed();
    }

    private void OnUnlinked(object? sender, PeerUnlinked peer)
    {
        _view.Unlinked(_mesh, peer);
        _status.Changed();
    }
}
