using System.Text;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Serves one client's session: delivers its publications, runs its requests and queues the replies.</summary>
internal sealed class IncomingMessages(NetworkContext network, LocalEndpoints endpoints, ServiceDirectory directory, ServerSession session)
    : ISessionServer
{
    private static readonly TimeSpan MaxReplyMargin = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<long, Request> _running = [];
    private readonly Dictionary<long, UnreadMessage> _unread = [];
    private readonly ReplyQueue _replies = new(() => network.Now);
    private HandBacks? _handBacks;
    private Subscription[] _listed = [];
    private long? _journal;
    private long? _knownVersion;        // of this peer's profile at the client; null if it cannot read a profile
    private long? _awaitedVersion;      // of the profile without handlers, until the client has confirmed it
    private InterestFeed? _feed;
    private (bool IsReachable, long? Run) _presence;
    private int _departures;        // how often the client has left or restarted; subscriptions read it from their own threads

    public bool HasWork => _running.Count + _unread.Count > 0;

    public bool IsIdle => !HasWork && !AwaitsConfirmation;

    public bool ExtendsFlush => !IsIdle;

    public long QueuedBytes => _replies.Bytes;

    // The greeting comes first, and the client's name is set after this object has been created.
    private bool AwaitsConfirmation => _awaitedVersion is not null && (!session.IsConfirmed || _journal is not null);

    private RemotePublisher Publisher => field ??= new(session.Peer, session.ClientName, _journal ?? 0);

    /// <summary>Queues the result that a handler or subscription reported from its own thread.</summary>
    public void OnHandled(Handled handled)
    {
        SessionMessage outcome = handled.Outcome;
        Request? request = null;
        if (outcome is not SessionMessage.Reply reply)
            OnSettled((SessionMessage.GroupReceipt)outcome);
        else if (_running.Remove(reply.Id, out request))
            network.Context.Count(MessagingEvent.Served);
        else
            return;
        if (outcome is SessionMessage.GroupReceipt { Outcome: GroupOutcome.HandedBack } receipt && !handled.IsOrphaned)
        {
            if (session.IsClosed)
            {
                network.Context.ReportDropped("a subscription group", 1, $"their publisher {Publisher.Label} has left, and cannot pass them on");
            }
            else
            {
                _handBacks ??= new(session);
                _handBacks.Add(receipt);
            }
        }

        endpoints.Refresh(mustAnnounce: false);     // the outcome may have overtaken that notification
        Send(outcome, request?.Deadline);
    }

    /// <summary>
    /// Notifies the client that this peer takes no more work, like a GOAWAY frame in HTTP/2. The client's confirmation follows
    /// everything that it sent before, so no request is in flight when this peer leaves.
    /// </summary>
    public void OnDraining()
    {
        if (session.HasOwnProtocol || network.Profile is not { } profile || _knownVersion >= profile.Version)
            return;
        if (!directory.IsReachable(session.Peer) && !directory.MayLackClients)
            return;
        _awaitedVersion = profile.Version;
        SendProfile(profile);
        session.RequestAcknowledgement();
    }

    /// <summary>Notices a client that has left or restarted while subscription groups still have its messages.</summary>
    public void ReviewPublisher()
    {
        if (_unread.Count == 0)
            return;
        (bool wasReachable, long? run) = _presence;
        _presence = FindPresence();
        bool hasLeft = wasReachable && !_presence.IsReachable;
        bool hasRestarted = run is not null && run != _presence.Run;
        if (hasLeft || hasRestarted)
            Interlocked.Increment(ref _departures);
    }

    public void OnTimer()
    {
        foreach (Request request in _running.Values.ToArray())
        {
            if (session.IsDue(request.Deadline!.Value))
                Cancel(request.Id);
            else if (request.Node is not null && session.IsDue(request.ReplyBy!.Value))
                request.Handler.Shed(request);
        }
    }

    public SessionMessage? TakeNext(long segment)
    {
        SessionMessage? next = _feed?.Take(endpoints.Snapshot, isBulk: false) ?? _replies.Take() ?? TakeFollowedProfile();
        _handBacks?.OnTaken(next, segment);
        return next;
    }

    public SessionMessage? TakeBulk() => endpoints.IsDraining ? null : _feed?.Take(endpoints.Snapshot, isBulk: true);

    public void OnMessage(SessionMessage message, MonotonicTime sentAt)
    {
        switch (message)
        {
            case SessionMessage.Publish m when IsDenied(session.Peer, m.Payload.Topic):
                endpoints.Subscriptions.OnSkipped(
                    new SessionMessage.Skipped(m.Payload.Topic, 1) { Scope = (m.After, m.Version, m.Age, m.Age) }, Publisher, sentAt);
                break;
            case SessionMessage.Publish m: endpoints.Subscriptions.Deliver(m, Publisher, sentAt); break;
            case SessionMessage.Request m: OnRequest(m, sentAt); break;
            case SessionMessage.GroupMessage m: OnGroupMessage(m, sentAt); break;
            case SessionMessage.GroupProof { Proof.IsEmpty: true }: Interlocked.Increment(ref _departures); break;
            case SessionMessage.GroupProof m: OnProof(m); break;
            case SessionMessage.Skipped m: endpoints.Subscriptions.OnSkipped(m, Publisher, sentAt); break;
            case SessionMessage.Cancel m: Cancel(m.Id); break;
            case SessionMessage.Greeting m: OnGreeting(m); break;
            case SessionMessage.ProfileUpdate m: network.OnProfile(session.Peer, m.Profile); break;
            case SessionMessage.FollowInterests m: OnFollow(m); break;
            case SessionMessage.ListSubscriptions m: OnList(m); break;
            case SessionMessage.Positions m:
                endpoints.Subscriptions.OnPositions(_listed, m, Publisher, sentAt);
                _listed = [];
                break;
        }
    }

    public void OnClosed()
    {
        Interlocked.Increment(ref _departures);
        if (_feed is not null)
            endpoints.Announced -= session.TransmitSoon;
        Array.ForEach([.. _running.Keys], Cancel);
        if (_handBacks?.CountUnacknowledged() is > 0 and var lost)
            network.Context.ReportLost("a subscription group", lost, $"their publisher {Publisher.Label} did not take back {lost} unread ones");
    }

    private bool IsDenied(PeerId publisher, string topic) =>
        network.Access?.Deny(publisher, Permission.Publish, network.Self, Permission.Subscribe, topic) is not null;

    private MeshException? DenyRequest(string topic) => topic != ServiceNames.Administration
        ? network.Access?.Deny(session.Peer, Permission.Call, network.Self, Permission.Serve, topic)
        : network.Access is { } access ? access.DenyNonAdmin(session.Peer, network.OwnName!)
        : new(MeshErrors.Forbidden, "the network is not managed");

    private void OnGreeting(SessionMessage.Greeting greeting)
    {
        _journal = greeting.Publisher;
        _knownVersion = Math.Max(greeting.KnownVersion, _knownVersion ?? 0);
        if (!(greeting.KnownVersion >= _awaitedVersion))
            return;
        _awaitedVersion = null;
        session.RequestAcknowledgement();
    }

    private void OnFollow(SessionMessage.FollowInterests request)
    {
        if (_feed is not null)
            return;
        _feed = new(request.KnownVersion, network.IsFallback);
        endpoints.Announced += session.TransmitSoon;
    }

    // The client uses new patterns once it has their profile, whose announcement can be a second late.
    private SessionMessage? TakeFollowedProfile()
    {
        if (network.Profile is not { } profile || _feed?.Version != profile.Version || !(profile.Version > _knownVersion))
            return null;
        SendProfile(profile);
        return _replies.Take();
    }

    private void OnRequest(SessionMessage.Request message, MonotonicTime sentAt)
    {
        TimeSpan timeout = message.Timeout < CallOptions.MaxTimeout ? message.Timeout : CallOptions.MaxTimeout;
        MonotonicTime deadline = sentAt + timeout;
        if (session.IsDue(deadline) || _running.ContainsKey(message.Id))
            return;
        if (message.Payload.Topic == ServiceNames.Ping)
        {
            Send(new SessionMessage.Reply(message.Id, network.IsFallback ? ReplyStatus.NoHandler : ReplyStatus.Ok));
            return;
        }

        if (DenyRequest(message.Payload.Topic) is { } denied)
        {
            Send(new SessionMessage.Reply(message.Id, ReplyStatus.Forbidden, Body: Encoding.UTF8.GetBytes(denied.Message)));
            return;
        }

        RequestHandler? handler = endpoints.FindHandler(message.Payload.Topic);
        if (handler is null || QueuedBytes > network.Context.Settings.BacklogBytes || _replies.ExpectedWait > timeout / 2)
        {
            Send(new SessionMessage.Reply(message.Id, handler is null ? ReplyStatus.NoHandler : ReplyStatus.Busy));
            return;
        }

        // The deadline here is late by the time that the request took, and the reply takes as long again.
        Request request = new(
            this, message.Id, handler, new Delivery(message.Payload, session.Peer, session.ClientName, network.Name, network.Context))
        {
            Outcomes = network.Outcomes,
            Timeout = timeout,
            Deadline = deadline,
            ReplyBy = deadline - session.RoundTrip - (timeout / 20 < MaxReplyMargin ? timeout / 20 : MaxReplyMargin),
        };
        _running.Add(message.Id, request);
        handler.Start(request);
        if (request.Node is not null)
            session.WakeAt(request.ReplyBy);
    }

    private void OnGroupMessage(SessionMessage.GroupMessage message, MonotonicTime sentAt)
    {
        if (_unread.ContainsKey(message.Id))
            return;
        bool isPassedOn = !message.Proof.IsEmpty;
        GroupProofs.Origin? origin =
            isPassedOn && network.Allows(session.Peer, Permission.Subscribe, message.Payload.Topic) ? network.Proofs.TryAccept(message) : null;
        if ((isPassedOn ? origin?.Publisher : Publisher) is not { } publisher || IsDenied(publisher.Id, message.Payload.Topic))
        {
            network.Proofs.Release(origin);
            Send(new SessionMessage.GroupReceipt(message.Id, GroupOutcome.Refused, null));
            return;
        }

        if (_unread.Count == 0)
            _presence = FindPresence();
        int departures = _departures;
        UnreadMessage unread = new(network, message, IsOrphaned) { Origin = origin };
        _unread[message.Id] = unread;
        endpoints.Subscriptions.Deliver(message, publisher, sentAt, Settle, unread);

        void Settle(SessionMessage outcome) => network.Outcomes.Add(new Handled(this, outcome, IsOrphaned()));

        bool IsOrphaned() => Volatile.Read(ref _departures) != departures;
    }

    private void OnProof(SessionMessage.GroupProof message)
    {
        _unread.GetValueOrDefault(message.Id)?.Proof ??= message.Proof.ToArray();

        // A leaf notices the crash of a publisher only if it follows that member.
        if (directory.IsLeaf && !directory.Absent.MayWant)
            directory.Learn(session.Peer, topic: null);
    }

    private void OnSettled(SessionMessage.GroupReceipt receipt)
    {
        if (_unread.Remove(receipt.Id, out UnreadMessage? unread) && receipt.Outcome != GroupOutcome.Taken)
            network.Proofs.Release(unread.Origin);
    }

    private (bool, long?) FindPresence() => (directory.IsReachable(session.Peer), directory.Find(session.Peer)?.Profile.Run);

    private void OnList(SessionMessage.ListSubscriptions query)
    {
        MonotonicTime now = network.Now;
        _listed = endpoints.Subscriptions.List(query);
        _replies.AddUrgent(
            new SessionMessage.SubscriptionList([.. _listed.Select(one => (one.Pattern, one.Version, now - (one.StartedAt ?? now)))]),
            _listed.Sum(one => one.Pattern.Length));
        session.OnReplied();
    }

    private void Report(SessionMessage outcome) => network.Outcomes.Add(new Handled(this, outcome));

    // The client may react to the reply by using a subscription or handler that was just opened, or must learn that one is gone.
    private void Send(SessionMessage outcome, MonotonicTime? deadline = null)
    {
        if (session.IsClosed)
            return;
        if (network.Profile is { } profile && profile.Version > _knownVersion)
            SendProfile(profile);
        if (outcome is SessionMessage.Reply { Status: not (ReplyStatus.Busy or ReplyStatus.NoHandler) } reply)
            _replies.Add(reply, deadline ?? MonotonicTime.MaxValue);
        else
            _replies.AddUrgent(outcome);
        session.OnReplied();
        if (endpoints.IsDraining && IsIdle)
            session.RequestAcknowledgement();
    }

    private void SendProfile(MemberProfile profile)
    {
        _knownVersion = _knownVersion is null ? null : profile.Version;
        _replies.AddUrgent(new SessionMessage.ProfileUpdate(profile));
    }

    private void Cancel(long id)
    {
        if (_running.Remove(id, out Request? request))
            request.Handler.Cancel(request);
        else
            _replies.Cancel(id);
    }

    /// <summary>To the messaging actor: a handler has finished, or a subscription has settled a message of its group.</summary>
    /// <param name="Outcome">The reply or receipt.</param>
    /// <param name="IsOrphaned">Whether the publisher had left, so that the subscription has already reported an unread message as lost.</param>
    public sealed record Handled(IncomingMessages Server, SessionMessage Outcome, bool IsOrphaned = false) : IDeadLetterSuppression;

    private sealed class Request(IncomingMessages server, long id, RequestHandler handler, Delivery delivery) : HandlerRun(handler, delivery)
    {
        public long Id => id;

        public override void Complete(SessionMessage.Reply reply) => server.Report(reply with { Id = id });
    }
}
