namespace PeerPigeon.WebRtc;

/// <summary>The state of a TURN allocation.</summary>
internal enum TurnState
{
    New,
    Allocating,
    Allocated,
    Failed,
    Closing,
    Closed,
}

/// <summary>
/// A TURN client (RFC 8656) for one allocation, shared by all connections of a socket. It is sans-I/O: the caller moves the datagrams (over TCP, the
/// frames of <see cref="TurnStream"/>) and passes in the time in microseconds.
/// </summary>
internal sealed class TurnClient
{
    /// <summary>The maximum overhead of relaying, which is that of a Send indication to an IPv6 peer.</summary>
    public const int MaxOverhead = 20 + 24 + 4 + 3;

    /// <summary>Bytes that a buffer for <see cref="Poll"/> must have.</summary>
    public const int MaxDatagram = 4096;

    /// <summary>The maximum number of peers. Further peers are refused until others have been idle for a while.</summary>
    public const int MaxPeers = 2_000;

    private const long Second = 1_000_000;
    private const long RefreshAhead = 60 * Second;
    private const long VerifyTimeout = 3 * Second;
    private const uint Lifetime = 600;
    private const int MaxChallenges = 3;

    private readonly TurnAuth _auth;
    private readonly TurnRequests _requests;
    private readonly TurnPeers _peers;
    private readonly bool _isStream;
    private long _refreshAt = WebRtc.Deadline.None;
    private long _verifyBy = WebRtc.Deadline.None;
    private long _unallocated;
    private bool _triedToFree;

    /// <param name="server">The server's address. The caller must pass in only datagrams from this address.</param>
    /// <param name="username">The user name of the long-term credentials.</param>
    /// <param name="isStream">True over TCP: requests are not retransmitted, and ChannelData is padded.</param>
    /// <param name="random">For transaction ids.</param>
    public TurnClient(UdpAddress server, string username, string credential, bool isStream, RandomFill random)
    {
        Server = server;
        _isStream = isStream;
        _auth = new(username, credential);
        _requests = new(_auth, isStream, random);
        _peers = new(_requests, isStream, random);
    }

    public UdpAddress Server { get; }

    /// <summary>Whether the server has responded to any request.</summary>
    public bool HasResponded { get; private set; }

    public TurnState State { get; private set; }

    /// <summary>The reason why <see cref="State"/> is failed.</summary>
    public string? Failure { get; private set; }

    /// <summary>How to recover when <see cref="State"/> is failed.</summary>
    public TurnRemedy Remedy { get; private set; }

    /// <summary>The ALTERNATE-SERVER address, after a redirect.</summary>
    public UdpAddress Alternate { get; private set; }

    /// <summary>The address at which others reach us. Only when allocated; another after <see cref="Generation"/> changed.</summary>
    public UdpAddress Relayed { get; private set; }

    /// <summary>The server-reflexive address, if the server reported it.</summary>
    public UdpAddress? Mapped { get; private set; }

    /// <summary>Counts allocations: the server may lose one, and another is made.</summary>
    public int Generation { get; private set; }

    /// <summary>Datagrams that were not relayed: no allocation, too many peers, or refused by the server.</summary>
    public long Dropped => _unallocated + _peers.Dropped;

    public int PeerCount => _peers.Count;

    /// <summary>When <see cref="OnDeadline"/> and <see cref="Poll"/> are due; 0 at once.</summary>
    public long Deadline => Math.Min(Math.Min(_refreshAt, _verifyBy), Math.Min(_peers.Due, _requests.Due));

    /// <summary>Asks for an allocation.</summary>
    public void Start(long now)
    {
        State = TurnState.Allocating;
        _requests.Add(now, StunMethod.Allocate, lifetime: Lifetime);
    }

    /// <summary>Refreshes the allocation now. Unless the server confirms it soon, it fails with <see cref="TurnRemedy.AnotherAllocation"/>.</summary>
    public void Verify(long now)
    {
        if (State == TurnState.Allocated && _verifyBy == WebRtc.Deadline.None)
        {
            _verifyBy = now + VerifyTimeout;
            _refreshAt = now;
        }
    }

    /// <summary>Releases the allocation. <see cref="Poll"/> returns the request, and the response is awaited only briefly.</summary>
    public void Close(long now)
    {
        bool isThere = State == TurnState.Allocated;
        ClearState();
        State = isThere ? TurnState.Closing : TurnState.Closed;
        if (isThere)
            _requests.Add(now, StunMethod.Refresh, lifetime: 0);
    }

