namespace PeerPigeon.Actors.Hosting;

/// <summary>Releases the meshes of a host when its service provider is disposed, even if they never started.</summary>
internal sealed class OwnedMeshes : IDisposable
{
    private readonly List<MeshHost> _hosts = [];

    public IReadOnlyList<MeshHost> Hosts => _hosts;

    public void Add(MeshHost host)
    {
        lock (_hosts)
            _hosts.Add(host);
    }

    public void Dispose()
    {
        lock (_hosts)
        {
            foreach (MeshHost host in _hosts)
                host.Release();
            _hosts.Clear();
        }
    }
}
