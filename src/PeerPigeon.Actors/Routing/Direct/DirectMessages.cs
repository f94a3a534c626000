using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>
/// Sends this peer's direct messages and retries them until they are acknowledged or time out. Each retry uses another first hop and a new frame id,
/// and keeps the message id. A message waits for its recipient's key, unless the recipient is known to have none.
/// </summary>
internal sealed class DirectMessages
{
    private const int CopiesOfLateAttempts = 2;
    private const int UncheckedSizeLimit = 128 * 1024;
    private const string LegacyCaveat =
        "; if it is a PeerPigeon 1.1.3 peer without a native neighbour, the message may have arrived, but nothing can confirm that";

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private readonly MeshContext _mesh;
    private readonly Neighbours _neighbours;
    private readonly KnownRoutes _routes;
    private readonly OwnFrames _frames;
    private readonly RoutedFrames _routed;
    private readonly RouteSearches _searches;
    private readonly LinkQueues _queues;
    private readonly MemberInquiries _members;
    private readonly PublisherBackpressure _backpressure;
    private readonly MessageEncryption _encryption;
    private readonly IActorClock _clock;
    private readonly RouterSettings _settings;
    private readonly SortedDictionary<FrameId, PendingMessage> _pending = [];
    private readonly RecentPeers _keyless;
    private readonly RecentPeers _legacy;
    private long _accepted;

    /// <param name="searches">Searches for routes, and limits the traffic to unreachable members.</param>
    public DirectMessages(RouterContext context, RoutedFrames routed, RouteSearches searches)
    {
        _mesh = context.Mesh;
        _neighbours = context.Neighbours;
        _routes = context.Routes;
        _frames = context.Frames;
        _members = context.Members;
        _backpressure = context.Backpressure;
        _encryption = context.Encryption;
        _clock = context.Clock;
        _routed = routed;
        _searches = searches;
        _queues = _mesh.Sending.Queues;
        _settings = _mesh.Settings.Router;
        _keyless = new(_settings.Routes, _settings.SeenWindow, _clock.Now);
        _legacy = new(_settings.Routes, _settings.SeenWindow, _clock.Now);
        routed.NoNextHop += OnNoNextHop;
        routed.Handed += OnHanded;
        searches.Reachable += OnReachable;
    }

    /// <summary>Starts sending a message. The publisher always gets a reply, now or later.</summary>
    public void Send(PublishDirect command, IActorRef replyTo)
    {
        command = command with { To = AddressOf(command.To) };
        if (_pending.Count >= _settings.PendingDirect)
        {
            replyTo.Tell(new PublishFailed(
                MeshErrors.Busy,
                $"{_pending.Count} direct messages (direct-message.pending) are waiting for an acknowledgement; await some of them first"));
            return;
        }

        if (command.Options.AllowLegacyEncryption && _encryption.HasLegacyKey(command.To))
        {
            command = command with { Options = command.Options with { RequireEncryption = true } };
        }
        else if (command.Options.RequireEncryption && _encryption.IsImpossible(command.To))
        {
            replyTo.Tell(NotEncrypted(command.To));
            return;
        }

        MonotonicTime now = _clock.Now;
        var pending = new PendingMessage(command, replyTo, now + _settings.AcknowledgeTimeout)
        {
            Number = _accepted++, MustSign = HasKey(command.To), Salt = _frames.NewId(),
        };

        // Another actor learns the keys, so a frame made before this check could be in clear although the check finds a key.
        bool mustWait = MustWait(pending, now);
        pending.Message = IdOf(command, pending.Salt);
        GossipFrame? frame = Make(command, pending.Message, pending.Salt);
        if ((CheckUncompressedSize(command) ?? (frame is null ? null : OwnFrames.CheckSize(frame))) is { } tooLarge)
        {
            replyTo.Tell(tooLarge);
            return;
        }

        if (!_clock.IsRunning("direct"))
            _clock.Every("direct", Tick, Check);
        _mesh.Counters.CountPublished();
        _pending.Add(pending.Message, pending);
        Count(RoutingEvent.DirectSent);
        Attempt(pending, mustWait ? null : frame, first: null, now);

        // Without a known route, search at once instead of after the first attempt has failed. A fetched announcement brings its route.
        bool isFetching = pending.AwaitsKey && _members.MayOmit(command.To);
        if (!pending.IsOnLink && !isFetching && _routes.NextHopsTo(command.To).IsEmpty)
            _searches.Search(command.To);
    }

