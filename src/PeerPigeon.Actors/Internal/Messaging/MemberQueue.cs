using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>One run of a member in the <see cref="ServiceDirectory"/>: its profile, the messages that wait for it, and the session to it.</summary>
internal sealed class MemberQueue(NetworkContext network, PeerId id, MemberProfile profile) : ISessionClient
{
    private const int MaxHealthRecords = 256;

    private readonly LinkedList<PendingRequest> _unsent = [];
    private readonly Dictionary<long, PendingRequest> _sent = [];
    private readonly Queue<long> _cancellations = [];
    private readonly ProfileDelivery _ownProfile = new(network);
    private Dictionary<string, InstanceHealth>? _health;
    private TimeSpan? _backloggedSince;
    private long? _unconfirmedVersion;
    private bool _hasGreeted;
    private int _turn;

    public PeerId Id => id;

    public MemberProfile Profile { get; set; } = profile;

    public string Label => MemberLabel.Of(id, Profile.Name);

    /// <summary>Whether it has <see cref="Capabilities.Messaging2"/>.</summary>
    public bool HasMessaging2 { get; set; }

    public MemberOffers Offers => field ??= new(network, this);

    public ClientSession? Session { get; private set; }

    /// <summary>
    /// The run that this one replaced, kept as absent until this one has answered. If a member restarts with its clock set back, an announcement
    /// of its dead run can displace the live one for a while, whose backlog and session must survive that.
    /// </summary>
    public MemberQueue? Displaced { get; set; }

    public TimeSpan? AbsentSince { get; private set; }

    public bool IsPresent => AbsentSince is null;

    public bool IsSuspected { get; set; }

    /// <summary>Whether the member is present and not suspected, and no packet to it is overdue.</summary>
    public bool IsHealthy => IsPresent && !IsSuspected && Session is not { Retries: > 0 };

    /// <summary>The number of this peer's requests that the member has not answered.</summary>
    public int Load => _unsent.Count + _sent.Count;

    public bool IsIdle => Load == 0 && IsFlushed && !Offers.AwaitsReceipts;

    public bool AwaitsReplies => _sent.Count > 0 || Backlog.AwaitsList;

    /// <summary>
    /// The incarnation of the member's announcements. A new one means that it has rejoined, and may have lost its end of the session.
    /// </summary>
    public long Incarnation
    {
        get;
        set
        {
            if (value != field && !AwaitsReplies && Backlog.IsAcknowledged && Session is { Tunnels.IsEmpty: true })
                Session.Close();
            field = value;
        }
    }

    /// <summary>The id of the last request that was assigned to the member.</summary>
    public long LastRequest { get; private set; }

    public bool IsFlushed => !IsPresent || (Backlog.IsEmpty && !Offers.HasUnsent);

    /// <summary>Whether requests went to a later run before it was known. Their replies can arrive after it has displaced this one.</summary>
    public bool AwaitsLaterRun => HasStaleProfile && _sent.Count > 0;

    public bool HasOnlyMonitorBacklog => Backlog.IsOnlyForMonitors && !Offers.HasUnsent;

    bool ISessionClient.IsPresent => IsPresent || AwaitsLaterRun;

    private TopicBacklog Backlog => field ??= new(network, this);

    // The third retry comes after seven seconds, so a lost packet or a change of route does not end the backpressure.
    private bool PacesPublishers => IsPresent && !HasStaleProfile && Session is not { Retries: >= 3 } && !Backlog.IsStalled;

    private bool HasStaleProfile => Session?.ServerRun is { } run && run != Profile.Run;

    /// <summary>Whether the run that the profile describes has answered since the given time.</summary>
    public bool HasAnsweredSince(TimeSpan time) => Session is { } session && session.ServerRun == Profile.Run && session.ActiveAt >= time;

    public bool Matches(To to) => to.Matches(id, Profile.Name, Profile.Tags);

    /// <summary>The payload without what the member's version cannot read.</summary>
    public TopicPayload Readable(TopicPayload payload) => HasMessaging2 ? payload : payload.With(MessageHeaders.None);

    /// <summary>The record of the handler that serves a topic.</summary>
    public InstanceHealth HealthOf(string topic)
    {
        _health ??= new(StringComparer.Ordinal);
        if (_health.TryGetValue(topic, out InstanceHealth? health))
            return health;
        string pattern = Profile.Handlers.FirstOrDefault(handler => Topics.Matches(handler.Pattern, topic))?.Pattern ?? topic;
        if (_health.Count >= MaxHealthRecords)
            _health.Clear();
        return _health.TryGetValue(pattern, out health) ? health : _health[pattern] = new();
    }

    public void Publish(Publication publication, long after, bool isReplay)
    {
        Backlog.Add(publication, after, isReplay, IsOnlyMonitoring(publication.Payload.Topic), PacesPublishers);
        Transmit();
    }

    /// <inheritdoc cref="TopicBacklog.ReportSequences" />
    public void ReportSequences(long after) => Backlog.ReportSequences(after);

    public void Offer(GroupOffer offer)
    {
        Offers.Add(offer);
        Transmit();
    }

    /// <summary>Returns whether the member has acknowledged a version of this peer's profile, and otherwise sends it.</summary>
    public bool Confirm(long version)
    {
        if (_ownProfile.Confirmed >= version)
            return true;
        _ownProfile.Wanted = Math.Max(_ownProfile.Wanted, version);
        Transmit();
        return false;
    }