    /// <summary>Enters the failed state, because the server or the connection to it is unusable. A new client may retry.</summary>
    /// <param name="reason">The error text, which follows the server's name.</param>
    /// <param name="remedy">How to recover.</param>
    public void Fail(string reason, TurnRemedy remedy = TurnRemedy.RetryWithBackoff)
    {
        if (State is TurnState.Failed or TurnState.Closed)
            return;
        // A connection that is reset while it is being verified belonged to the old address.
        if (_verifyBy != WebRtc.Deadline.None)
            remedy = TurnRemedy.AnotherAllocation;
        ClearState();
        State = TurnState.Failed;
        Failure = $"TURN server {Server}: {reason}";
        Remedy = remedy;
    }

    /// <summary>Handles expired timers. Calling it early is harmless.</summary>
    public void OnDeadline(long now)
    {
        if (now >= _verifyBy)
            Fail("did not confirm the allocation");
        if (now >= _refreshAt)
        {
            _refreshAt = WebRtc.Deadline.None;
            _requests.Add(now, StunMethod.Refresh, lifetime: Lifetime);
        }

        _peers.OnDeadline(now);
        // Take them one by one, because a timeout may clear all requests.
        while (_requests.TakeUnanswered(now) is { } unanswered)
            OnTimeout(now, unanswered);
    }

    /// <summary>Writes the next message to the server.</summary>
    /// <returns>Its length; 0 when nothing is due.</returns>
    public int Poll(long now, Span<byte> datagram)
    {
        int length = _peers.Poll(datagram);
        return length > 0 ? length : _requests.Poll(now, datagram);
    }

    /// <summary>Wraps <paramref name="data"/> in a message that the server relays to <paramref name="peer"/>.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="datagram">At least <see cref="MaxOverhead"/> bytes more than <paramref name="data"/>.</param>
    /// <returns>
    /// Its length. 0: the data waits for the server's permission (the last one does, and comes out of <see cref="Poll"/>) or was dropped.
    /// </returns>
    public int Wrap(long now, UdpAddress peer, ReadOnlySpan<byte> data, Span<byte> datagram)
    {
        if (State == TurnState.Allocated)
            return _peers.Wrap(now, peer with { Scope = 0 }, data, datagram);
        _unallocated++;
        return 0;
    }

    /// <summary>Extracts the relayed data from a message of the server.</summary>
    /// <returns>False if the message carries no data. It may then be for <see cref="Receive"/>.</returns>
    public bool TryUnwrap(Span<byte> datagram, out UdpAddress peer, out Span<byte> data)
    {
        peer = default;
        data = default;
        return State == TurnState.Allocated && _peers.TryUnwrap(datagram, out peer, out data);
    }

    /// <summary>Handles a response from the server. Relayed data goes to <see cref="TryUnwrap"/> instead.</summary>
    /// <returns>Whether it belonged to a request.</returns>
    public bool Receive(long now, ReadOnlySpan<byte> datagram)
    {
        if (!StunReader.TryParse(datagram, out var message) || message.Class is StunClass.Request or StunClass.Indication
            || !_requests.TryEnd(now, message, out var request))
            return false;
        HasResponded = true;
        if (request is null)
            return true;
        if (TurnRequests.IsChallenge(message))
            OnChallenge(now, request, message);
        else if (message.Class == StunClass.Error)
            OnError(now, request, message.ErrorCode, message.TryGetAddress(StunAttribute.AlternateServer, out var other) ? other : default);
        else
            OnSuccess(now, request, message);
        return true;
    }

    private void OnChallenge(long now, TurnRequest request, in StunReader message)
    {
        bool wasRefused = request.IsSigned && message.ErrorCode == StunError.Unauthorized;
        if (wasRefused && request.Peer is { } peer && !message.Has(StunAttribute.Nonce))
            TurnPeers.Refuse(now, request.Method, peer);   // this is how pion refuses a single peer
        else if (wasRefused)
            FailCredentials("401");
        else if (request.Challenges >= MaxChallenges)
            Fail($"asked for another nonce {MaxChallenges} times in a row; it may not be a TURN server");
        else if (!_auth.TryApplyChallenge(message))
            Fail("asked for credentials without a realm and a nonce that can be used; it may not be a TURN server");
        else
            _requests.Add(now, request.Method, request.Peer, request.Lifetime, request.Challenges + 1);
    }

