using System.Net;

namespace PeerPigeon.WebRtc;

/// <summary>
/// A full ICE agent of either role for one component, with trickle ICE and consent freshness (RFC 8445, 8838, 7675). It is sans-I/O: the caller
/// passes in datagrams and the time in microseconds, and after every call that may change state it calls <see cref="Poll"/> until that returns 0.
/// </summary>
/// <remarks>
/// There is one socket for everything, so a "base" is the socket (relay 0) or a TURN allocation, and a pair is an
/// <see cref="IcePath"/>. A pair that works may be used before it is nominated (RFC 8445 §12.1).
/// </remarks>
internal sealed partial class IceAgent
{
    /// <summary>Bytes that a buffer for <see cref="Poll"/> must have.</summary>
    public const int MaxDatagram = 700;

    private readonly IceOptions _options;
    private readonly RandomFill _random;
    private readonly IceRole _role;
    private readonly IceLocalCandidates _locals;
    private readonly IceRemoteCandidates _remotes;
    private readonly IcePairs _pairs;
    private readonly IceCheckList _checks;
    private readonly IceSelection _selection;
    private readonly IceConsent _consent;
    private readonly IceLiveness _liveness;
    private readonly IceResponder _responder;
    private long _deadline = WebRtc.Deadline.None;
    private bool _isDeadlineStale;

    /// <summary>Creates an agent. Until <see cref="SetRemote"/> it only responds to checks.</summary>
    /// <param name="options">Times and limits.</param>
    /// <param name="local">The local credentials, as in the local description.</param>
    /// <param name="isControlling">True for the side that offered.</param>
    /// <param name="random">For transaction ids, the tie-breaker and the jitter of consent.</param>
    public IceAgent(IceOptions options, IceCredentials local, bool isControlling, RandomFill random)
    {
        _options = options;
        _random = random;
        _role = new(isControlling, random);
        _locals = new(options, Counters);
        _remotes = new(options, _locals, Counters);
        _pairs = new(options, _locals, _role);
        _checks = new(options, _pairs);
        _selection = new(options, _role, _pairs, _checks);
        _consent = new(options, random);
        _liveness = new(_selection, _consent);
        _responder = new(options, _role, Counters, local);
        _searches = new(options);
    }

    /// <summary>
    /// The local credentials; the engine demultiplexes by <see cref="IceCredentials.Ufrag"/>. After a restart the old ones are accepted too.
    /// </summary>
    public IceCredentials Local => _responder.Local;

    /// <summary>The remote credentials; null before they are known.</summary>
    public IceCredentials? Remote => _pairs.Session?.Remote;

    /// <summary>May flip when both sides took the same role.</summary>
    public bool IsControlling => _role.IsControlling;

    public IceState State => _liveness.State;

    /// <summary>The reason why <see cref="State"/> is failed.</summary>
    public string? Failure => _liveness.Failure;

    /// <summary>Where application datagrams go; null before a pair works. During a restart the old pair until the new one is nominated.</summary>
    public IcePath? Selected => _selection.InUse?.Path;

    /// <summary>Whether both sides agreed on <see cref="Selected"/>.</summary>
    public bool IsNominated => _selection.InUse is { IsNominated: true };

    /// <summary>Smoothed round trip of <see cref="Selected"/>, microseconds; 0 if unknown.</summary>
    public long RoundTrip => _selection.InUse?.RoundTrip ?? 0;

    public IceCounters Counters { get; } = new();

    /// <summary>The number of candidate pairs.</summary>
    public int PairCount => _pairs.All.Count;

    /// <summary>When <see cref="OnDeadline"/> and <see cref="Poll"/> are due, microseconds. 0: at once.</summary>
    public long Deadline
    {
        get
        {
            if (_isDeadlineStale)
            {
                _deadline = ComputeDeadline();
                _isDeadlineStale = false;
            }

            return _deadline;
        }
    }

    /// <summary>When checking fails if no pair has succeeded.</summary>
    private long CheckingDeadline => _liveness.SearchingSince == WebRtc.Deadline.None
        ? WebRtc.Deadline.None
        : _liveness.SearchingSince + WebRtc.Deadline.Micros(_options.CheckingTimeout);

