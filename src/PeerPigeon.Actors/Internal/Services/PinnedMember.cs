using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The target of a forwarded port. Outside a managed network a name is only a claim, so it stays with the id that had it first.</summary>
internal sealed class PinnedMember
{
    private readonly IPeerPigeonMesh _mesh;
    private readonly bool _pins;
    private object? _id;

    public PinnedMember(IPeerPigeonMesh mesh, MeshView view, To named)
    {
        (_mesh, Named, _pins) = (mesh, named, view.Managed is null && named.MemberName is not null);
        if (_pins)
            mesh.MemberJoined += (_, _) => Observe();
    }

    public To Named { get; }

    /// <exception cref="MeshException">No member has had the name yet, or several have.</exception>
    public async ValueTask<To> ResolveAsync() => !_pins ? Named : _id is PeerId id ? id : Pin(await _mesh.ResolveAsync(Named));

    public string Explain(MeshException error) => _id is PeerId id && _mesh.FindMembers(Named).Any(member => member.PeerId != id)
        ? $"{error.Message}. Another id now claims the name; if you have replaced that member, restart this peer"
        : error.Message;

    private void Observe()
    {
        if (_id is null && !_mesh.IsUsingGlobalFallback && _mesh.FindMembers(Named) is [{ Verified: true } only] && !only.NetworkName.IsGlobal)
            Pin(only.PeerId);
    }

    private PeerId Pin(PeerId id) => Interlocked.CompareExchange(ref _id, id, null) is PeerId first ? first : id;
}