    /// <summary>Sends the waiting messages whose recipient has announced its key, or is now known to have none.</summary>
    /// <param name="to">Selects the messages to one recipient; null for all.</param>
    public void SendWaiting(PeerId? to = null)
    {
        MonotonicTime now = _clock.Now;
        foreach (PendingMessage pending in InOrder(pending => pending.AwaitsKey && to?.SameBytes(pending.Command.To) != false))
        {
            if (!MustWait(pending, now))
                Attempt(pending, frame: null, first: null, now);
        }
    }

    /// <summary>Handles an acknowledgement, a report of delivery to a legacy peer, or the response to a search.</summary>
    public void OnNotice(GossipFrame frame, SignatureCheck signature, PeerId via)
    {
        if (!RouteNotice.TryRead(frame.Content, out RouteNotice? notice))
        {
            _mesh.Counters.Drop(DropReason.InvalidContent);
            return;
        }

        switch (notice)
        {
            case RouteNotice.Arrived { Message: var message } when _pending.TryGetValue(message, out PendingMessage? pending)
                && pending.Command.To.SameBytes(frame.From):
                OnArrived(pending, frame, signature, via);
                break;
            case RouteNotice.Handed { Message: var message, To: var to } when _pending.TryGetValue(message, out PendingMessage? pending)
                && pending.Command.To.SameBytes(to):
                if (MustSign(pending) || (frame.IsSigned && !signature.IsVerified))
                    _mesh.Counters.Drop(DropReason.ForgedAcknowledgement);
                else
                    OnHanded(message, to);
                break;
            case RouteNotice.Found found when _searches.OnFound(found):
                OnFound(found.Peer, via);
                break;
        }
    }

    /// <summary>Fails all pending messages.</summary>
    public void FailAll(PublishFailed reason)
    {
        foreach (PendingMessage pending in _pending.Values)
            pending.ReplyTo.Tell(reason);
    }

    // Completes, fails or retries each message whose deadline has passed.
    private void Check()
    {
        MonotonicTime now = _clock.Now;
        SendWaiting();
        foreach (PendingMessage pending in _pending.Values.ToArray())
        {
            PeerId to = pending.Command.To;
            if (pending.UnverifiedAckAt is { } weak && weak + _settings.RetryAfter <= now)
            {
                (pending.HasUnverifiedAck ? _keyless : _legacy).Add(to, now);
                Complete(pending, pending.HasUnverifiedAck);
            }
            else if (pending.Deadline <= now || HasSearchFailed(pending, now))
                Fail(pending);
            else if (pending.NextAt <= now && !IsQueued(pending, now))
            {
                if (pending.UnverifiedAckAt is null)
                    _searches.Search(to);
                Attempt(pending, frame: null, first: null, now);
            }
        }

        if (_pending.Count == 0)
            _clock.Cancel("direct");
    }

    // A message waits for its share of the searches, even if the earlier ones have failed.
    private bool HasSearchFailed(PendingMessage pending, MonotonicTime now) =>
        now - (pending.Deadline - _settings.AcknowledgeTimeout) >= _settings.RetryAfter + _settings.SearchTimeout
        && _searches.HasFailed(pending.Command.To) && IsUnknown(pending);

    // Near its deadline a message is retried anyway, in case it was lost and the queue holds other traffic.
    private bool IsQueued(PendingMessage pending, MonotonicTime now)
    {
        bool mayWait = pending.Attempts > 0 && now + (2 * _settings.RetryAfter) < pending.Deadline;
        return mayWait && (_queues.IsLineQueued || _queues.IsQueuedFor(pending.Command.To));
    }

    private bool MustWait(PendingMessage pending, MonotonicTime now) =>
        pending.Attempts == 0 && _mesh.Ports.Cipher is not null && !_encryption.HasKey(pending.Command.To) && !HasNoKey(pending, now);

