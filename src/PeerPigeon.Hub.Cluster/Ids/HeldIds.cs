using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>The local sessions that own their ids, grouped by registry, so that they can be registered again when a registry restarts.</summary>
internal sealed class HeldIds
{
    private readonly Dictionary<PeerId, HubSession>?[] _books = new Dictionary<PeerId, HubSession>?[IdBook.Count];

    public HubSession? Find(PeerId peer) => _books[IdBook.Of(peer)]?.GetValueOrDefault(peer);

    public IEnumerable<HubSession> In(int book) => _books[book]?.Values ?? Enumerable.Empty<HubSession>();

    public void Set(HubSession session) => (_books[IdBook.Of(session.Peer)] ??= [])[session.Peer] = session;

    public void Remove(HubSession session)
    {
        if (Find(session.Peer) == session)
            _books[IdBook.Of(session.Peer)]!.Remove(session.Peer);
    }
}