    /// <summary>Adds a local candidate. A relayed candidate is also a new base.</summary>
    /// <returns>False for a duplicate or if the limit is reached; do not signal it then.</returns>
    public bool AddLocal(IceCandidate candidate)
    {
        if (State == IceState.Closed || !_locals.TryAdd(candidate))
            return false;
        _isDeadlineStale = true;
        foreach (var remote in _remotes.Known)
        {
            // The allocation was replaced: pairs that failed on the old one may work now.
            if (_pairs.Add(new(remote.Address, candidate.Relay), remote, _selection.Selected) is { State: IcePairState.Failed } failed
                && candidate.Relay != 0 && !IsNominated)
                _pairs.Reset(failed, IcePairState.Waiting);
        }

        _remotes.Scope(candidate);
        PairNewRemotes();
        return true;
    }

    /// <summary>Sets the remote credentials. Changed credentials mean an ICE restart; candidates of other credentials are ignored.</summary>
    public void SetRemote(long now, IceCredentials remote)
    {
        if (State == IceState.Closed || Remote?.SameAs(remote) == true)
            return;
        if (Remote is not null)
            ResetSession();
        _isDeadlineStale = true;
        _pairs.Begin(new(Local, remote));
        _checks.Begin(now);
        _liveness.Begin(now);
        _remotes.Begin(remote.Ufrag);
        PairNewRemotes();
        foreach (var check in _responder.TakeEarlyChecks(remote.Ufrag))
            OnCheck(now, check);
    }

    /// <summary>Adds a remote candidate, before or after the remote credentials are known.</summary>
    public void AddRemote(IceCandidate candidate)
    {
        if (State == IceState.Closed || !_remotes.Add(candidate))
            return;
        _isDeadlineStale = true;
        PairNewRemotes();
    }

    /// <summary>Dequeues a <c>.local</c> name to resolve by mDNS; pass the result to <see cref="OnResolved"/>.</summary>
    public bool TryTakeName(out string name) => _remotes.TryTakeName(out name);

    /// <summary>Supplies the addresses of a name from <see cref="TryTakeName"/>.</summary>
    public void OnResolved(string name, IPAddress address)
    {
        _remotes.Resolve(name, address);
        PairNewRemotes();
    }

    /// <summary>
    /// Restarts ICE with <paramref name="local"/>, whichever side initiated it. Follow it with <see cref="SetRemote"/> and both sides' new
    /// candidates. The pair in use stays until a new one is nominated.
    /// </summary>
    public void Restart(IceCredentials local, bool isControlling)
    {
        if (State == IceState.Closed)
            return;
        ResetSession();
        _locals.Clear();
        _role.Restart(isControlling);
        _responder.Restart(local);
        _liveness.Restart();
    }

    /// <summary>Closes the agent, which stops checks and responses.</summary>
    public void Close()
    {
        ResetSession();
        _locals.Clear();
        _responder.Stop();
        _selection.DropPrevious();
        _liveness.Close();
    }

    /// <summary>Reports an authenticated DTLS datagram. It proves liveness, but does not renew consent.</summary>
    public void OnData(long now, IcePath from)
    {
        IceState before = State;
        _liveness.OnData(now, from);
        _isDeadlineStale |= State != before;
    }

    /// <summary>Application data was sent, so a response is expected, and silence is detected sooner.</summary>
    public void OnSent(long now)
    {
        _deadline = Math.Min(_deadline, _consent.OnSent(now));
        _isDeadlineStale |= _searches.OnSent();
    }

    /// <summary>Handles expired timers. Calling it early is harmless.</summary>
    public void OnDeadline(long now)
    {
        _isDeadlineStale = true;
        if (State is IceState.Closed or IceState.Failed)
            return;
        _checks.DropUnanswered(now);
        UpdateSelection(now);
        IceState before = State;
        if (_selection.InUse is { } pair)
            _liveness.OnDeadline(now, pair);
        else if (now >= CheckingDeadline)
            FailChecking(now);
        if (before == IceState.Connected && State == IceState.Disconnected)
            OnSilent(now);
        else if (now >= SearchDue)
            OnSearchDue(now);
    }