    // Whether the recipient is known to be unable to decrypt.
    private bool HasNoKey(PendingMessage pending, MonotonicTime now)
    {
        PeerId to = pending.Command.To;
        if (_neighbours.Find(to) is { } link)
            return link.IsNative ? !link.OpensMessages : !link.IsSealed;
        if (_members.Find(to) is { } member)
            return !member.Capabilities.Contains(Capabilities.Hpke) && (member.IsProven || !HasKey(to));
        if (HasKey(to))
            return false;
        if (_keyless.Contains(to, now) || _legacy.Contains(to, now))
            return true;

        // An unsigned frame or a neighbour's search reply proves nothing, so an announcement or a signed reply gets time to contradict it.
        bool hasWaited = now - (pending.Deadline - _settings.AcknowledgeTimeout) >= _settings.RetryAfter;
        return hasWaited && _routes.Knows(to) && !_routes.IsKeyed(to);
    }

    private PendingMessage[] PendingTo(PeerId peer) => InOrder(pending => pending.Command.To.SameBytes(peer));

    private PendingMessage[] InOrder(Func<PendingMessage, bool> isSelected) =>
        _pending.Count == 0 ? [] : [.. _pending.Values.Where(isSelected).OrderBy(pending => pending.Number)];

    // The first frame has the message's id, because it may go to a legacy neighbour under that id and must keep its signature.
    // Ids travel in clear, so the id of an encrypted message must not depend on its content: a forwarder could test guesses against it.
    private FrameId IdOf(PublishDirect command, FrameId salt) =>
        IsEndToEnd(command) || _encryption.IsPrivate ? salt : NumberCommitment.IdOf(command.Content, salt);

    // The key may have arrived since the message was accepted.
    private void RenewId(PendingMessage pending)
    {
        _pending.Remove(pending.Message);
        pending.Message = IdOf(pending.Command, pending.Salt);
        _pending.Add(pending.Message, pending);
    }

    private bool IsEndToEnd(PublishDirect command) => command.Options.RequireEncryption || _encryption.IsRequired(command.To);

    // A peer that supports encryption gets only encrypted messages. Returns null while its key is not yet known.
    private GossipFrame? Make(PublishDirect command, FrameId message, FrameId? salt)
    {
        RawJson? sealedContent = IsEndToEnd(command)
            ? _encryption.Seal(command.To, message, command.Content)
                ?? (command.Options.AllowLegacyEncryption ? _encryption.SealForLegacy(command.To, command.Content) : null)
            : _encryption.SealForMembers(message, command.To, command.Content);
        return sealedContent is { } content
            ? _frames.Make(Subtypes.DirectMessage, content, command.To, message, given: salt)
            : null;
    }

    // Checks the uncompressed size: compression could fit more into a frame than the recipient accepts.
    private PublishFailed? CheckUncompressedSize(PublishDirect command) => command.Content.Utf8.Length < UncheckedSizeLimit
        ? null
        : OwnFrames.CheckSize(_frames.Make(Subtypes.DirectMessage, command.Content, command.To));

    private PublishFailed NotEncrypted(PeerId to) => new(
        MeshErrors.NotEncrypted,
        _mesh.Ports.Cipher is null
            ? "this peer has no key, because it has an explicit id (PeerId, --peer-id); omit the id, or send without RequireEncryption"
            : $"peer {to} has announced no key for messages: legacy peers and peers with an explicit id never do; "
            + "omit RequireEncryption if others may read the message");

    private PublishFailed KeyNotReceived(PeerId to) => new(
        MeshErrors.NotEncrypted,
        $"the key of peer {to} did not arrive within {_settings.AcknowledgeTimeout.TotalSeconds:0.###} s (direct-message.acknowledge-timeout), "
        + "so nothing was sent; try again when it is among the members, which needs a path of native peers");

