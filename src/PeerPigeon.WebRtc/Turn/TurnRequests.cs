namespace PeerPigeon.WebRtc;

/// <summary>The pending requests to one TURN server: signs them, retransmits them, and matches responses to them.</summary>
internal sealed class TurnRequests(TurnAuth auth, bool isStream, RandomFill random)
{
    /// <summary>RFC 8489 §6.2.1 says 500 ms at least. A lost permission would hold up the first check through the relay for as long.</summary>
    private const long FirstRetransmit = 250_000;

    private const long MaxRetransmit = 2_000_000;
    private const long StreamTimeout = 10_000_000;
    private const uint Udp = 17u << 24;

    private readonly List<TurnRequest> _open = [];

    /// <summary>When one is to be sent or given up.</summary>
    public long Due
    {
        get
        {
            long next = Deadline.None;
            foreach (var request in _open)
                next = Math.Min(next, request.NextSendAt);
            return next;
        }
    }

    /// <summary>Whether the server asks for other credentials than a request had.</summary>
    public static bool IsChallenge(in StunReader answer) =>
        answer.Class == StunClass.Error && answer.ErrorCode is StunError.Unauthorized or StunError.StaleNonce;

    /// <summary>Makes a request that is due at once.</summary>
    public void Add(long now, StunMethod method, TurnPeer? peer = null, uint lifetime = 0, int challenges = 0)
    {
        var request = new TurnRequest(method, peer, lifetime) { NextSendAt = now, Retransmit = FirstRetransmit, Challenges = challenges };
        random(request.Id);
        _open.Add(request);
    }

    /// <summary>The same for a peer, unless one is under way.</summary>
    public void AddOnce(long now, StunMethod method, TurnPeer peer)
    {
        if (!_open.Exists(r => r.Method == method && r.Peer == peer))
            Add(now, method, peer);
    }

    /// <summary>Finds and ends the request that an answer is for.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="answer">A success or an error.</param>
    /// <param name="request">
    /// Null for an unauthenticated error: the request continues, and the error counts only if no authenticated response arrives.
    /// </param>
    /// <returns>Whether the answer belongs to a request.</returns>
    public bool TryEnd(long now, in StunReader answer, out TurnRequest? request)
    {
        request = null;
        int at = Find(answer);
        if (at < 0)
            return false;
        var found = _open[at];
        if (found.IsSigned && !IsChallenge(answer) && !answer.IsSignedWith(auth.Key))
        {
            if (answer.Class != StunClass.Error)
                return false;
            RecordUnsignedError(now, found, answer.ErrorCode);
            return true;
        }

        _open.RemoveAt(at);
        request = found;
        return true;
    }

    /// <summary>Takes out one that was not answered in time.</summary>
    public TurnRequest? TakeUnanswered(long now)
    {
        var unanswered = _open.Find(request => request.NextSendAt <= now && request.Attempts >= MaxAttempts(request));
        if (unanswered is not null)
            _open.Remove(unanswered);
        return unanswered;
    }

    /// <summary>Writes the next request that is due.</summary>
    /// <returns>Its length; 0 when none is.</returns>
    public int Poll(long now, Span<byte> datagram)
    {
        foreach (var request in _open)
        {
            if (request.NextSendAt > now || request.Attempts >= MaxAttempts(request))
                continue;
            request.Attempts++;
            request.NextSendAt = now + (isStream ? StreamTimeout : request.Retransmit);
            request.Retransmit = Math.Min(request.Retransmit * 2, MaxRetransmit);
            return Write(request, datagram);
        }

        return 0;
    }

    public void Clear() => _open.Clear();

    // After an unauthenticated error, wait for a better response, but for fewer attempts than usual.
    private int MaxAttempts(TurnRequest request) => isStream ? 1 : request.UnsignedError == 0 ? 8 : 4;

    private int Find(in StunReader answer)
    {
        for (int i = 0; i < _open.Count; i++)
        {
            if (answer.Transaction.SequenceEqual(_open[i].Id) && answer.Method == _open[i].Method)
                return i;
        }

        return -1;
    }

    private void RecordUnsignedError(long now, TurnRequest request, int error)
    {
        request.UnsignedError = error;
        if (isStream)
            request.NextSendAt = Math.Min(request.NextSendAt, now + MaxRetransmit);
    }

    private int Write(TurnRequest request, Span<byte> datagram)
    {
        var writer = new StunWriter(datagram, request.Method, StunClass.Request, request.Id);
        switch (request.Method)
        {
            case StunMethod.Allocate:
                writer.UInt32(StunAttribute.RequestedTransport, Udp);
                writer.UInt32(StunAttribute.Lifetime, request.Lifetime);
                break;
            case StunMethod.Refresh:
                writer.UInt32(StunAttribute.Lifetime, request.Lifetime);
                break;
            case StunMethod.ChannelBind:
                writer.UInt32(StunAttribute.ChannelNumber, (uint)request.Peer!.Channel << 16);
                writer.XorAddress(StunAttribute.XorPeerAddress, request.Peer.Address);
                break;
            default:
                writer.XorAddress(StunAttribute.XorPeerAddress, request.Peer!.Address);
                break;
        }

        request.IsSigned = auth.IsReady;
        auth.Sign(ref writer);
        writer.Fingerprint();
        return writer.Length;
    }
}
