using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>One run of a member in the <see cref="ServiceDirectory"/>: its profile, the messages that wait for it, and the session to it.</summary>
internal sealed class MemberQueue(NetworkContext network, PeerId id, MemberProfile profile) : ISessionClient
{
    public const string Restarted = "it has restarted";

    private const int MaxWithdrawn = 256;

    private readonly ProfileDelivery _ownProfile = new(network);
    private long? _unconfirmedVersion;
    private MonotonicTime? _unhealthySince;
    private bool _hasGreeted;
    private int _turn;

    public PeerId Id => id;

    public MemberProfile Profile { get; set; } = profile;

    /// <summary>The patterns of the handlers that it has withdrawn most recently, also in its previous run.</summary>
    public (string Pattern, MonotonicTime At)[] Withdrawn { get; private set; } = [];

    public string Label => MemberLabel.Of(id, Profile.Name);

    public AssignedRequests Requests => field ??= new(network, this);

    public MemberOffers Offers => field ??= new(network, this);

    public ExactInterests Interests => field ??= new(network, this);

    public ClientSession? Session { get; private set; }

    /// <summary>
    /// The run that this one replaced, kept as absent until this one has answered. If a member restarts with its clock set back, an announcement
    /// of its dead run can displace the live one for a while, whose backlog and session must survive that.
    /// </summary>
    public MemberQueue? Displaced { get; set; }

    public MonotonicTime? AbsentSince { get; private set; }

    /// <summary>When this peer learned that it has stopped or disconnected; null if it is present, or has vanished without notice.</summary>
    public MonotonicTime? LeftAt { get; set; }

    /// <summary>When this peer noticed that it does not answer; null if it does, or has announced its departure.</summary>
    public MonotonicTime? UnreachableSince => LeftAt is null && !IsHealthy ? _unhealthySince ?? network.Now : null;

    /// <summary>When it last joined or returned.</summary>
    public MonotonicTime PresentSince { get; private set; } = MonotonicTime.Start;

    public bool IsPresent => AbsentSince is null;

    public bool IsSuspected { get; set; }

    /// <summary>Orders the members by when this peer last opened a tunnel to them.</summary>
    public long LastOpening { get; set; }

    /// <summary>Whether the member is present and not suspected, and no packet to it is overdue.</summary>
    public bool IsHealthy => IsPresent && !IsSuspected && Session is not { Retries: > 0 };

    public bool IsIdle => Requests.Load == 0 && IsFlushed && !Offers.AwaitsReceipts;

    public bool AwaitsReplies => Requests.AwaitsReplies || Backlog.AwaitsList;

    /// <summary>
    /// The incarnation of the member's announcements. A new one means that it has rejoined, and may have lost its end of the session.
    /// </summary>
    public long Incarnation
    {
        get;
        set
        {
            if (value != field && HasNothingInFlight && Session is { Tunnels.IsEmpty: true })
                Session.Close();
            field = value;
        }
    }

    public bool IsFlushed => !IsPresent || (Backlog.IsEmpty && !Offers.HasUnsent);

    /// <summary>Whether requests went to a later run before it was known. Their replies can arrive after it has displaced this one.</summary>
    public bool AwaitsLaterRun => HasStaleProfile && Requests.AwaitsReplies;

    public bool HasOnlyMonitorBacklog => Backlog.IsOnlyForMonitors && !Offers.HasUnsent;

    bool ISessionHandler.ExtendsFlush => true;

    bool ISessionClient.IsPresent => IsPresent || AwaitsLaterRun;

    private TopicBacklog Backlog => field ??= new(network, this);

    private bool HasNothingInFlight => !AwaitsReplies && Backlog.IsAcknowledged;

    // The third retry comes after seven seconds, so a lost packet or a change of route does not end the backpressure.
    private bool IsResponding => IsPresent && Session is not { Retries: >= 3 };

    private bool PacesPublishers => IsResponding && !HasStaleProfile && !Backlog.IsStalled;

    private bool NeedsSession => Requests.Load > 0 || !Backlog.IsEmpty || _ownProfile.IsWanted;

    private bool HasStaleProfile => Session?.ServerRun is { } run && run != Profile.Run;

    /// <summary>Whether the run that the profile describes has answered since the given time.</summary>
    public bool HasAnsweredSince(MonotonicTime time) =>
        Session is { } session && session.ServerRun == Profile.Run && session.ActiveAt >= time;

    public bool Matches(To to) => to.Matches(id, Profile);

    public bool IsInGroup(string group) => Profile.Subscriptions.Any(interest => Topics.Comparer.Equals(interest.Group, group));

    /// <summary>When it last withdrew a handler of a topic; null if that is not known.</summary>
    public MonotonicTime? WithdrawalOf(string topic) =>
        Withdrawn.Where(one => Topics.Matches(one.Pattern, topic)).Max(one => (MonotonicTime?)one.At);

    /// <summary>Records which of these patterns the current profile lacks.</summary>
    public void NoteWithdrawn(IEnumerable<string> patterns)
    {
        if (patterns.Except(Profile.Handlers.Select(handler => handler.Pattern), Topics.Comparer).ToArray() is [_, ..] gone)
            Withdrawn = [.. Withdrawn.Concat(gone.Select(pattern => (pattern, network.Now))).TakeLast(MaxWithdrawn)];
    }

