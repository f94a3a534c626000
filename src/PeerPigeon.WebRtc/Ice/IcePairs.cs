namespace PeerPigeon.WebRtc;

/// <summary>The candidate pairs of an agent, one per <see cref="IcePath"/>, with their priorities and states (RFC 8445 §6.1.2).</summary>
internal sealed class IcePairs(IceOptions options, IceLocalCandidates locals, IceRole role)
{
    // The lowest priority of all, so the packet relay is used only while nothing else works.
    private static readonly IceCandidate PacketRelay = new("relay", 1, Priority: 1, default, IceCandidateType.Relayed);

    private readonly Dictionary<IcePath, IcePair> _pairs = [];

    /// <summary>The credentials of both sides; null before those of the other side are known.</summary>
    public IceSession? Session { get; private set; }

    public Dictionary<IcePath, IcePair>.ValueCollection All => _pairs.Values;

    /// <summary>Sets the credentials, which enables pairing.</summary>
    public void Begin(IceSession session) => Session = session;

    /// <summary>Clears the state for an ICE restart.</summary>
    public void Clear()
    {
        _pairs.Clear();
        Session = null;
    }

    public IcePair? Find(IcePath path) => _pairs.GetValueOrDefault(path);

    /// <summary>Pairs a candidate of the other side with our socket and with each relay.</summary>
    public void AddAll(IceCandidate remote, IcePair? selected)
    {
        Add(new(remote.Address, 0), remote, selected);
        foreach (int relay in locals.Relays)
            Add(new(remote.Address, relay), remote, selected);
    }

    /// <summary>Makes the pair of <see cref="IcePath.PacketRelay"/>.</summary>
    public void AddPacketRelay() => Add(IcePath.PacketRelay, PacketRelay, selected: null, isProven: true);

    /// <summary>Removes the pairs of candidates that are gone. The pair in use and that of the packet relay stay.</summary>
    public void RemoveWhere(Func<IcePath, bool> isGone, IcePair? selected)
    {
        foreach (IcePair pair in _pairs.Values.Where(pair => pair != selected && !pair.Path.IsPacketRelay && isGone(pair.Path)).ToArray())
            _pairs.Remove(pair.Path);
    }

    /// <summary>Creates a pair, or updates the remote candidate of an existing one.</summary>
    /// <param name="remote">The candidate at its end.</param>
    /// <param name="selected">The pair in use. It is never evicted, and once it is nominated, new pairs get only triggered checks.</param>
    /// <param name="isProven">Whether a check was received on this path.</param>
    /// <returns>Null if it cannot be used, or if better ones leave no room.</returns>
    public IcePair? Add(IcePath path, IceCandidate remote, IcePair? selected, bool isProven = false)
    {
        var local = locals.Best(path);
        if (_pairs.TryGetValue(path, out var pair))
        {
            pair.Remote = remote;
            UpdatePriority(pair, local);
            return pair;
        }

        if (!isProven && (local is null || IceRemoteCandidates.IsWithoutScope(path.Remote)))
            return null;
        pair = new(path, remote, Session!);
        UpdatePriority(pair, local);
        if (!MakeRoom(pair, selected))
            return null;
        Reset(pair, selected is { IsNominated: true } ? IcePairState.Failed
            : IsFoundationActive(pair.Foundation) ? IcePairState.Frozen : IcePairState.Waiting);
        _pairs.Add(path, pair);
        return pair;
    }

    /// <summary>Recomputes all priorities, after the role or the local candidates changed.</summary>
    public void UpdatePriority()
    {
        foreach (var pair in _pairs.Values)
            UpdatePriority(pair, locals.Best(pair.Path));
    }

    /// <summary>The one of the highest priority in a state; no frozen one whose foundation is tried already (RFC 8445 §6.1.4.2).</summary>
    public IcePair? Best(IcePairState state)
    {
        IcePair? best = null;
        foreach (var pair in _pairs.Values)
        {
            bool isBetter = pair.State == state && (best is null || pair.Priority > best.Priority);
            if (isBetter && (state != IcePairState.Frozen || !IsFoundationActive(pair.Foundation)))
                best = pair;
        }

        return best;
    }

    /// <summary>Whether a pair that may still work has a higher priority.</summary>
    public bool IsBetterPossible(IcePair than)
    {
        foreach (var pair in _pairs.Values)
        {
            if (pair.IsUndecided && pair.Priority > than.Priority)
                return true;
        }

        return false;
    }

    /// <summary>Unfreezes the pairs of a foundation, after one of them has succeeded or failed.</summary>
    public void Unfreeze(string foundation)
    {
        foreach (var pair in _pairs.Values)
        {
            if (pair.State == IcePairState.Frozen && pair.Foundation == foundation)
                pair.State = IcePairState.Waiting;
        }
    }

    /// <summary>
    /// Resets a pair. Its initial retransmission timeout grows with the number of pending checks, so that retransmissions do not fill a slow uplink
    /// (RFC 8445 §14.3).
    /// </summary>
    public void Reset(IcePair pair, IcePairState state)
    {
        int busy = 1;
        foreach (var other in _pairs.Values)
        {
            if (other.State is IcePairState.Waiting or IcePairState.InProgress)
                busy++;
        }

        pair.Reset(state, Math.Max(Deadline.Micros(options.FirstRetransmit), Deadline.Micros(options.Pacing) * busy));
    }

    private bool IsFoundationActive(string foundation)
    {
        foreach (var pair in _pairs.Values)
        {
            if (pair.State is IcePairState.Waiting or IcePairState.InProgress && pair.Foundation == foundation)
                return true;
        }

        return false;
    }

    private bool MakeRoom(IcePair pair, IcePair? selected)
    {
        if (_pairs.Count < options.MaxPairs)
            return true;
        var worst = _pairs.Values.Where(p => p.State != IcePairState.Succeeded && p != selected && !p.IsTriggered && !p.Path.IsPacketRelay)
            .MinBy(p => p.Priority);
        return worst is not null && worst.Priority < pair.Priority && _pairs.Remove(worst.Path);
    }

    /// <summary>Computes the pair's priority (RFC 8445 §6.1.2.3) and foundation.</summary>
    private void UpdatePriority(IcePair pair, IceCandidate? local)
    {
        ulong localPriority = IceLocalCandidates.PriorityOf(local);
        ulong remotePriority = pair.Remote.Priority;
        var (controlling, controlled) = role.IsControlling ? (localPriority, remotePriority) : (remotePriority, localPriority);
        pair.Priority = (Math.Min(controlling, controlled) << 32) + (2 * Math.Max(controlling, controlled)) + (controlling > controlled ? 1UL : 0UL);
        pair.Foundation = $"{local?.Foundation}:{pair.Remote.Foundation}";
    }
}