    /// <summary>Takes a STUN datagram.</summary>
    /// <returns>False if it is not for this agent or is invalid; nothing changed then.</returns>
    public bool Receive(long now, IcePath from, ReadOnlySpan<byte> datagram)
    {
        if (State == IceState.Closed || !StunReader.TryParse(datagram, out var message)
            || !(message.HasFingerprint || HasKeepAlive) || message.Method != StunMethod.Binding
            || !TryHandle(now, from, message))
        {
            Counters.IgnoredMessages++;
            return false;
        }

        _isDeadlineStale = true;
        UpdateSelection(now);
        return true;
    }

    /// <summary>Writes the next STUN datagram that is due.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="datagram">At least <see cref="MaxDatagram"/> bytes.</param>
    /// <returns>Its length; 0 when nothing is due.</returns>
    public int Poll(long now, Span<byte> datagram, out IcePath to)
    {
        to = default;
        while (_responder.TryTakeAnswer(out var answer))
        {
            _isDeadlineStale = true;
            if (IsRefused(answer.Path))
                continue;
            to = answer.Path;
            return IceMessages.WriteResponse(datagram, answer);
        }

        if (NextCheck(now, out bool isKeepAlive) is not { } pair)
            return 0;
        _isDeadlineStale = true;
        to = pair.Path;
        return WriteCheck(now, pair, isKeepAlive, datagram);
    }

    private void ResetSession()
    {
        _selection.Restart(keepsInUse: State is IceState.Connected or IceState.Disconnected);
        _checks.Clear();
        _pairs.Clear();
        _remotes.Clear();
        _selection.IsRoaming = _consent.IsRoaming = _selection.RequiresProof = false;
        _consent.EndKeepAlive();
        _isDeadlineStale = true;
    }

    private void PairNewRemotes()
    {
        while (_remotes.TryTakeNew(out var remote))
        {
            _pairs.AddAll(remote, _selection.Selected);
            _isDeadlineStale = true;
        }
    }

    private bool TryHandle(long now, IcePath from, in StunReader message) => message.Class switch
    {
        StunClass.Request when !message.HasFingerprint => OnKeepAlive(now, from, message),
        StunClass.Request => OnRequest(now, from, message),
        StunClass.Success or StunClass.Error => OnResponse(now, from, message),
        _ => true,
    };

    private bool OnRequest(long now, IcePath from, in StunReader message)
    {
        switch (_responder.HandleRequest(from, message, Remote, out var check))
        {
            case IceRequestResult.Invalid:
                return false;
            case IceRequestResult.Former when _selection.Previous is { } previous && previous.Path == from:
                _liveness.OnReceived(now, previous);
                break;
            case IceRequestResult.Check:
                OnCheck(now, check);
                break;
            case IceRequestResult.CheckWithRoleConflict:
                SwitchRole();
                OnCheck(now, check);
                break;
        }

        return true;
    }

    /// <summary>Handles a valid incoming check: learns the peer-reflexive candidate and queues a triggered check (RFC 8445 §7.3.1).</summary>
    private void OnCheck(long now, in IceCheck check)
    {
        if (Remote is null)
        {
            _responder.BufferEarlyCheck(check);
            return;
        }

        if (PairOf(check) is not { } pair || !AdmitCheck(now, pair))
            return;
        _liveness.OnAsked(now, pair);
        bool isNominated = check.UseCandidate && !IsControlling && !IsRoaming;
        if (pair.State != IcePairState.Succeeded)
        {
            pair.NominateOnSuccess |= isNominated;
            _checks.Retry(pair);
        }
        else if (isNominated)
        {
            AcceptNomination(now, pair);
        }
    }

    private IcePair? PairOf(in IceCheck check)
    {
        if (check.Path.IsPacketRelay)
            return _pairs.Find(check.Path);
        return _remotes.Learn(check.Path.Remote, check.Priority) is { } remote
            ? _pairs.Find(check.Path) ?? _pairs.Add(check.Path, remote, _selection.Selected, isProven: true)
            : null;
    }

