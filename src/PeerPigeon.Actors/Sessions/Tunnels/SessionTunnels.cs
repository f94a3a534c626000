using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Members;
using PeerPigeon.Protocol;
using static PeerPigeon.Protocol.SessionMessage;

namespace PeerPigeon.Actors.Sessions;

/// <summary>The tunnels of one session. The client opens them, and either end closes them. Those with something to send take turns.</summary>
/// <remarks>A tunnel that was idle sends a short write as interactive data. Anything more is bulk, and a turn is at most one segment.</remarks>
internal sealed class SessionTunnels(Session session)
{
    private const int MaxRefusals = 8192, SparseBytes = 4 * 1024;

    // What a data message and its fragment add to the bytes of a tunnel, at most.
    private const int DataOverhead = 16;

    private readonly SortedDictionary<long, Tunnel> _open = [];
    private readonly SortedDictionary<long, (TaskCompletionSource<Tunnel> Result, MonotonicTime Deadline)> _opening = [];
    private readonly Queue<(Tunnel Tunnel, int BytesLeft)> _sparse = [], _busy = [];
    private readonly HashSet<long> _isReady = [];
    private readonly Queue<SessionMessage> _refusals = [];
    private readonly Queue<(Tunnel Tunnel, int Bytes, long Segment)> _unacknowledged = [];
    private (Tunnel Tunnel, int Bytes)? _lastData;      // its last segment is known only when the next message is taken
    private MonotonicTime _usedSince, _nextStallCheck;
    private long _lastId;
    private bool _isWatching;
    private SuccessorWatch? _watch;

    public int Count => _open.Count;

    public bool IsEmpty => Count == 0;

    public IEnumerable<Tunnel> All => _open.Values;

    /// <summary>Whether the other end has shown that it reads packets in binary frames, by taking part in a byte stream.</summary>
    public bool AllowsBinaryFrames { get; private set; }

    private TimeSpan Timeout => session.Transport.Mesh.Settings.Services.Timeout;

    /// <summary>On the client: opens a tunnel that its budget has counted.</summary>
    /// <param name="create">Creates it with its id.</param>
    /// <param name="result">Gets it once it is accepted. The caller can also complete that earlier.</param>
    /// <param name="timeout">How long the server has to accept it.</param>
    public Tunnel Open(Func<long, Tunnel> create, TaskCompletionSource<Tunnel> result, TimeSpan timeout)
    {
        Tunnel tunnel = create(++_lastId);
        _opening[tunnel.Id] = (result, session.Now + timeout);
        session.WakeAt(session.Now + timeout);
        Add(tunnel);
        return tunnel;
    }

    /// <summary>On the server: accepts or refuses an opening.</summary>
    public void Accept(TunnelMessage opening, string service, ISessionAcceptor acceptor)
    {
        if (_open.ContainsKey(opening.Id))
        {
            session.Close();
            return;
        }

        try
        {
            Add(acceptor.Accept((ServerSession)session, opening.Id, service));
        }
        catch (MeshException refusal)
        {
            SendReset(opening.Id, refusal);
        }
    }

    /// <summary>Handles any message but an opening that a server has received.</summary>
    public void Handle(TunnelMessage message)
    {
        if (_open.GetValueOrDefault(message.Id) is not { } tunnel)
            return;
        switch (message)
        {
            case TunnelData m when !tunnel.OnData(m.Bytes.Span):
                Reset(tunnel, new MeshException(MeshErrors.StreamAborted, "more was sent than the receiver had room for"));
                break;
            case TunnelCredit credit:
                if (tunnel.OnCredit(credit.Bytes))
                    OnWritten(tunnel);
                OnAccepted(tunnel);
                break;
            case TunnelFinish:
                tunnel.OnFinish();
                break;
            case TunnelClose:
                End(tunnel, _opening.ContainsKey(tunnel.Id) ? Unreachable("it does not accept this peer") : null);
                break;
            case TunnelReset m:
                string code = MeshErrors.All.Any(known => known.Code == m.Code) ? m.Code : MeshErrors.StreamAborted;
                End(tunnel, new MeshException(code, Labels.Escape(m.Reason, TunnelReset.MaxReasonLength)));
                break;
        }
    }