    private void Attempt(PendingMessage pending, GossipFrame? frame, PeerId? first, MonotonicTime now)
    {
        pending.AwaitsKey = MustWait(pending, now);
        if (pending.AwaitsKey)
        {
            pending.NextAt = now + _settings.RetryAfter;
            if (_members.MayOmit(pending.Command.To))
                _members.Fetch(pending.Command.To);
            return;
        }

        pending.IsHeld = !_searches.TrySend(pending.Command.To);
        pending.NextAt = pending.IsHeld ? now : now + _settings.RetryAfter;
        if (pending.IsHeld)
            return;
        if (frame is null && pending.Attempts == 0)
            RenewId(pending);
        if ((frame ?? Make(pending.Command, pending.Message, pending.Attempts == 0 ? pending.Salt : null)) is not { } next)
            return;

        if (frame is null && OwnFrames.CheckSize(next) is { } tooLarge)
        {
            _pending.Remove(pending.Message);
            pending.ReplyTo.Tell(tooLarge);
            return;
        }

        int attempt = pending.Attempts;
        pending.Attempts++;
        int copies = attempt < 2 ? 1 : CopiesOfLateAttempts;
        if (attempt > 0)
            Count(RoutingEvent.DirectRetried);
        pending.IsOnLink = attempt == 0 && _routed.TrySendOnDemand(next);
        if (pending.IsOnLink)
            return;
        // Sending a copy to a neighbour may already complete the message.
        for (var copy = 0; copy < copies && _pending.ContainsKey(pending.Message); copy++)
            _routed.Send(copy == 0 ? next : Make(pending.Command, pending.Message, salt: null) ?? next, pending.FirstHopIndex++, first);
    }

    private bool IsUnknown(PendingMessage pending) =>
        pending is { WasFound: false, UnverifiedAckAt: null } && !_neighbours.Contains(pending.Command.To) && !_routes.Knows(pending.Command.To);

    private void Fail(PendingMessage pending)
    {
        _pending.Remove(pending.Message);
        PeerId to = pending.Command.To;
        bool isUnknown = IsUnknown(pending);
        if (!isUnknown && pending is { Attempts: 0, IsHeld: false })
        {
            pending.ReplyTo.Tell(pending.AwaitsKey ? KeyNotReceived(to) : NotEncrypted(to));
            return;
        }

        Count(isUnknown ? RoutingEvent.DirectUnknownPeer : RoutingEvent.DirectNotAcknowledged);
        string caveat = MayHaveReachedLegacyPeer(pending) ? LegacyCaveat : "";
        pending.ReplyTo.Tell(isUnknown
            ? new PublishFailed(
                MeshErrors.UnknownPeer, $"peer {to} is unknown in network '{_frames.Network}'; check the id{caveat}")
            : new PublishFailed(
                MeshErrors.NotAcknowledged,
                $"peer {to} did not acknowledge within {_settings.AcknowledgeTimeout.TotalSeconds:0.###} s (direct-message.acknowledge-timeout)"
                + caveat));
    }

    // Only a native neighbour can prove that a legacy peer has received a message.
    private bool MayHaveReachedLegacyPeer(PendingMessage pending)
    {
        bool wasSentToPossibleLegacyPeer = pending.Attempts > 0 && !MustSign(pending);
        return wasSentToPossibleLegacyPeer && !_neighbours.Contains(pending.Command.To) && _neighbours.HasLegacy;
    }

    // Every first hop has been tried without success.
    private void OnNoNextHop(GossipFrame frame)
    {
        if (frame.Message is { } message && _pending.TryGetValue(message, out PendingMessage? pending) && pending.Attempts == 1)
            _searches.Search(pending.Command.To);
    }

    private void OnFound(PeerId peer, PeerId via)
    {
        foreach (PendingMessage pending in PendingTo(peer))
        {
            pending.WasFound = true;
            if (pending.UnverifiedAckAt is null && !MustWait(pending, _clock.Now))
                Attempt(pending, frame: null, via, _clock.Now);
        }
    }

    private void OnReachable(PeerId peer)
    {
        foreach (PendingMessage pending in PendingTo(peer).Where(pending => pending.IsHeld))
            Attempt(pending, frame: null, first: null, _clock.Now);
    }

