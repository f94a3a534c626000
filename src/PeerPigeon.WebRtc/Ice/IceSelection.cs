namespace PeerPigeon.WebRtc;

/// <summary>A pair's ability to carry data, worst first. It takes precedence over the pair's priority.</summary>
internal enum PairStanding
{
    DropsData,
    DropsLargePackets,

    /// <summary>The pair may share the fault of another pair.</summary>
    Unproven,
    Trusted,
}

/// <summary>Selects the pair to use: first the best valid one, then the one that the controlling agent nominates (RFC 8445 §8).</summary>
internal sealed class IceSelection(IceOptions options, IceRole role, IcePairs pairs, IceCheckList checks)
{
    /// <summary>Microseconds of silence after which a nominated pair gives way to a worse one.</summary>
    private const long SilenceTimeout = 3_000_000;

    private long _workingSince = Deadline.None;

    /// <summary>Whether no pair is ever nominated: each side uses the best pair that works, and may change it at any time.</summary>
    public bool IsRoaming { get; set; }

    /// <summary>Whether a pair has failed to carry data, so that the others must pass a probe. Paths usually share their first hops.</summary>
    public bool RequiresProof { get; set; }

    /// <summary>Whether any pair was ever demoted.</summary>
    public bool HasDemoted { get; private set; }

    /// <summary>The selected pair of this session; null before one works.</summary>
    public IcePair? Selected { get; private set; }

    /// <summary>The pair from before a restart, until another is nominated.</summary>
    public IcePair? Previous { get; private set; }

    /// <summary>Where application datagrams go.</summary>
    public IcePair? InUse => Previous is not null && Selected is not { IsNominated: true } ? Previous : Selected;

    /// <summary>When <see cref="Update"/> is to nominate, even if a better pair may still come.</summary>
    public long Due => MayNominate && Selected is { IsNominated: false, State: IcePairState.Succeeded }
        ? NominationAt
        : Deadline.None;

    private bool MayNominate => role.IsControlling && !IsRoaming && checks.Nominating is null && Selected is not { Fault: not null };

    private long NominationAt => _workingSince == Deadline.None ? Deadline.None : _workingSince + Deadline.Micros(options.NominationDelay);

    public PairStanding StandingOf(IcePair pair) => pair.Fault switch
    {
        { PacketBytes: 0 } => PairStanding.DropsData,
        not null => PairStanding.DropsLargePackets,
        _ => RequiresProof && !pair.IsProven && !pair.Path.IsPacketRelay ? PairStanding.Unproven : PairStanding.Trusted,
    };

    /// <summary>The pair in use does not carry data. Its nomination ends, and earlier probes of other pairs no longer count.</summary>
    public void Distrust()
    {
        RequiresProof = IsRoaming;
        HasDemoted = true;
        checks.EndNomination();
        Selected?.IsNominated = false;
        foreach (var pair in pairs.All)
            pair.IsProven = false;
    }

    /// <summary>A pair works now.</summary>
    public void OnPairSucceeded(long now) => _workingSince = Math.Min(_workingSince, now);

    /// <summary>Selects the best valid pair while none is nominated, and starts nominating it if this agent is controlling.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="isSilent">Whether the pair in use went silent, so that selecting it again counts as a change.</param>
    /// <returns>Whether the pair in use changed or recovered.</returns>
    public bool Update(long now, bool isSilent)
    {
        if (Selected is { IsNominated: true } || Best() is not { } best)
            return false;
        bool hasChanged = checks.Nominating is null && (Selected != best || isSilent);
        if (hasChanged)
            Selected = best;
        if (MayNominate && (now >= NominationAt || !pairs.IsBetterPossible(best)))
            checks.Nominate(best);
        return hasChanged && InUse == best;
    }

    /// <summary>Both sides know that <paramref name="pair"/> is nominated. Of several the best wins, unless it went silent.</summary>
    /// <returns>Whether it is the one in use from now on.</returns>
    public bool AcceptNomination(long now, IcePair pair)
    {
        pair.NominateOnSuccess = false;
        if ((pair == Selected && pair.IsNominated) || pair.Fault is not null)
            return false;
        pair.IsNominated = true;
        if (pair == checks.Nominating)
            checks.EndNomination();
        if (Selected is { IsNominated: true } current && current != pair && current.Priority > pair.Priority
            && now - current.LastReceived < SilenceTimeout)
            return false;
        if (Selected is { } old && old != pair)
            old.IsNominated = false;
        Selected = pair;
        Previous = null;
        foreach (var other in pairs.All)
        {
            if (other.IsUndecided && !other.IsTriggered && !other.NominateOnSuccess)
                other.State = IcePairState.Failed;
        }

        return true;
    }

    /// <summary>The pair in use went silent. Every pair is tried again, as the route may have changed; the first that works is used.</summary>
    public void RecheckAll()
    {
        if (InUse == Previous)
            return;
        _workingSince = Deadline.None;
        checks.EndNomination();
        if (Selected is not null)
            Selected.IsNominated = false;
        foreach (var pair in pairs.All)
            pairs.Reset(pair, IcePairState.Waiting);
    }

    /// <summary>Checks every pair again but the one in use, which consent checks cover.</summary>
    public void CheckOthers()
    {
        foreach (var pair in pairs.All)
        {
            if (pair != Selected)
                pairs.Reset(pair, IcePairState.Waiting);
        }
    }

    /// <summary>Nothing is selected any more, for a restart.</summary>
    /// <param name="keepsInUse">Whether the pair in use still works: it is used until another one is nominated.</param>
    public void Restart(bool keepsInUse)
    {
        Previous = keepsInUse ? InUse : null;
        Selected = null;
        _workingSince = Deadline.None;
    }

    /// <summary>The pair from before the restart is not used any more.</summary>
    public void DropPrevious() => Previous = null;

    /// <summary>Stops checking.</summary>
    public void Stop()
    {
        Previous = null;
        checks.Stop();
    }

    private IcePair? Best() => HasDemoted
        ? pairs.All.Where(pair => pair.State == IcePairState.Succeeded).MaxBy(pair => (StandingOf(pair), pair.Priority))
        : pairs.Best(IcePairState.Succeeded);
}