    public void OnWritten(Tunnel tunnel)
    {
        if (_open.ContainsKey(tunnel.Id) && _isReady.Add(tunnel.Id))
            _sparse.Enqueue((tunnel, SparseBytes));
        session.TransmitSoon();
    }

    /// <summary>Tells the tunnels which of their bytes have arrived.</summary>
    public void OnAcknowledged()
    {
        if (session.IsDrained)
            SealLastData();
        while (_unacknowledged.TryPeek(out (Tunnel Tunnel, int Bytes, long Segment) data)
            && (session.IsDrained || data.Segment <= session.Acknowledged))
        {
            if (_unacknowledged.Dequeue().Tunnel.OnAcknowledged(data.Bytes))
                End(data.Tunnel, error: null);
        }
    }

    /// <summary>Takes the next interactive message. Its data fits into the given room.</summary>
    public SessionMessage? TakeNext(int room) => _refusals.TryDequeue(out SessionMessage? refusal) ? refusal : Take(_sparse, room);

    public SessionMessage? TakeBulk(int room) => Take(_busy, room);

    /// <summary>Ends the openings that took too long, and all tunnels if the other end has been silent for too long.</summary>
    public void OnAlarm()
    {
        foreach (long id in _opening.Where(opening => session.IsDue(opening.Value.Deadline)).Select(opening => opening.Key).ToArray())
            Reset(_open[id], Unreachable("it did not answer in time"));
        if (IsEmpty)
            return;
        MonotonicTime receivedAt = MonotonicTime.Later(session.ReceivedAt, _usedSince);
        if (session.IsDue(receivedAt + Timeout))
            ResetAll(_ => Unreachable($"it has been silent for {Timeout.TotalSeconds:0} s (services.timeout)"));
        else if (session is ClientSession && session.IsDue(receivedAt + (Timeout / 4)))
            session.KeepAlive();
        if (session.Now >= _nextStallCheck)
            ResetStalled();

        // The answer to the keep-alive moves both deadlines.
        session.WakeAt(session.Now + (Timeout / 4));
    }

    /// <summary>Breaks the tunnels if the other end has restarted with a new id.</summary>
    /// <param name="before">The previous list, which is the one with which a new tunnel was opened.</param>
    public void OnMembers(MembersProtocol.MembersChanged? before, MembersProtocol.MembersChanged list)
    {
        if (!IsEmpty && !_isWatching)
            _watch = SuccessorWatch.Of(session.Peer, before);
        _isWatching = !IsEmpty;
        if (_isWatching && _watch?.IsReplacedIn(list) == true)
            ResetAll(_ => Unreachable(SuccessorWatch.Reason));
    }

    /// <summary>Breaks the tunnels behind their queued bytes. Those that the application has closed still end cleanly.</summary>
    public void AbortAll(MeshException error)
    {
        foreach (Tunnel tunnel in _open.Values)
            tunnel.Abort(error, sendsQueued: true);
    }

    /// <summary>Breaks, at once, each tunnel for which the function returns an error.</summary>
    public void ResetAll(Func<Tunnel, MeshException?> findError)
    {
        foreach (Tunnel tunnel in _open.Values.ToArray())
        {
            if (findError(tunnel) is { } error)
                Reset(tunnel, error);
        }
    }

    public void OnSessionClosed() =>
        Array.ForEach([.. _open.Values], tunnel => End(tunnel, Unreachable("it or this peer has restarted or left the network")));

