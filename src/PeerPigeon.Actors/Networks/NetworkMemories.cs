using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>
/// Retains the <see cref="NetworkMemory"/> of networks that the mesh left or whose actor failed. Only one actor at a time uses each.
/// </summary>
internal sealed class NetworkMemories
{
    /// <summary>The maximum number of networks. The least recently joined one is evicted first.</summary>
    private const int Capacity = 4;

    private readonly List<(NetworkName Network, NetworkMemory Memory)> _known = [];

    /// <summary>Gets or creates the memory of a network that is being joined.</summary>
    public NetworkMemory Of(NetworkName network, Func<NetworkMemory> create)
    {
        int at = _known.FindIndex(known => known.Network == network);
        (NetworkName, NetworkMemory Memory) found = at < 0 ? (network, create()) : _known[at];
        if (at >= 0)
            _known.RemoveAt(at);
        else if (_known.Count == Capacity)
            _known.RemoveAt(0);
        _known.Add(found);
        return found.Memory;
    }
}
