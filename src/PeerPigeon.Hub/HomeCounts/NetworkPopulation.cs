using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>The active members, away members and count subscribers of one network. Sorted, so that the frames are deterministic.</summary>
internal sealed class NetworkPopulation(NetworkName name)
{
    public NetworkName Name { get; } = name;

    public SortedSet<PeerId> Active { get; } = [];

    public SortedSet<PeerId> Away { get; } = [];

    /// <summary>The sessions that have this network as their home, and declared the capability.</summary>
    public SortedDictionary<PeerId, CountsReceiver> Receivers { get; } = [];

    /// <summary>The time of the last push to all receivers.</summary>
    public MonotonicTime? PushedAt { get; set; }

    /// <summary>Whether a delayed push is scheduled.</summary>
    public bool IsWaiting { get; set; }

    public bool IsEmpty => Active.Count + Away.Count == 0;

    /// <summary>Whether the network is small enough for each change to be pushed at once.</summary>
    public bool IsSmall => Active.Count + Away.Count <= ProtocolLimits.MaxPeerList;

    public NetworkCountsData Count() => new(Active.Count, Away.Count)
    {
        Ids = [.. Active.Take(ProtocolLimits.MaxPeerList)],
        AwayIds = [.. Away.Take(ProtocolLimits.MaxPeerList)],
    };
}
