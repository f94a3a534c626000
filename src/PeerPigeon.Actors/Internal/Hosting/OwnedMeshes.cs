namespace PeerPigeon.Actors;

/// <summary>Releases the meshes of a host when its service provider is disposed, even if they never started.</summary>
internal sealed class OwnedMeshes : IDisposable
{
    private readonly List<MeshRegistry> _registries = [];

    public void Add(MeshRegistry registry)
    {
        lock (_registries)
            _registries.Add(registry);
    }

    public void Dispose()
    {
        lock (_registries)
        {
            foreach (MeshRegistry registry in _registries)
                registry.Release();
            _registries.Clear();
        }
    }
}
