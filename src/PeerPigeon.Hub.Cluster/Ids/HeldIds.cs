using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>The local sessions that own their ids, grouped by registry, so that they can be registered again when a registry restarts.</summary>
internal sealed class HeldIds
{
    private readonly Dictionary<PeerId, HubSession>?[] _registries = new Dictionary<PeerId, HubSession>?[IdRegistry.Count];

    public HubSession? Find(PeerId peer) => _registries[IdRegistry.Of(peer)]?.GetValueOrDefault(peer);

    public IEnumerable<HubSession> In(int registry) => _registries[registry]?.Values ?? Enumerable.Empty<HubSession>();

    public void Set(HubSession session) => (_registries[IdRegistry.Of(session.Peer)] ??= [])[session.Peer] = session;

    public void Remove(HubSession session)
    {
        if (Find(session.Peer) == session)
            _registries[IdRegistry.Of(session.Peer)]!.Remove(session.Peer);
    }
}
