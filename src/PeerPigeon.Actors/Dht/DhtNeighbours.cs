using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Who is linked with us: native neighbours with what they understand, and legacy neighbours with the actor of their link.</summary>
internal sealed class DhtNeighbours
{
    private readonly Dictionary<PeerId, ImmutableArray<string>> _native = [];
    private readonly SortedDictionary<PeerId, IActorRef> _legacy = [];

    /// <summary>A native neighbour came or went, or says anew what it understands.</summary>
    public event Action? NativeChanged;

    /// <summary>A legacy neighbour went, or turned out to be a native one.</summary>
    public event Action<PeerId>? LegacyGone;

    /// <summary>In no order.</summary>
    public IReadOnlyDictionary<PeerId, ImmutableArray<string>> Native => _native;

    /// <summary>Their links take <see cref="RemotePeerProtocol.SendFrame"/>.</summary>
    public IReadOnlyDictionary<PeerId, IActorRef> Legacy => _legacy;

    public void OnNativeLinked(PeerId peer, ImmutableArray<string> capabilities)
    {
        _native[peer] = capabilities;
        RemoveLegacy(peer);
        NativeChanged?.Invoke();
    }

    public void OnLegacyLinked(PeerId peer, IActorRef link)
    {
        if (!_native.ContainsKey(peer))
            _legacy[peer] = link;
    }

    public void OnGone(PeerId peer)
    {
        RemoveLegacy(peer);
        if (_native.Remove(peer))
            NativeChanged?.Invoke();
    }

    private void RemoveLegacy(PeerId peer)
    {
        if (_legacy.Remove(peer))
            LegacyGone?.Invoke(peer);
    }
}
