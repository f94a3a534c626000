using System.Collections.Concurrent;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Ports;

/// <summary>
/// The target of a forwarded port. Outside a managed network a name is only a claim, so it stays with the id that had it first: the one in the
/// <see cref="Durable.AddressBook"/>, or else the first of this run. Each home network has its own pin.
/// </summary>
internal sealed class PinnedMember
{
    private readonly IPeerPigeonMesh _mesh;
    private readonly Func<Task<PeerId?>>? _findStored;
    private readonly ConcurrentDictionary<NetworkName, PeerId> _pins = [];

    public PinnedMember(PeerPigeonMesh mesh, MeshView view, To named)
    {
        _mesh = mesh;
        Named = named;
        if (view.Managed is not null || named.MemberName is not { } name)
            return;
        _findStored = () => mesh.FindPinnedIdAsync(name);
        mesh.MemberJoined += (_, _) => _ = ObserveAsync();
    }

    public To Named { get; }

    private PeerId? Pinned => _pins.TryGetValue(_mesh.OriginalNetworkName, out PeerId id) ? id : null;

    /// <exception cref="MeshException">No member has had the name yet, or several have.</exception>
    public async ValueTask<To> ResolveAsync() =>
        _findStored is null ? Named : Pinned is PeerId id ? id : await PinAsync(() => _mesh.ResolveAsync(Named));

    public string Explain(MeshException error) => Pinned is PeerId id && _mesh.FindMembers(Named).Any(member => member.PeerId != id)
        ? $"{error.Message}. Another id now claims the name ({MeshErrors.NameChanged}); if you have replaced that member, forward to its id, or "
            + "restart this peer. With a state directory, first enqueue one message for it with --accept-changed-id or CallOptions.AcceptChangedId"
        : error.Message;

    private async Task ObserveAsync()
    {
        if (Pinned is not null || _mesh.IsUsingGlobalFallback
            || _mesh.FindMembers(Named) is not [{ Verified: true, NetworkName.IsGlobal: false } only])
            return;
        try
        {
            await PinAsync(() => Task.FromResult(only.PeerId));
        }
        catch (Exception error) when (error is MeshException or ObjectDisposedException)
        {
            // The mesh is stopping or has left the network. The next connection tries again.
        }
    }

    private async Task<PeerId> PinAsync(Func<Task<PeerId>> findPresent)
    {
        NetworkName home = _mesh.OriginalNetworkName;
        PeerId id = await _findStored!() ?? await findPresent();
        return home == _mesh.OriginalNetworkName ? _pins.GetOrAdd(home, id) : throw NetworkRules.Changed(home);
    }
}
