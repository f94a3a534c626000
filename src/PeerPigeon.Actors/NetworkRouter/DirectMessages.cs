using Akka.Actor;
using Newtonsoft.Json.Linq;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Sends this peer's direct messages and retries them until they are acknowledged or time out. Each retry uses another first hop and a new frame id,
/// and keeps the message id.
/// </summary>
internal sealed class DirectMessages
{
    private const int MostSearches = 3;
    private const int SearchesForUnknown = 2;
    private const int CopiesOfLateAttempts = 2;
    private const int SurelyFits = 128 * 1024;
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private readonly MeshContext _mesh;
    private readonly Neighbours _neighbours;
    private readonly KnownRoutes _routes;
    private readonly OwnFrames _frames;
    private readonly RoutedFrames _routed;
    private readonly GossipRelay _gossip;
    private readonly PublisherAnswers _answers;
    private readonly MessageSecrecy _secrecy;
    private readonly IActorClock _clock;
    private readonly RouterSettings _settings;
    private readonly SortedDictionary<FrameId, Awaited> _awaited = [];
    private readonly RecentPeers _keyless;
    private readonly RecentPeers _legacy;

    /// <summary>Creates the sender, with no pending messages.</summary>
    /// <param name="mesh">The local peer's identity, settings and counters.</param>
    /// <param name="neighbours">The router's open links.</param>
    /// <param name="routes">Knows which peers are reachable, and which sign their frames.</param>
    /// <param name="frames">Creates the frame of each attempt.</param>
    /// <param name="routed">Sends the frames.</param>
    /// <param name="gossip">Broadcasts route searches.</param>
    /// <param name="answers">Replies to the publisher.</param>
    /// <param name="secrecy">Encrypts the messages.</param>
    /// <param name="clock">The actor's clock.</param>
    public DirectMessages(
        MeshContext mesh, Neighbours neighbours, KnownRoutes routes, OwnFrames frames,
        RoutedFrames routed, GossipRelay gossip, PublisherAnswers answers, MessageSecrecy secrecy, IActorClock clock)
    {
        (_mesh, _neighbours, _routes, _frames, _routed, _gossip, _answers, _secrecy, _clock) =
            (mesh, neighbours, routes, frames, routed, gossip, answers, secrecy, clock);
        _settings = mesh.Settings.Router;
        _keyless = new(_settings.Routes, _settings.SeenWindow, clock.Now);
        _legacy = new(_settings.Routes, _settings.SeenWindow, clock.Now);
        routed.NoNextHop += OnNoNextHop;
        routed.Handed += OnHanded;
    }

    /// <summary>Starts sending a message. The publisher always gets a reply, now or later.</summary>
    public void Send(PublishDirect command, IActorRef asker)
    {
        command = command with { To = AddressOf(command.To) };
        if (_awaited.Count >= _settings.PendingDirect)
        {
            asker.Tell(new PublishFailed(
                MeshErrors.Busy,
                $"{_awaited.Count} direct messages (direct-message.pending) wait for their acknowledgement; await some of them first"));
            return;
        }

        bool takesLegacy = command.Options.AllowLegacyEncryption && _secrecy.HasLegacyKey(command.To);
        if (command.Options.RequireEncryption && !takesLegacy && _secrecy.IsImpossible(command.To))
        {
            asker.Tell(NotEncrypted(command.To));
            return;
        }

        // The first frame has the message's id, because it may go to a legacy neighbour under that id and must keep its signature.
        FrameId salt = _frames.NewId(), message = NumberCommitment.IdOf(command.Content, salt);
        GossipFrame? frame = Make(command, message, salt);
        if ((RefuseLength(command) ?? (frame is null ? null : OwnFrames.RefuseSize(frame))) is { } tooLarge)
        {
            asker.Tell(tooLarge);
            return;
        }

        if (!_clock.IsRunning("direct"))
            _clock.Every("direct", Tick, Check);
        _mesh.Counters.CountPublished();
        DateTimeOffset now = _clock.Now;
        var awaited = new Awaited(message, command, asker, now + _settings.AcknowledgeTimeout) { MustSign = HasKey(command.To), Salt = salt };
        _awaited.Add(message, awaited);
        Count(RoutingEvent.DirectSent);
        if (frame is not null)
            Attempt(awaited, frame, first: null, now);
        // Without a known route, search at once instead of after the first attempt has failed.
        if (!_neighbours.Contains(command.To) && _routes.WaysTo(command.To).IsEmpty)
            Search(awaited, now);
    }

