namespace PeerPigeon.WebRtc;

/// <content>
/// Roaming, which both sides must agree on. No pair is nominated, so checks never end: each side sends on the best pair that works and
/// receives on all. A change of address restarts the checks with new candidates under the same credentials. Unlike the restart of
/// RFC 8445 §9 this needs no answer, so it cannot collide with one of the other side, and a lost signal is simply repeated.
/// </content>
internal sealed partial class IceAgent
{
    /// <summary>Microseconds for which a search counts as running, so that a new public port restarts it.</summary>
    private const long SearchDuration = 3_000_000;

    private readonly IceSearchSchedule _searches;
    private long _searchingUntil;
    private bool _mustAnnounce;
    private bool _wentSilent;

    public bool IsRoaming => _selection.IsRoaming;

    /// <summary>Whether the path in use passes a TURN server or the packet relay.</summary>
    public bool IsRelayed => _selection.InUse is { IsRelayed: true };

    /// <inheritdoc cref="PathStatus.IsRecovering" />
    public bool IsRecovering => IsRoaming && (State == IceState.Disconnected || _consent.Unanswered > 1);

    /// <inheritdoc cref="IceLiveness.PathChanges" />
    public int PathChanges => _liveness.PathChanges;

    public IReadOnlyList<IceCandidate> LocalCandidates => _locals.All;

    /// <summary>Whether both sides agreed on <see cref="IceKeepAlive"/>. Such a peer also tests paths, and echoes probes on their own path.</summary>
    public bool HasKeepAlive => _consent.KeepAlive is not null;

    private long SearchDue => IsRoaming ? _searches.Due(State, _selection.InUse) : WebRtc.Deadline.None;

    /// <summary>Turns roaming on, right after the first <see cref="SetRemote"/>.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="hasPacketRelay">Whether <see cref="IcePath.PacketRelay"/> is worth checking.</param>
    /// <param name="hasKeepAlive">Whether both sides agreed on <see cref="IceKeepAlive"/>.</param>
    public void BeginRoaming(long now, bool hasPacketRelay, bool hasKeepAlive)
    {
        _consent.KeepAlive = hasKeepAlive ? new() : null;
        _searches.BacksOffWhenIdle = hasKeepAlive;
        _selection.IsRoaming = _consent.IsRoaming = true;
        _searches.Restart(now);
        if (hasPacketRelay)
            _pairs.AddPacketRelay();
        _isDeadlineStale = true;
    }

    /// <summary>Replaces our candidates with the current ones, and searches for the best path.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="candidates">All current candidates.</param>
    /// <param name="onlyPortsChanged">Whether only the ports of server-reflexive candidates differ.</param>
    public void ReplaceLocals(long now, IEnumerable<IceCandidate> candidates, bool onlyPortsChanged = false)
    {
        _locals.Clear();
        foreach (IceCandidate candidate in candidates)
            AddLocal(candidate);
        _pairs.RemoveWhere(path => path.Relay != 0 && _locals.Best(path) is null, _selection.Selected);
        _pairs.UpdatePriority();
        // A NAT picks another port whenever its mapping to the STUN server has expired. That does not concern a path that works.
        if (onlyPortsChanged && State == IceState.Connected && !IsRecovering && now >= _searchingUntil)
            return;
        if (!onlyPortsChanged)
        {
            _searches.Restart(now);
            // The same remote address may now be reached over another network.
            foreach (IcePair pair in _pairs.All)
                pair.Probes = null;
        }

        Search(now);
        _mustAnnounce = true;
    }

    /// <summary>The other side searches for a path and sent its current candidates. Our checks open our NAT for its checks.</summary>
    public void ReplaceRemotes(long now, IReadOnlyList<IceCandidate> candidates)
    {
        if (!IsRoaming)
            return;
        UdpAddress[] unknown = [.. candidates.Select(candidate => candidate.Address).Where(address => !_remotes.Contains(address))];
        _remotes.Replace(candidates);
        // A side with a new address was offline for a moment, and may have missed our candidates.
        _mustAnnounce |= unknown.Any(_remotes.Contains);
        _pairs.RemoveWhere(path => !_remotes.Contains(path.Remote), _selection.Selected);
        PairNewRemotes();
        Search(now);
    }

    /// <summary>The packet relay has become usable; checks sent before were lost.</summary>
    public void OnPacketRelayReady(long now)
    {
        if (_pairs.Find(IcePath.PacketRelay) is not { } pair)
            return;
        if (pair.State != IcePairState.Succeeded)
            _checks.Retry(pair);
        else if (pair == _selection.InUse)
            _consent.CheckBy(now);
        _isDeadlineStale = true;
    }

    /// <summary>Whether <see cref="LocalCandidates"/> have to be sent to the other side. True once for each search.</summary>
    public bool TakeAnnouncement() => Take(ref _mustAnnounce);

    /// <summary>Whether the path in use went silent, which may mean that our own address changed. True once for each time.</summary>
    public bool TakePathSilent() => Take(ref _wentSilent);

    private bool OnKeepAlive(long now, IcePath from, in StunReader message)
    {
        if (_pairs.Find(from) is not { } pair || !_responder.HandleKeepAlive(from, message))
            return false;
        _liveness.OnAsked(now, pair);
        return true;
    }

    private static bool Take(ref bool flag)
    {
        bool wasSet = flag;
        flag = false;
        return wasSet;
    }

    private void OnSilent(long now)
    {
        _wentSilent = true;
        _mustAnnounce = IsRoaming;
        _searches.Restart(now);
    }

    private void OnSearchDue(long now)
    {
        _wentSilent |= State == IceState.Disconnected;
        _mustAnnounce = true;
        _searches.BackOff(now);
        Search(now);
    }

    private void Search(long now)
    {
        _isDeadlineStale = true;
        _searchingUntil = now + SearchDuration;
        if (State == IceState.Disconnected)
        {
            _selection.RecheckAll();
            return;
        }

        _selection.CheckOthers();
        _consent.CheckBy(now);
    }
}
