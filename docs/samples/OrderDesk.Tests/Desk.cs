using PeerPigeon.Actors;

namespace OrderDesk;

/// <summary>
/// Sends orders only to the kitchen. While the kitchen's network is empty, the mesh falls back to "global", where any peer could read them.
/// Orders wait here until the mesh has returned.
/// </summary>
internal sealed class Desk
{
    private readonly IPeerPigeonMesh _mesh;
    private readonly Queue<string> _waiting = new();

    public Desk(IPeerPigeonMesh mesh)
    {
        _mesh = mesh;
        _mesh.StatusChanged += async (_, _) => await SendWaitingAsync();
    }

    public int Waiting => _waiting.Count;

    public async Task OrderAsync(string dish)
    {
        _waiting.Enqueue(dish);
        await SendWaitingAsync();
    }

    private async Task SendWaitingAsync()
    {
        while (!_mesh.IsUsingGlobalFallback && _mesh.GetStatus().ConnectedCount > 0 && _waiting.TryDequeue(out string? dish))
            await _mesh.SendMessageAsync(dish);
    }
}