    /// <summary>Sends the messages that were waiting for the key of a member that has now announced itself.</summary>
    public void OnAnnounced(PeerId peer)
    {
        if (_awaited.Count == 0)
            return;
        foreach (Awaited awaited in _awaited.Values.Where(awaited => awaited.Attempts == 0 && awaited.Command.To.SameBytes(peer)).ToArray())
            Attempt(awaited, frame: null, first: null, _clock.Now);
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
            case RouteNotice.Arrived { Message: var message } when _awaited.TryGetValue(message, out Awaited? awaited)
                && awaited.Command.To.SameBytes(frame.From):
                OnArrived(awaited, frame, signature, via);
                break;
            case RouteNotice.Handed { Message: var message, To: var to } when _awaited.TryGetValue(message, out Awaited? awaited)
                && awaited.Command.To.SameBytes(to):
                if (MustSign(awaited) || (frame.IsSigned && !signature.IsVerified))
                    _mesh.Counters.Drop(DropReason.ForgedAcknowledgement);
                else
                    OnHanded(message, to);
                break;
            case RouteNotice.Found { Search: var search, Peer: var peer }:
                if (_awaited.Values.FirstOrDefault(waiting => waiting.Searches.Contains(search) && waiting.Command.To.SameBytes(peer)) is { } found)
                    OnFound(found, search, via);
                break;
        }
    }

    /// <summary>Fails all pending messages.</summary>
    public void End(PublishFailed reason)
    {
        foreach (Awaited awaited in _awaited.Values)
            awaited.Asker.Tell(reason);
    }

    // Completes, fails or retries each message whose deadline has passed.
    private void Check()
    {
        DateTimeOffset now = _clock.Now;
        foreach (Awaited awaited in _awaited.Values.ToArray())
        {
            PeerId to = awaited.Command.To;
            if (awaited.WeakAt is { } weak && weak + _settings.RetryAfter <= now)
            {
                (awaited.WeaklyAcknowledged ? _keyless : _legacy).Add(to, now);
                Conclude(awaited, awaited.WeaklyAcknowledged);
            }
            else if (awaited.Until <= now
                || (awaited.Searches.Count >= SearchesForUnknown && awaited.SearchedAt + _settings.SearchTimeout <= now && IsUnknown(awaited)))
                Fail(awaited);
            else if (awaited.NextAt <= now)
            {
                if (!_neighbours.Contains(to) && awaited.WeakAt is null)
                    Search(awaited, now);
                Attempt(awaited, frame: null, first: null, now);
            }
        }

        if (_awaited.Count == 0)
            _clock.Cancel("direct");
    }

    // A peer that supports encryption gets only encrypted messages. Returns null while its key is not yet known.
    private GossipFrame? Make(PublishDirect command, FrameId message, FrameId? salt)
    {
        bool isEncrypted = command.Options.RequireEncryption || _secrecy.IsWanted(command.To);
        RawJson? sealedContent = isEncrypted
            ? _secrecy.Seal(command.To, message, command.Content)
                ?? (command.Options.AllowLegacyEncryption ? _secrecy.SealForLegacy(command.To, command.Content) : null)
            : _secrecy.SealForMembers(message, command.To, command.Content);
        return sealedContent is { } content
            ? _frames.Make(Subtypes.DirectMessage, content, command.To, message, given: salt)
            : null;
    }

    // Checks the uncompressed size: compression could fit more into a frame than the recipient accepts.
    private PublishFailed? RefuseLength(PublishDirect command) => command.Content.Utf8.Length < SurelyFits
        ? null
        : OwnFrames.RefuseSize(_frames.Make(Subtypes.DirectMessage, command.Content, command.To));

    private PublishFailed NotEncrypted(PeerId to) => new(
        MeshErrors.NotEncrypted,
        _mesh.Ports.Cipher is null
            ? "this peer has no key, because its id was given (PeerId, --peer-id); leave the id out, or send without RequireEncryption"
            : $"peer {to} has announced no key for messages: a legacy peer, one of version 0.1.0 and one with a given id never do; "
            + "if it has just come, try again, else send without RequireEncryption where others may read it");

    private void Attempt(Awaited awaited, GossipFrame? frame, PeerId? first, DateTimeOffset now)
    {
        if ((frame ?? Make(awaited.Command, awaited.Message, awaited.Attempts == 0 ? awaited.Salt : null)) is not { } next)
        {
            awaited.NextAt = now + _settings.RetryAfter;
            return;
        }

        if (frame is null && OwnFrames.RefuseSize(next) is { } tooLarge)
        {
            _awaited.Remove(awaited.Message);
            awaited.Asker.Tell(tooLarge);
            return;
        }

        int attempt = awaited.Attempts++, copies = attempt < 2 ? 1 : CopiesOfLateAttempts;
        awaited.NextAt = now + _settings.RetryAfter;
        if (attempt > 0)
            Count(RoutingEvent.DirectRetried);
        // Sending a copy to a neighbour may already complete the message.
        for (var copy = 0; copy < copies && _awaited.ContainsKey(awaited.Message); copy++)
            _routed.Send(copy == 0 ? next : Make(awaited.Command, awaited.Message, salt: null) ?? next, awaited.Way++, first);
    }

    private void Search(Awaited awaited, DateTimeOffset now)
    {
        if (awaited.Searches.Count >= MostSearches)
            return;
        GossipFrame frame = _frames.Make(Subtypes.Search, RawJson.From(new JObject { ["peer"] = awaited.Command.To.ToString() }));
        awaited.Searches.Add(frame.Id);
        awaited.SearchedAt = now;
        _gossip.Publish(frame);
        Count(RoutingEvent.SearchSent);
    }

    private bool IsUnknown(Awaited awaited) =>
        awaited is { WasFound: false, WeakAt: null } && !_neighbours.Contains(awaited.Command.To) && !_routes.Knows(awaited.Command.To);

    private void Fail(Awaited awaited)
    {
        _awaited.Remove(awaited.Message);
        PeerId to = awaited.Command.To;
        bool isUnknown = IsUnknown(awaited);
        if (!isUnknown && awaited.Attempts == 0 && awaited.Command.Options.RequireEncryption)
        {
            awaited.Asker.Tell(NotEncrypted(to));
            return;
        }

        Count(isUnknown ? RoutingEvent.DirectUnknownPeer : RoutingEvent.DirectNotAcknowledged);
        awaited.Asker.Tell(isUnknown
            ? new PublishFailed(
                MeshErrors.UnknownPeer, $"peer {to} was never heard of in network '{_frames.Network}', and nobody there knows it; check the id")
            : new PublishFailed(
                MeshErrors.NotAcknowledged,
                $"peer {to} did not acknowledge within {_settings.AcknowledgeTimeout.TotalSeconds:0.###} s (direct-message.acknowledge-timeout)"));
    }

    // Every first hop has been tried without success.
    private void OnNoNextHop(GossipFrame frame)
    {
        if (frame.Message is { } message && _awaited.TryGetValue(message, out Awaited? awaited) && awaited.Searches.Count == 0)
            Search(awaited, _clock.Now);
    }

    private void OnFound(Awaited awaited, FrameId search, PeerId via)
    {
        awaited.WasFound = true;
        // Each search triggers one attempt, however many responses it gets.
        if (awaited.AnsweredSearch == search || awaited.WeakAt is not null)
            return;
        awaited.AnsweredSearch = search;
        Attempt(awaited, frame: null, via, _clock.Now);
    }

    /// <summary>
    /// Handles an acknowledgement, which is accepted if the recipient signed it. An unsigned one is accepted from a neighbour over its own link. It
    /// is also accepted from a peer with no known key if a second attempt brings no signed one, since a recipient with a key would sign.
    /// </summary>
    private void OnArrived(Awaited awaited, GossipFrame frame, SignatureCheck signature, PeerId via)
    {
        PeerId to = awaited.Command.To;
        DateTimeOffset now = _clock.Now;
        if (frame.IsSigned ? !signature.IsVerified : MustSign(awaited))
            _mesh.Counters.Drop(DropReason.ForgedAcknowledgement);
        else if (frame.IsSigned)
        {
            // If the first route failed, the route that worked is better, however long it is.
            _routes.Confirm(frame, via, now, mayDetour: awaited.Attempts == 1);
            _keyless.Remove(to);
            _legacy.Remove(to);
            Conclude(awaited, acknowledged: true);
        }
        else if ((via.SameBytes(to) && _neighbours.IsNative(via)) || _keyless.Contains(to, now))
            Conclude(awaited, acknowledged: true);
        else
            Weaken(awaited, acknowledged: true, now);
    }

    private void OnHanded(FrameId message, PeerId to)
    {
        if (!_awaited.TryGetValue(message, out Awaited? awaited))
            return;
        DateTimeOffset now = _clock.Now;
        if ((_neighbours.Contains(to) && !_neighbours.IsNative(to)) || _legacy.Contains(to, now))
            Conclude(awaited, acknowledged: false);
        else
            Weaken(awaited, acknowledged: false, now);
    }

    // A third party's report or an unsigned acknowledgement. It is accepted unless a retry over another link brings a better one from the recipient.
    private void Weaken(Awaited awaited, bool acknowledged, DateTimeOffset now)
    {
        awaited.WeaklyAcknowledged |= acknowledged;
        if (awaited.WeakAt is not null)
            return;
        awaited.WeakAt = now;
        if (awaited.Attempts == 1)
            Attempt(awaited, frame: null, first: null, now);
    }

    // Cached per message, so that a flood of other peers' keys cannot evict the fact while the message is pending.
    private bool MustSign(Awaited awaited) => awaited.MustSign |= HasKey(awaited.Command.To);

    // Keys are bound to the lower-case id. Only a neighbour without a key is addressed in its own spelling.
    private PeerId AddressOf(PeerIdentity peer) => HasKey(peer.Id) ? peer.Id : _neighbours.SpellingOf(peer) ?? peer.Id;

    private bool HasKey(PeerId peer) => _routes.MustSign(peer) || _secrecy.HasKey(peer);

    private void Conclude(Awaited awaited, bool acknowledged)
    {
        _awaited.Remove(awaited.Message);
        Count(acknowledged ? RoutingEvent.DirectAcknowledged : RoutingEvent.DirectHanded);
        if (acknowledged)
            MeshHistograms.AcknowledgementDuration.Record((_clock.Now - (awaited.Until - _settings.AcknowledgeTimeout)).TotalSeconds);
        _answers.Give(awaited.Asker, awaited.Command.Options, new DirectPublished(awaited.Message, _frames.Network, acknowledged));
    }

    private void Count(RoutingEvent what) => _mesh.Counters.Routing.Count(what);

    private sealed class Awaited(FrameId message, PublishDirect command, IActorRef asker, DateTimeOffset until)
    {
        /// <summary>What the id of the first frame is derived from.</summary>
        public FrameId Salt { get; init; }

        public FrameId Message => message;

        public PublishDirect Command => command;

        public IActorRef Asker => asker;

        public DateTimeOffset Until => until;

        public DateTimeOffset NextAt { get; set; }

        public int Attempts { get; set; }

        /// <summary>Whether the recipient is known to have a key, so that only a signed acknowledgement counts.</summary>
        public bool MustSign { get; set; }

        /// <summary>The index of the first hop for the next copy.</summary>
        public int Way { get; set; }

        public List<FrameId> Searches { get; } = [];

        public DateTimeOffset SearchedAt { get; set; }

        public bool WasFound { get; set; }

        public FrameId? AnsweredSearch { get; set; }

        /// <summary>When the first unverified acknowledgement or delivery report arrived.</summary>
        public DateTimeOffset? WeakAt { get; set; }

        public bool WeaklyAcknowledged { get; set; }
    }
}
