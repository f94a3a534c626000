namespace PeerPigeon.WebRtc;

/// <summary>The local ICE candidates: those of the socket, and one for each TURN allocation.</summary>
internal sealed class IceLocalCandidates(IceOptions options, IceCounters counters)
{
    /// <summary>The preference of an address that is none of the candidates.</summary>
    private const int DefaultPreference = 0x7FFF;

    private readonly List<IceCandidate> _all = [];

    public IReadOnlyList<IceCandidate> All => _all;

    /// <summary>The relays among them, each once.</summary>
    public IEnumerable<int> Relays => _all.Where(local => local.Relay != 0).Select(local => local.Relay).Distinct();

    /// <summary>Adds a candidate.</summary>
    /// <returns>False for a duplicate, or if the limit is reached.</returns>
    public bool TryAdd(IceCandidate candidate)
    {
        if (_all.Exists(c => c.Address == candidate.Address && c.Relay == candidate.Relay && c.Type == candidate.Type))
            return false;
        // A relay has one address at a time.
        _all.RemoveAll(c => c.Relay != 0 && c.Relay == candidate.Relay && c.Type == candidate.Type);
        if (_all.Count >= options.MaxLocalCandidates)
        {
            counters.IgnoredCandidates++;
            return false;
        }

        _all.Add(candidate);
        return true;
    }

    /// <summary>The best one that a path may begin at; null if none is known for it.</summary>
    public IceCandidate? Best(IcePath path)
    {
        IceCandidate? best = null;
        foreach (var local in _all)
        {
            if (local.Relay == path.Relay && local.Address.IsIPv4 == path.Remote.IsIPv4 && (best is null || local.Priority > best.Priority))
                best = local;
        }

        return best;
    }

    /// <summary>Our part in the priority of a pair that begins at <paramref name="local"/>.</summary>
    public static uint PriorityOf(IceCandidate? local) => local?.Priority ?? IceCandidate.PriorityOf(IceCandidateType.Host, DefaultPreference);

    /// <summary>The priority of the peer-reflexive candidate that the remote peer would learn from a check over <paramref name="path"/>.</summary>
    public uint ReflexivePriority(IcePath path)
    {
        var local = Best(path);
        return path.Relay != 0 && local is not null
            ? local.Priority
            : IceCandidate.PriorityOf(IceCandidateType.PeerReflexive, local is null ? DefaultPreference : (int)((local.Priority >> 8) & 0xFFFF));
    }

    public void Clear() => _all.Clear();
}
