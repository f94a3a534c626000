using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>One run of a member in the <see cref="ServiceDirectory"/>: its profile, the messages that wait for it, and the session to it.</summary>
internal sealed class MemberQueue(NetworkContext network, PeerId id, MemberProfile profile) : ISessionClient
{
    private readonly LinkedList<PendingRequest> _unsent = [];
    private readonly SortedDictionary<long, PendingRequest> _sent = [];
    private readonly Queue<long> _cancellations = [];
    private readonly TopicBacklog _backlog = new(network.Context, MemberLabel.Of(id, profile.Name));
    private bool _isBacklogTurn;

    public PeerId Id => id;

    public MemberProfile Profile { get; set; } = profile;

    public string Label => MemberLabel.Of(id, Profile.Name);

    public ClientSession? Session { get; private set; }

    /// <summary>
    /// The run that this one replaced, kept as absent until this one has answered. If a member restarts with its clock set back, an announcement
    /// of its dead run can displace the live one for a while, whose backlog and session must survive that.
    /// </summary>
    public MemberQueue? Displaced { get; set; }

    public TimeSpan? AbsentSince { get; private set; }

    public bool IsPresent => AbsentSince is null;

    public bool IsSuspected { get; set; }

    /// <summary>Whether the member is present, and no packet to it is overdue.</summary>
    public bool IsResponsive => IsPresent && Session is not { Retries: > 0 };

    /// <summary>The number of this peer's requests that the member has not answered.</summary>
    public int Load => _unsent.Count + _sent.Count;

    public bool IsIdle => Load == 0 && IsFlushed;

    public bool AwaitsReplies => _sent.Count > 0;

    /// <summary>
    /// The incarnation of the member's announcements. A new one means that it has rejoined, and may have lost its end of the session.
    /// </summary>
    public long Incarnation
    {
        get;
        set
        {
            if (value != field && !AwaitsReplies && _backlog.IsAcknowledged && Session is { Tunnels.IsEmpty: true })
                Session.Close();
            field = value;
        }
    }

    /// <summary>The id of the last request that was assigned to the member.</summary>
    public long LastRequest { get; private set; }

    public bool IsFlushed => !IsPresent || _backlog.IsEmpty;

    // The third retry comes after seven seconds, so a lost packet or a change of route does not end the backpressure.
    private bool PacesPublishers => IsPresent && !HasStaleProfile && Session is not { Retries: >= 3 };

    private bool HasStaleProfile => Session?.ServerRun is { } run && run != Profile.Run;

    /// <summary>Whether the run that the profile describes has answered since the given time.</summary>
    public bool HasAnsweredSince(TimeSpan time) => Session is { } session && session.ServerRun == Profile.Run && session.ActiveAt >= time;

    public bool Matches(To to) => to.Matches(id, Profile.Name, Profile.Tags);

    public void Publish(Publication publication, long afterVersion)
    {
        _backlog.Add(publication, afterVersion, Profile.Version, PacesPublishers);
        Transmit();
    }

    public void Open(MessagingProtocol.OpenTunnel call) => (Session ??= network.Sessions.Open(id, this)).Tunnels.Open(call.Protocol, call.Result);

    public void Add(PendingRequest request)
    {
        _unsent.AddLast(request.Node);
        LastRequest = request.Id;
        Transmit();
    }

    /// <summary>Withdraws a request. If it was sent and is unanswered, the member is asked to cancel it.</summary>
    public void Withdraw(PendingRequest request)
    {
        if (request.Node.List is not null)
            _unsent.Remove(request.Node);
        if (!_sent.Remove(request.Id))
            return;
        _cancellations.Enqueue(request.Id);
        Transmit();
    }

    /// <summary>Whether the reply to a request can still arrive. It cannot once the session that carried the request has closed.</summary>
    public bool Awaits(PendingRequest request) => IsPresent && (request.Node.List is not null || _sent.ContainsKey(request.Id));

    /// <summary>Takes the next message for the session. Requests and publications alternate, so neither can starve the other.</summary>
    public SessionMessage? TakeNext(long segment)
    {
        _backlog.OnPreviousWritten(segment);
        if (_cancellations.TryDequeue(out long cancelled))
            return new SessionMessage.Cancel(cancelled);
        // Publications are replayed when the profile of the new run arrives, so sending them now would deliver them twice.
        if (HasStaleProfile)
            return TakeRequest();
        _isBacklogTurn = !_isBacklogTurn;
        return _isBacklogTurn ? _backlog.Take() ?? TakeRequest() : TakeRequest() ?? _backlog.Take();
    }

    public void OnMessage(SessionMessage message, TimeSpan sentAt)
    {
        if (message is SessionMessage.Reply reply && _sent.Remove(reply.Id, out PendingRequest? request))
            request.Owner.OnReply(request, reply);
    }

    public void OnAcknowledged(long segment) => _backlog.OnAcknowledged(segment);

    public void OnHealthChanged() => network.WakeAt(network.Now);

    public void OnClosed()
    {
        Session = null;
        _sent.Clear();
        _cancellations.Clear();
        _backlog.OnSessionLost();
        network.WakeAt(network.Now);
    }

    public void SetPresent(bool isPresent)
    {
        AbsentSince = isPresent ? null : network.Now;
        Session?.Wake();
        OnTick();
    }

    public void OnTick()
    {
        if (!PacesPublishers)
            _backlog.StopPacing();
        if (Session is null && (Load > 0 || !_backlog.IsEmpty))
            Transmit();
    }

    public void Close(string reason)
    {
        AbsentSince ??= network.Now;
        Displaced?.Close(reason);
        _backlog.Discard(reason);
        Session?.Close();
    }

    private SessionMessage.Request? TakeRequest()
    {
        while (_unsent.First?.Value is { } request)
        {
            _unsent.RemoveFirst();
            (PeerId, long?) process = (id, Session?.ServerRun);
            if (request.SentTo.Contains(process))
            {
                network.WakeAt(network.Now);        // the next review finds that no member awaits it
                continue;
            }

            _sent.Add(request.Id, request);
            (request.IsSent, request.SentTo) = (true, request.SentTo.Push(process));
            return new(request.Id, request.Deadline - network.Now, request.Call.Payload);
        }

        return null;
    }

    private void Transmit()
    {
        if (IsPresent)
            (Session ??= network.Sessions.Open(id, this)).TransmitSoon();
    }
}