    private void OnSuccess(long now, TurnRequest request, in StunReader message)
    {
        switch (request.Method)
        {
            case StunMethod.Allocate:
                OnAllocated(now, message);
                break;
            case StunMethod.Refresh when State == TurnState.Closing:
                State = TurnState.Closed;
                break;
            case StunMethod.Refresh when request.Lifetime == 0:
                _requests.Add(now, StunMethod.Allocate, lifetime: Lifetime);
                break;
            case StunMethod.Refresh:
                ScheduleRefresh(now, message);
                break;
            case StunMethod.CreatePermission:
                _peers.Permit(now, request.Peer!);
                break;
            case StunMethod.ChannelBind:
                _peers.Bind(now, request.Peer!);
                break;
        }
    }

    private void OnAllocated(long now, in StunReader message)
    {
        if (!message.TryGetXorAddress(StunAttribute.XorRelayedAddress, out var relayed))
        {
            Fail("returned an allocation without an address; it may not be a TURN server");
            return;
        }

        Relayed = relayed;
        Mapped = message.TryGetXorAddress(StunAttribute.XorMappedAddress, out var mapped) ? mapped : null;
        State = TurnState.Allocated;
        Generation++;
        _triedToFree = false;
        _peers.Begin(now);
        ScheduleRefresh(now, message);
    }

    private void ScheduleRefresh(long now, in StunReader message)
    {
        message.TryGetUInt32(StunAttribute.Lifetime, out uint seconds);
        long life = Math.Clamp(seconds, 4u, 3600u) * Second;
        _refreshAt = now + Math.Max(life / 2, life - RefreshAhead);
        _verifyBy = WebRtc.Deadline.None;
    }

    private void OnError(long now, TurnRequest request, int code, UdpAddress alternate)
    {
        switch (request.Method)
        {
            case StunMethod.Allocate when code == StunError.AllocationMismatch && !_triedToFree:
                _triedToFree = true;
                _requests.Add(now, StunMethod.Refresh, lifetime: 0);
                break;
            case StunMethod.Allocate:
                OnRefused(code, alternate);
                break;
            case StunMethod.Refresh when State == TurnState.Closing:
                State = TurnState.Closed;
                break;
            case StunMethod.Refresh when State == TurnState.Allocating && code != StunError.AllocationMismatch:
                OnRefused(StunError.AllocationMismatch, default);   // the stale allocation belongs to another user
                break;
            case StunMethod.Refresh:
                ClearState();
                Start(now);
                break;
            default:
                TurnPeers.Refuse(now, request.Method, request.Peer!);
                break;
        }
    }

    private void OnRefused(int code, UdpAddress alternate)
    {
        var refusal = TurnRefusal.Of(code, _auth.Username, alternate);
        if (refusal.Remedy == TurnRemedy.AnotherServer)
            Alternate = alternate;
        Fail(refusal.Reason, refusal.Remedy);
    }

    private void FailCredentials(string error)
    {
        // If an allocation existed, the credentials were valid, and the server may have lost its users only temporarily.
        bool wereValid = State != TurnState.Allocating;
        Fail(
            $"user \"{_auth.Username}\" or the credential was refused ({error}); check Username and Credential of the ICE server{(wereValid ? "" : ", which are not retried")}",
            wereValid ? TurnRemedy.RetryWithBackoff : TurnRemedy.Credentials);
    }

    private void OnTimeout(long now, TurnRequest request)
    {
        if (State == TurnState.Closing)
            State = TurnState.Closed;
        else if (request is { Method: StunMethod.Allocate, UnsignedError: StunError.BadRequest })
            FailCredentials("400, not signed");
        else if (request.UnsignedError != 0)
            OnError(now, request, request.UnsignedError, default);
        else if (request.Peer is { } peer)
            TurnPeers.Refuse(now, request.Method, peer);
        else
            Fail($"did not answer; check its address, and that the firewall allows {(_isStream ? "TCP" : "UDP")}");
    }

    private void ClearState()
    {
        _peers.Clear();
        _requests.Clear();
        _refreshAt = _verifyBy = WebRtc.Deadline.None;
    }
}