    public void Publish(Publication publication, long after, bool isReplay)
    {
        Backlog.Add(publication, after, isReplay, IsOnlyMonitoring(publication.Payload.Topic), PacesPublishers);
        Transmit();
    }

    /// <inheritdoc cref="TopicBacklog.ReportSequences" />
    public void ReportSequences(long after) => Backlog.ReportSequences(after);

    /// <inheritdoc cref="TopicBacklog.AddDenied(Publication)" />
    public void AddDenied(Publication publication) => Backlog.AddDenied(publication);

    public void OnRosterChanged()
    {
        Offers.ReturnUnsent();
        Backlog.OnRosterChanged();
        if (Backlog.HasUnsent)
            Transmit();
    }

    public void Offer(GroupOffer offer)
    {
        Offers.Add(offer);
        Transmit();
    }

    public void SendProofs()
    {
        if (Offers is { AwaitsReceipts: true, HasUnsent: true })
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

    public ClientSession OpenSession() => Session ??= network.Sessions.Open(id, this);

    /// <summary>Lets the session take the queued messages, and opens one if necessary.</summary>
    public void Transmit()
    {
        if (IsPresent)
            OpenSession().TransmitSoon();
    }

    /// <summary>Takes the next message for the session. Requests, publications and messages for groups take turns, so none can starve.</summary>
    public SessionMessage? TakeNext(long segment)
    {
        Backlog.OnPreviousWritten(segment);
        _ownProfile.OnPreviousWritten(segment);
        if (TakePreamble() is { } preamble)
            return preamble;
        if (Requests.TakeCancellation() is { } cancellation)
            return cancellation;
        // Publications are replayed when the profile of the new run arrives, so sending them now would deliver them twice.
        if (HasStaleProfile)
            return Requests.Take();
        SessionMessage? next = null;
        for (var i = 0; i < 3 && next is null; i++)
        {
            _turn = (_turn + 1) % 3;
            next = _turn == 0 ? Requests.Take() : _turn == 1 ? Backlog.Take() : Offers.Take();
        }

        return next;
    }

    public void OnMessage(SessionMessage message, MonotonicTime sentAt)
    {
        switch (message)
        {
            case SessionMessage.Reply m: Requests.OnReply(m); break;
            case SessionMessage.GroupReceipt m: Offers.OnReceipt(m); break;
            case SessionMessage.SubscriptionList m: Backlog.OnList(m); break;
            case SessionMessage.InterestChanges m: OnInterests(m); break;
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
        Session = null;
        _hasGreeted = false;
        _unconfirmedVersion = null;
        Requests.OnSessionLost();
        Backlog.OnSessionLost();
        Interests.OnSessionLost();
        _ownProfile.OnSessionLost();
        Offers.OnLost();
        network.WakeAt(network.Now);
    }

    public void SetPresent(bool isPresent)
    {
        AbsentSince = isPresent ? null : network.Now;
        LeftAt = isPresent ? null : LeftAt;
        if (isPresent)
            PresentSince = network.Now;
        else
            Offers.OnLost();
        Session?.Wake();
        OnTick();
    }

    public void OnTick()
    {
        _unhealthySince = IsHealthy ? null : _unhealthySince ?? network.Now;
        if (!PacesPublishers)
            Backlog.StopPacing();
        if (!IsHealthy)
            Offers.ReturnUnsent();
        SendProofs();
        if (Session is null && NeedsSession)
            Transmit();
    }

    public void Close(string reason)
    {
        AbsentSince ??= network.Now;
        Displaced?.Close(Restarted);
        Backlog.Discard(reason);
        Interests.Clear();
        if (network.IsLeaving && Session is { IsDrained: true })
            Offers.Forget();
        Offers.OnLost();
        Session?.Close();
    }

    // A member whose patterns keep changing would otherwise keep the session open for ever.
    private void OnInterests(SessionMessage.InterestChanges changes)
    {
        Interests.Apply(changes);
        if (Interests.IsUnused && IsIdle && Session is { IsDrained: true, Tunnels.IsEmpty: true })
            Session.Close();
    }

    private bool IsOnlyMonitoring(string topic)
    {
        if (!Profile.Subscriptions.Any(static interest => interest.IsMonitor))
            return false;
        foreach (TopicInterest interest in Profile.Subscriptions)
        {
            if (interest is { IsMonitor: false, Group: null } && Topics.Matches(interest.Pattern, topic))
                return !Interests.MayPace(topic);
        }

        return true;
    }

    private SessionMessage? TakePreamble()
    {
        bool hasMessages = Requests.HasUnsent || Backlog.HasUnsent || Offers.HasUnsent;
        bool owesGreeting = !_hasGreeted && (hasMessages || _ownProfile.IsWanted);
        if (_unconfirmedVersion is not null || owesGreeting)
        {
            long known = _unconfirmedVersion ?? (HasStaleProfile ? 0 : Profile.Version);
            _hasGreeted = true;
            _unconfirmedVersion = null;
            return new SessionMessage.Greeting(network.Journal.Id, known);
        }

        if (hasMessages && !HasStaleProfile && Interests.TakeRequest() is { } follow)
            return follow;
        if (id == network.Self || _ownProfile.Take(hasMessages) is not { } update)
            return null;
        if (_ownProfile.IsWanted)
            Session?.RequestAcknowledgement();
        return update;
    }
}