    private SessionMessage? Take(Queue<(Tunnel Tunnel, int BytesLeft)> ready, int room)
    {
        SealLastData();
        while (room > DataOverhead && ready.TryDequeue(out (Tunnel Tunnel, int BytesLeft) next))
        {
            // Akka.Remote's heartbeats share their tunnel with all other messages, so it is never bulk.
            Tunnel tunnel = next.Tunnel;
            bool isRemoting = tunnel.Service == ServiceNames.Remoting;
            if (ready == _sparse && !isRemoting && tunnel.HasOnlyDataBeyond(next.BytesLeft))
            {
                _busy.Enqueue((tunnel, BytesLeft: 0));
                continue;
            }

            SessionMessage? message = tunnel.TakeNext(session.Transport.TunnelScratch, room - DataOverhead);
            int bytesLeft = next.BytesLeft - (message is TunnelData data && !isRemoting ? Math.Min(data.Bytes.Length, next.BytesLeft) : 0);
            if (message is null or TunnelClose or TunnelReset)
                _isReady.Remove(tunnel.Id);
            else
                (bytesLeft > 0 ? _sparse : _busy).Enqueue((tunnel, bytesLeft));
            if (message is TunnelReset || (message is TunnelClose && !tunnel.IsLingering))
                End(tunnel, error: null);
            if (message is TunnelData sent)
                _lastData = (tunnel, sent.Bytes.Length);
            if (message is not null)
                return message;
        }

        return null;
    }

    private MeshException Unreachable(string reason) => new(MeshErrors.PeerUnreachable, $"member {session.Peer} cannot be reached: {reason}");

    private void SealLastData()
    {
        if (_lastData is { } last)
            _unacknowledged.Enqueue((last.Tunnel, last.Bytes, session.NextSegment));
        _lastData = null;
    }

    // The application cannot cancel the wait of a disposal.
    private void ResetStalled()
    {
        _nextStallCheck = session.Now + (Timeout / 8);
        ResetAll(tunnel => tunnel.IsCloseAwaited && session.Now - tunnel.ActiveAt >= Timeout
            ? new(MeshErrors.StreamAborted, $"it was closed, and its last bytes were not read for {Timeout.TotalSeconds:0} s (services.timeout)")
            : null);
    }

    private void Add(Tunnel tunnel)
    {
        if (IsEmpty)
        {
            _usedSince = session.Now;
            session.WakeAt(_usedSince + (Timeout / 4));
        }

        _open.Add(tunnel.Id, tunnel);
        AllowsBinaryFrames = true;
        OnWritten(tunnel);
    }

    private void OnAccepted(Tunnel tunnel)
    {
        if (!_opening.Remove(tunnel.Id, out (TaskCompletionSource<Tunnel> Result, MonotonicTime) opening) || opening.Result.TrySetResult(tunnel)
            || opening.Result.Task.IsCompletedSuccessfully)
            return;
        Reset(tunnel, new MeshException(MeshErrors.Cancelled, "the caller no longer waits"));
        tunnel.Close();
    }

    private void Reset(Tunnel tunnel, MeshException error)
    {
        End(tunnel, error);
        SendReset(tunnel.Id, error);
    }

    private void SendReset(long id, MeshException error)
    {
        _refusals.Enqueue(new TunnelReset(id, error.Code, error.Message));
        if (_refusals.Count > MaxRefusals)
            session.Close();
        else
            session.TransmitSoon();
    }

    private void End(Tunnel tunnel, MeshException? error)
    {
        // The packet that ends a tunnel can also acknowledge its bytes.
        if (error is not null)
            OnAcknowledged();
        _open.Remove(tunnel.Id);
        tunnel.Detach(error);

        // No application has it, so none will close it.
        if (_opening.Remove(tunnel.Id, out (TaskCompletionSource<Tunnel> Result, MonotonicTime) opening)
            && !opening.Result.Task.IsCompletedSuccessfully)
        {
            opening.Result.TrySetException(tunnel.Error ?? Unreachable("the stream was closed"));
            tunnel.Close();
        }
    }
}
