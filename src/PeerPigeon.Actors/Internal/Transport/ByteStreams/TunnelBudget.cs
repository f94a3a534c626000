using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Limits the number of tunnels and the growth of their receive windows, for each member and in total. Thread-safe.</summary>
/// <remarks>Each direction has its own budget, so that other members cannot use up what this peer's own connections need.</remarks>
internal sealed class TunnelBudget
{
    private readonly Lock _gate = new();
    private readonly Dictionary<PeerIdentity, (int Tunnels, long Bytes)> _byMember = [];
    private int _tunnels;
    private long _bytes;

    public int Count => Volatile.Read(ref _tunnels);

    /// <returns>Null if the tunnel was counted, and otherwise the limit that it exceeds.</returns>
    public string? TryAdd(PeerId member, ServiceSettings limits)
    {
        lock (_gate)
        {
            if (_byMember.GetValueOrDefault(member).Tunnels >= limits.StreamsPerMember)
                return $"{limits.StreamsPerMember} streams between the two members (services.streams-per-member)";
            if (_tunnels >= limits.Streams)
                return $"{limits.Streams} streams in all (services.streams)";
            Change(member, 1, 0);
            return null;
        }
    }

    public bool TryGrow(PeerId member, int bytes, ServiceSettings limits)
    {
        lock (_gate)
        {
            bool hasRoom = _byMember.GetValueOrDefault(member).Bytes + bytes <= limits.BufferBytesPerMember && _bytes + bytes <= limits.BufferBytes;
            if (hasRoom)
                Change(member, 0, bytes);
            return hasRoom;
        }
    }

    public void Remove(PeerId member, int grownBytes)
    {
        lock (_gate)
            Change(member, -1, -grownBytes);
    }

    private void Change(PeerId member, int tunnels, long bytes)
    {
        (int Tunnels, long Bytes) before = _byMember.GetValueOrDefault(member);
        (_tunnels, _bytes) = (_tunnels + tunnels, _bytes + bytes);
        if (before.Tunnels + tunnels == 0)
            _byMember.Remove(member);
        else
            _byMember[member] = (before.Tunnels + tunnels, before.Bytes + bytes);
    }
}