    public void CancelConfirmation() => _ownProfile.Wanted = -1;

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
    public bool Awaits(PendingRequest request) =>
        request.Node.List is not null ? IsPresent : (IsPresent || AwaitsLaterRun) && _sent.ContainsKey(request.Id);

    /// <summary>Takes the next message for the session. Requests, publications and messages for groups take turns, so none can starve.</summary>
    public SessionMessage? TakeNext(long segment)
    {
        Backlog.OnPreviousWritten(segment);
        _ownProfile.OnPreviousWritten(segment);
        if (HasMessaging2 && TakePreamble() is { } preamble)
            return preamble;
        if (_cancellations.TryDequeue(out long cancelled))
            return new SessionMessage.Cancel(cancelled);
        // Publications are replayed when the profile of the new run arrives, so sending them now would deliver them twice.
        if (HasStaleProfile)
            return TakeRequest();
        SessionMessage? next = null;
        for (var i = 0; i < 3 && next is null; i++)
        {
            _turn = (_turn + 1) % 3;
            next = _turn == 0 ? TakeRequest() : _turn == 1 ? Backlog.Take() : Offers.Take();
        }

        return next;
    }

    public void OnMessage(SessionMessage message, TimeSpan sentAt)
    {
        switch (message)
        {
            case SessionMessage.Reply m when _sent.Remove(m.Id, out PendingRequest? request): request.Owner.OnReply(request, m); break;
            case SessionMessage.GroupReceipt m: Offers.OnReceipt(m); break;
            case SessionMessage.SubscriptionList m: Backlog.OnList(m); break;
            case SessionMessage.ProfileUpdate m:
                _unconfirmedVersion = m.Profile.Version;
                network.OnProfile(id, m.Profile);
                break;
        }
    }

    public void OnAcknowledged(long segment)
    {
        Backlog.OnAcknowledged(segment);
        _ownProfile.OnAcknowledged(segment);
    }

    public void OnHealthChanged() => network.WakeAt(network.Now);

    public void OnClosed()
    {
        (Session, _hasGreeted, _unconfirmedVersion) = (null, false, null);
        _sent.Clear();
        _cancellations.Clear();
        Backlog.OnSessionLost();
        _ownProfile.OnSessionLost();
        Offers.OnLost();
        network.WakeAt(network.Now);
    }

    public void SetPresent(bool isPresent)
    {
        AbsentSince = isPresent ? null : network.Now;
        if (!isPresent)
            Offers.OnLost();
        Session?.Wake();
        OnTick();
    }

    public void OnTick()
    {
        if (!PacesPublishers)
            Backlog.StopPacing();
        if (!IsHealthy)
            Offers.ReturnUnsent();
        if (Session is null && (Load > 0 || !Backlog.IsEmpty || _ownProfile.IsWanted))
            Transmit();
    }

    public void Close(string reason)
    {
        AbsentSince ??= network.Now;
        Displaced?.Close(reason);
        Backlog.Discard(reason);
        if (network.IsLeaving && Session is { IsDrained: true })
            Offers.Forget();
        Offers.OnLost();
        Session?.Close();
    }

    private bool IsOnlyMonitoring(string topic)
    {
        if (!Profile.Subscriptions.Any(static interest => interest.IsMonitor))
            return false;
        foreach (TopicInterest interest in Profile.Subscriptions)
        {
            if (interest is { IsMonitor: false, Group: null } && Topics.Matches(interest.Pattern, topic))
                return false;
        }

        return true;
    }

    private SessionMessage? TakePreamble()
    {
        bool hasMessages = _unsent.Count > 0 || Backlog.HasUnsent || Offers.HasUnsent;
        if (_unconfirmedVersion is not null || (!_hasGreeted && (hasMessages || _ownProfile.IsWanted)))
        {
            long known = _unconfirmedVersion ?? (HasStaleProfile ? 0 : Profile.Version);
            (_hasGreeted, _unconfirmedVersion) = (true, null);
            return new SessionMessage.Greeting(network.Journal.Id, known);
        }

        if (id == network.Self || _ownProfile.Take(hasMessages) is not { } update)
            return null;
        if (_ownProfile.IsWanted)
            Session?.RequestAcknowledgement();
        return update;
    }

    private SessionMessage.Request? TakeRequest()
    {
        if (_unsent.Count == 0)
            _backloggedSince = null;
        while (_unsent.First?.Value is { } request)
        {
            _unsent.RemoveFirst();
            if (IsTooLate(request))
            {
                request.Owner.OnLineBusy(request);
                continue;
            }

            (PeerId, long?) process = (id, Session?.ServerRun);
            if ((!request.SentTo.IsEmpty && request.SentTo.Contains(process)) || !request.Call.TrySend())
            {
                network.WakeAt(network.Now);        // the next review finds that no member awaits it
                continue;
            }

            _sent.Add(request.Id, request);
            (request.IsSent, request.SentTo) = (true, request.SentTo.Push(process));
            return new(request.Id, request.Deadline - network.Now, Readable(request.Call.Payload));
        }

        return null;
    }

    // While requests queue for a line that is working, sending each just before its deadline would let none of them succeed.
    private bool IsTooLate(PendingRequest request)
    {
        if (_unsent.Count == 0 || !IsHealthy)
        {
            _backloggedSince = null;
            return false;
        }

        TimeSpan now = network.Now, margin = request.Call.Options.Timeout / 4;
        return now - (_backloggedSince ??= now) > margin && request.Deadline - now < margin;
    }

    private void Transmit()
    {
        if (IsPresent)
            (Session ??= network.Sessions.Open(id, this)).TransmitSoon();
    }
}