    /// <summary>
    /// Handles an acknowledgement, which is accepted if the recipient signed it. An unsigned one is accepted from a neighbour over its own link. It
    /// is also accepted from a peer with no known key if a second attempt brings no signed one, since a recipient with a key would sign.
    /// </summary>
    private void OnArrived(PendingMessage pending, GossipFrame frame, SignatureCheck signature, PeerId via)
    {
        PeerId to = pending.Command.To;
        MonotonicTime now = _clock.Now;
        if (frame.IsSigned ? !signature.IsVerified : MustSign(pending))
            _mesh.Counters.Drop(DropReason.ForgedAcknowledgement);
        else if (frame.IsSigned)
        {
            // If the first route failed, the route that worked is better, however long it is.
            _routes.Confirm(frame, via, now, mayDetour: pending.Attempts == 1);
            _keyless.Remove(to);
            _legacy.Remove(to);
            Complete(pending, acknowledged: true);
        }
        else if ((via.SameBytes(to) && _neighbours.IsNative(via)) || _keyless.Contains(to, now))
            Complete(pending, acknowledged: true);
        else
            OnUnverifiedAck(pending, acknowledged: true, now);
    }

    private void OnHanded(FrameId message, PeerId to)
    {
        if (!_pending.TryGetValue(message, out PendingMessage? pending))
            return;
        MonotonicTime now = _clock.Now;
        if ((_neighbours.Contains(to) && !_neighbours.IsNative(to)) || _legacy.Contains(to, now))
            Complete(pending, acknowledged: false);
        else
            OnUnverifiedAck(pending, acknowledged: false, now);
    }

    // A third party's report or an unsigned acknowledgement. It is accepted unless a retry over another link brings a better one from the recipient.
    private void OnUnverifiedAck(PendingMessage pending, bool acknowledged, MonotonicTime now)
    {
        pending.HasUnverifiedAck |= acknowledged;
        if (pending.UnverifiedAckAt is not null)
            return;
        pending.UnverifiedAckAt = now;
        if (pending.Attempts == 1)
            Attempt(pending, frame: null, first: null, now);
    }

    // Cached per message, so that a flood of other peers' keys cannot evict the fact while the message is pending.
    private bool MustSign(PendingMessage pending) => pending.MustSign |= HasKey(pending.Command.To);

    // Keys are bound to the lower-case id. Only a neighbour without a key is addressed in its own spelling.
    private PeerId AddressOf(PeerIdentity peer) => HasKey(peer.Id) ? peer.Id : _neighbours.SpellingOf(peer) ?? peer.Id;

    private bool HasKey(PeerId peer) => _routes.MustSign(peer) || _encryption.HasKey(peer);

    private void Complete(PendingMessage pending, bool acknowledged)
    {
        _pending.Remove(pending.Message);
        Count(acknowledged ? RoutingEvent.DirectAcknowledged : RoutingEvent.DirectHanded);
        if (acknowledged)
            MeshHistograms.AcknowledgementDuration.Record((_clock.Now - (pending.Deadline - _settings.AcknowledgeTimeout)).TotalSeconds);
        _backpressure.Reply(pending.ReplyTo, pending.Command.Options, new DirectPublished(pending.Message, _frames.Network, acknowledged));
    }

    private void Count(RoutingEvent what) => _mesh.Counters.Routing.Count(what);

    private sealed class PendingMessage(PublishDirect command, IActorRef replyTo, MonotonicTime until)
    {
        /// <summary>The value from which the id of the first frame is derived.</summary>
        public FrameId Salt { get; init; }

        public FrameId Message { get; set; }

        /// <summary>Its position among the accepted messages, which is the order in which waiting ones are sent.</summary>
        public long Number { get; init; }

        public PublishDirect Command => command;

        public IActorRef ReplyTo => replyTo;

        public MonotonicTime Deadline => until;

        public MonotonicTime NextAt { get; set; }

        public int Attempts { get; set; }

        /// <summary>Whether the recipient is known to have a key, so that only a signed acknowledgement counts.</summary>
        public bool MustSign { get; set; }

        /// <summary>The index of the first hop for the next copy.</summary>
        public int FirstHopIndex { get; set; }

        public bool WasFound { get; set; }

        /// <summary>Whether its first attempt waits for the recipient's announcement.</summary>
        public bool AwaitsKey { get; set; }

        /// <summary>Whether its next attempt waits because the recipient is unreachable.</summary>
        public bool IsHeld { get; set; }

        /// <summary>Whether its last attempt took an on-demand link.</summary>
        public bool IsOnLink { get; set; }

        /// <summary>When the first unverified acknowledgement or delivery report arrived.</summary>
        public MonotonicTime? UnverifiedAckAt { get; set; }

        public bool HasUnverifiedAck { get; set; }
    }
}