    private bool OnResponse(long now, IcePath from, in StunReader message)
    {
        if (FindChecked(from, message, out var check) is not { } pair)
            return false;
        if (message.Class == StunClass.Error)
        {
            if (message.ErrorCode == StunError.RoleConflict && pair != _selection.Previous)
                OnRoleConflict(pair, check);
            return true;
        }

        pair.Measure(now - check.SentAt);
        pair.LatestAnswered = Math.Max(pair.LatestAnswered, check.SentAt);
        _liveness.OnAnswer(now, pair);
        OnReachable(pair);
        if (pair != _selection.Previous)
            OnCheckSucceeded(now, pair, isNominated: check.UseCandidate && check.IsControlling && IsControlling);
        return true;
    }

    /// <summary>Matches a response by path and transaction id; one from another address is ignored (RFC 8445 §7.2.5.2.1).</summary>
    private IcePair? FindChecked(IcePath from, in StunReader response, out IceTransaction check)
    {
        if (_pairs.Find(from) is { } pair && pair.TryTake(response, out check))
            return pair;
        check = default;
        return _selection.Previous is { } previous && previous.Path == from && previous.TryTake(response, out check) ? previous : null;
    }

    private void OnRoleConflict(IcePair pair, in IceTransaction check)
    {
        if (check.IsControlling == IsControlling)
            SwitchRole();
        _checks.Retry(pair);
    }

    private void OnCheckSucceeded(long now, IcePair pair, bool isNominated)
    {
        if (pair.State != IcePairState.Succeeded)
        {
            pair.State = IcePairState.Succeeded;
            pair.Attempts = 0;
            _selection.OnPairSucceeded(now);
            _pairs.Unfreeze(pair.Foundation);
        }

        if (pair.NominateOnSuccess || isNominated)
            AcceptNomination(now, pair);
    }

    private void SwitchRole()
    {
        _role.Switch();
        _checks.EndNomination();
        _pairs.UpdatePriority();
    }

    private void AcceptNomination(long now, IcePair pair)
    {
        if (!_selection.AcceptNomination(now, pair))
            return;
        _responder.ForgetFormer();
        _liveness.OnPairSelected(now);
    }

    private void UpdateSelection(long now)
    {
        IcePair? before = InUse;
        if (State == IceState.Failed || !_selection.Update(now, isSilent: State == IceState.Disconnected))
            return;
        _liveness.OnPairSelected(now);
        // An announcement makes the other side check the faulty path at once, and find it refused.
        _mustAnnounce |= IsRoaming && before is { Fault: not null } && before != InUse;
    }

    private void FailChecking(long now)
    {
        long seconds = (now - _liveness.SearchingSince) / 1_000_000;
        _liveness.Fail(
            $"no pair of {_locals.All.Count} local and {_remotes.Known.Count} remote candidates worked within {seconds} s; a TURN server may help");
    }

    private IcePair? NextCheck(long now, out bool isKeepAlive)
    {
        isKeepAlive = false;
        if (_checks.NextTriggered() is { } triggered)
            return triggered;
        if (State is IceState.Closed or IceState.Failed)
            return null;
        if (_liveness.CheckDue > now)
            return _checks.Next(now);
        isKeepAlive = _consent.OnChecked(now);
        return _selection.InUse;
    }

    private int WriteCheck(long now, IcePair pair, bool isKeepAlive, Span<byte> datagram)
    {
        Span<byte> id = stackalloc byte[Stun.TransactionBytes];
        _random(id);
        bool useCandidate = IsControlling && pair != _selection.Previous && (pair == _checks.Nominating || pair.IsNominated);
        pair.AddTransaction(new(new(id), now, useCandidate, IsControlling));
        _checks.OnSent(now, pair);
        return isKeepAlive
            ? IceMessages.WriteKeepAlive(datagram, StunClass.Request, id, pair.Session.Remote)
            : IceMessages.WriteCheck(datagram, id, pair.Session, _role, useCandidate, _locals.ReflexivePriority(pair.Path));
    }

    private long ComputeDeadline()
    {
        if (State == IceState.Closed)
            return WebRtc.Deadline.None;
        if (_responder.HasAnswers || _checks.HasTriggered)
            return 0;
        if (State == IceState.Failed)
            return WebRtc.Deadline.None;
        long check = Math.Min(Math.Min(_liveness.CheckDue, SearchDue), Math.Min(_checks.Due, _selection.Due));
        return Math.Min(check, _selection.InUse is null ? CheckingDeadline : _liveness.Due);
    }
}
