using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.PubSub;

/// <summary>Tracks the net changes of a mesh's links for one reader. Its size is bounded by the number of links. Thread-safe.</summary>
internal sealed class LinkChanges : IDisposable
{
    private readonly Lock _gate = new();
    private readonly IPeerPigeonMesh _mesh;
    private readonly Action _signal;
    private readonly HashSet<(PeerId, NetworkName)> _open;
    private readonly List<object> _unread = [];

    /// <param name="signal">Called after a change.</param>
    public LinkChanges(IPeerPigeonMesh mesh, Action signal)
    {
        _mesh = mesh;
        _signal = signal;
        lock (_gate)
        {
            mesh.PeerConnected += OnLinked;
            mesh.PeerDisconnected += OnUnlinked;
            Initial = [.. mesh.GetPeers()];
            _open = [.. Initial.Select(link => (link.PeerId, link.NetworkName))];
        }
    }

    /// <summary>The links that were open before the first change.</summary>
    public ImmutableArray<MeshPeer> Initial { get; }

    /// <summary>The <see cref="PeerLinked"/> and <see cref="PeerUnlinked"/> events since the last call.</summary>
    public object[] Take()
    {
        lock (_gate)
        {
            object[] changes = [.. _unread];
            _unread.Clear();
            return changes;
        }
    }

    public void Dispose()
    {
        _mesh.PeerConnected -= OnLinked;
        _mesh.PeerDisconnected -= OnUnlinked;
    }

    private void OnLinked(object? sender, PeerLinked linked)
    {
        lock (_gate)
        {
            if (_open.Add((linked.PeerId, linked.NetworkName)))
                _unread.Add(linked);
        }

        _signal();
    }

    private void OnUnlinked(object? sender, PeerUnlinked unlinked)
    {
        (PeerId, NetworkName) link = (unlinked.PeerId, unlinked.NetworkName);
        lock (_gate)
        {
            if (!_open.Remove(link))
                return;
            int unreported = _unread.RemoveAll(change => change is PeerLinked linked && (linked.PeerId, linked.NetworkName) == link);
            if (unreported == 0)
                _unread.Add(unlinked);
        }

        _signal();
    }
}
