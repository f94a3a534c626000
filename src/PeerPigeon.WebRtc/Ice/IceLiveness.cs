namespace PeerPigeon.WebRtc;

/// <summary>Tracks the agent's <see cref="IceState"/> as the selected pair connects, goes silent and recovers.</summary>
internal sealed class IceLiveness(IceSelection selection, IceConsent consent)
{
    /// <summary>Microseconds until a new path is measured again: its first sample includes the work of the handshake.</summary>
    private const long RemeasureAfter = 1_000_000;

    public IceState State { get; private set; }

    /// <summary>The reason why <see cref="State"/> is failed.</summary>
    public string? Failure { get; private set; }

    /// <summary>When checking began; none before the other side's credentials are known.</summary>
    public long SearchingSince { get; private set; } = Deadline.None;

    /// <summary>Counts the times that another pair came into use, or that the one in use recovered.</summary>
    public int PathChanges { get; private set; }

    /// <summary>When the pair in use is to be checked for consent.</summary>
    public long CheckDue =>
        selection.InUse is { } pair && (State == IceState.Connected || (State == IceState.Disconnected && pair == selection.Previous))
        ? consent.CheckDue
        : Deadline.None;

    /// <summary>When <see cref="OnDeadline"/> is due, while there is a pair in use.</summary>
    public long Due => Math.Min(State == IceState.Connected ? consent.SilentAt : Deadline.None, consent.LostAt);

    /// <summary>Starts checking, after the first or new remote credentials.</summary>
    public void Begin(long now)
    {
        SearchingSince = now;
        if (selection.Previous is null)
            State = IceState.Checking;
    }

    /// <summary>Resets the state for an ICE restart, until new remote credentials arrive.</summary>
    public void Restart()
    {
        SearchingSince = Deadline.None;
        Failure = null;
        if (selection.Previous is null)
            State = IceState.New;
    }

    /// <summary>Enters the failed state, after a consent or checking timeout.</summary>
    public void Fail(string reason)
    {
        State = IceState.Failed;
        Failure = reason;
        selection.Stop();
    }

    /// <summary>Enters the closed state.</summary>
    public void Close() => State = IceState.Closed;

    /// <summary>Another pair is in use, or the old one works again.</summary>
    public void OnPairSelected(long now)
    {
        selection.InUse!.LastReceived = now;
        PathChanges++;
        consent.RoundTrip = selection.InUse.RoundTrip;
        consent.Renew(now);
        consent.OnReceived(now);
        Reconnect();
        if (selection.IsRoaming)
            consent.CheckBy(now + RemeasureAfter);
    }

    /// <summary>An authentic check or answer came over a pair.</summary>
    public void OnReceived(long now, IcePair pair)
    {
        pair.LastReceived = now;
        if (ProvesLife(pair.Path))
            consent.OnReceived(now);
    }

    /// <summary>An authentic check or keepalive request came over a pair.</summary>
    public void OnAsked(long now, IcePair pair)
    {
        OnReceived(now, pair);
        if (pair == selection.InUse)
            consent.KeepAlive?.OnAsked(now);
    }

    /// <summary>A local check was answered.</summary>
    public void OnAnswer(long now, IcePair pair)
    {
        OnReceived(now, pair);
        if (pair == selection.InUse)
        {
            consent.RoundTrip = pair.RoundTrip;
            consent.Renew(now);
        }

        if (pair == selection.Previous)
            Reconnect();
    }

    /// <summary>Reports an authenticated datagram that is not STUN.</summary>
    public void OnData(long now, IcePath from)
    {
        if (ProvesLife(from))
            consent.OnReceived(now);
        if (State == IceState.Disconnected && selection.InUse?.Path == from)
        {
            PathChanges++;
            Reconnect();
        }
    }

    /// <summary>Checks how long <paramref name="pair"/>, the one in use, has been silent.</summary>
    public void OnDeadline(long now, IcePair pair)
    {
        if (now >= consent.LostAt && selection.Previous is not null)
        {
            LeavePrevious(now);
        }
        else if (now >= consent.LostAt)
        {
            Fail($"nothing was received from {pair.Path} for {(now - consent.LastReceived) / 1000} ms, and {consent.Unanswered} checks were not answered");
        }
        else if (State == IceState.Connected && now >= consent.SilentAt)
        {
            State = IceState.Disconnected;
            selection.RecheckAll();
        }
    }

    // A roaming peer may have moved to another path because the local one is dead, so only the path in use counts.
    private bool ProvesLife(IcePath path) => !selection.IsRoaming || selection.InUse?.Path == path;

    private void Reconnect()
    {
        if (State is IceState.Checking or IceState.Disconnected)
            State = IceState.Connected;
        consent.ResetUnanswered();
    }

    /// <summary>The old pair failed during a restart: continue with only the new checks.</summary>
    private void LeavePrevious(long now)
    {
        selection.DropPrevious();
        consent.ResetUnanswered();
        if (SearchingSince != Deadline.None)
            SearchingSince = now;
        State = SearchingSince == Deadline.None ? IceState.New : IceState.Checking;
        if (selection.Selected is not null)
            OnPairSelected(now);
    }
}
