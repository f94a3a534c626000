using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>
/// Spreads broadcasts, Plumtree style: pushes the full frame along its origin's tree and to neighbours without lazy gossip, and sends only the id to
/// all others.
/// </summary>
/// <remarks>
/// <para>
/// Each peer informs every neighbour once that it has a frame, by sending the frame or its id, so it knows which neighbour has what. A neighbour that
/// has sent neither after a second gets the id again, in case of loss (<see cref="IdAdvertiser"/>, <see cref="FramePulls"/>).
/// </para>
/// <para>
/// Member announcements use less traffic: new links get only their ids, a neighbour known to have one is not informed, and a newcomer's first
/// announcement follows the path of the beacons. Only small networks flood the notices of members that join or leave.
/// </para>
/// </remarks>
internal sealed class GossipRelay
{
    // One in this many messages that are not forwarded has its signature verified anyway.
    private const int SampledFrames = 8;

    private readonly MeshContext _mesh;
    private readonly Neighbours _neighbours;
    private readonly KnownRoutes _routes;
    private readonly BeaconFlood _beacons;
    private readonly RelayCredit _credit;
    private readonly SeenFrames _seen;
    private readonly IActorClock _clock;
    private readonly GossipRules _rules;
    private readonly GossipCounters _counts;
    private readonly GossipTrees _trees;
    private readonly KeptFrames _kept;
    private readonly IdAdvertiser _ids;
    private readonly FramePulls _pulls;
    private readonly LeafGossip _leaves;
    private readonly Backlog _backlog;
    private readonly MissedBroadcasts _missed;
    private readonly SplitRepair _splits;
    private readonly IActorRef _network;
    private readonly Random _random;

    // Advertise every announcement, because neighbours may score this link by what it advertises (scoring.barren-frames).
    private readonly bool _advertisesAll;
    private MonotonicTime _pushesNoticesUntil = MonotonicTime.MinValue;

    /// <param name="beacons">Knows which links are redundant.</param>
    /// <param name="credit">Records which neighbours forward frames.</param>
    /// <param name="backlog">Queues broadcasts for slow neighbours.</param>
    public GossipRelay(RouterContext context, BeaconFlood beacons, RelayCredit credit, Backlog backlog)
    {
        _mesh = context.Mesh;
        _neighbours = context.Neighbours;
        _routes = context.Routes;
        _seen = context.Memory.Frames;
        _random = context.Random;
        _clock = context.Clock;
        _network = context.NetworkActor;
        _beacons = beacons;
        _credit = credit;
        _backlog = backlog;
        _rules = _mesh.Settings.Gossip;
        _counts = _mesh.Counters.Gossip;
        _advertisesAll = _mesh.Settings.Topology.RequiresRelaying;
        _missed = new(_mesh, context.Network, _neighbours, context.MeshActor, _clock);
        _splits = new(_rules, _neighbours, _missed, _network, _clock);
        _trees = new(_rules.Origins);
        _kept = new(_mesh.Settings, _neighbours, _counts, _mesh.Ports.Memory);
        _ids = new(_rules, _advertisesAll, _neighbours, _kept, _splits, _counts, _clock);
        _leaves = new(_rules, _kept, _seen, _ids);
        _pulls = new(_rules, _neighbours, _mesh.Sending.Queues, _counts, _clock, _network, _ids.Resync);
    }

    /// <summary>Whether this class spreads frames of the subtype. The other subtypes are routed frames and beacons.</summary>
    public static bool Carries(string subtype) => subtype != Subtypes.Beacon && !Subtypes.IsRouted(subtype);

    /// <summary>Starts lazy gossip with a neighbour.</summary>
    public void Begin(Neighbour link) => _ids.Begin(link);

    /// <summary>Records the estimated number of members.</summary>
    public void OnMembers(int estimate) => _ids.Members = estimate;

    /// <summary>Resumes after the network was suspended. Broadcasts sent in the meantime are not requested.</summary>
    public void Resume()
    {
        _ids.Resume();
        _missed.Reset();
    }

    /// <summary>Clears the state of a closed link's slot.</summary>
    public void Forget(int slot)
    {
        _trees.Forget(slot);
        _kept.Forget(slot);
        _pulls.Forget(slot);
    }

    /// <summary>Sends a broadcast of this peer.</summary>
    public void Publish(GossipFrame frame)
    {
        MonotonicTime now = _clock.Now;
        var kept = new KeptFrame(frame.Id, frame.From, frame.Subtype, frame.Utf8, now, now);
        _missed.Add(frame, now);
        BypassSilentMember(frame, now);
        FloodJoinOrLeave(frame);
        Keep(kept);
        Forward(kept, via: null, now);
    }

    /// <summary>
    /// Whether a message received directly from its origin will not be pushed on, so that verifying its signature can wait until a neighbour requests
    /// it.
    /// </summary>
    /// <remarks>
    /// This peer verifies whatever it forwards, because neighbours would penalize it for a forgery. It therefore also verifies a sample of the frames
    /// that it only advertises.
    /// </remarks>
    public bool EndsHere(GossipFrame frame) =>
        frame.Subtype is Subtypes.Chat or Subtypes.Encrypted && !IsForwarded(frame) && _random.Next(SampledFrames) != 0;

    private bool IsForwarded(GossipFrame frame)
    {
        if (!frame.CanForward)
            return false;
        LinkSet lazy = _trees.LazyFor(frame.From);
        foreach (Neighbour link in _neighbours.All)
        {
            if (link.Peer != frame.From && (link.Slot == LinkSet.None || !lazy.Contains(link.Slot)))
                return true;
        }

        return false;
    }

    /// <summary>Handles the first copy of a broadcast: stores it and forwards it.</summary>
    /// <param name="via">The neighbour that sent it.</param>
    /// <param name="isUnchecked">Whether its signature must still be verified before it is served to a neighbour.</param>
    public void Spread(GossipFrame frame, PeerId via, bool isUnchecked)
    {
        MonotonicTime now = _clock.Now;
        Neighbour? from = _neighbours.Find(via);
        int slot = from?.Slot ?? LinkSet.None;
        int hops = frame.Hops + 1;
        MissedFrame awaited = _pulls.OnReceived(frame, now);
        NumberedBroadcast? beforeGap = _missed.Add(frame, awaited.AcceptedAt);
        if (beforeGap is { } last && from is not null)
            _splits.OnGap(from, last.Origin, last.Number + 1, last.SentAt);
        _counts.CountReceived(hops);
        if (awaited.WasPulled)
            _counts.CountRepair();
        bool late = now - awaited.AcceptedAt >= _rules.LateAfter;
        if (!late)
            _trees.Came(frame.From, slot, awaited.WasPulled);
        if (!frame.CanForward)
            return;

        // A leaf keeps the frame only to choose between its uplinks.
        bool isForwarded = from?.Role != LinkRole.Uplink;

        var kept = new KeptFrame(frame.Id, frame.From, frame.Subtype, frame.EncodeForward(_mesh.Self), awaited.AcceptedAt, now)
        {
            Via = slot,
            Hops = hops,
            Known = awaited.From.With(slot),
            IsUnchecked = isUnchecked,
        };
        Keep(kept);
        if (!late && awaited.Nearest != LinkSet.None)
            SwitchToShorterPath(kept, awaited.Nearest, awaited.NearestHops);
        BypassSilentMember(frame, now);
        FloodJoinOrLeave(frame);
        if (isForwarded)
            Forward(kept, via, now);
    }

    /// <summary>Handles a duplicate broadcast: one of the two paths is pruned from the origin's tree.</summary>
    public void OnDuplicate(GossipFrame frame, PeerId via)
    {
        _counts.CountDuplicate();
        if (_neighbours.Find(via) is not { Slot: not LinkSet.None } link || _kept.Find(frame.Id) is not { } kept)
            return;
        kept.Known = kept.Known.With(link.Slot);
        _backlog.Cancel(link, frame.Id);
        if (kept.Origin == _mesh.Self)
        {
            SendTreeMove(_trees.Refuse(kept.Origin, link.Slot), kept.Origin);
            return;
        }

        int hops = IsAvoided(link, kept) ? Math.Max(frame.Hops, kept.Hops) + 1 : frame.Hops + 1;
        TreeMove move = _trees.CameAgain(kept.Origin, kept.Via, kept.Hops, link.Slot, hops);
        if (move.Prune != link.Slot && link.Slot != kept.Via)
        {
            kept.Via = link.Slot;
            kept.Hops = hops;
        }

        SendTreeMove(move, kept.Origin);
    }

    /// <summary>Handles a gossip control frame from a neighbour.</summary>
    public void OnNotice(PeerId from, LinkControl notice)
    {
        if (_neighbours.Find(from) is not { UsesLazyGossip: true } link)
        {
            _mesh.Counters.Drop(DropReason.UnknownType);
            return;
        }

        if (link.Role == LinkRole.Leaf && _leaves.TryHandle(link, notice))
            return;

        switch (notice)
        {
            case LinkControl.Wake wake:
                _beacons.OnWake(wake, link);
                break;
            case LinkControl.Have have:
                OnHave(link, have);
                break;
            case LinkControl.Want want:
                OnWant(link, want);
                break;
            case LinkControl.DontWant dontWant:
                OnDontWant(link, dontWant);
                break;
            case LinkControl.Prune prune:
                _counts.CountPrune();
                _trees.Prune(prune.Origin, link.Slot);
                break;
            case LinkControl.Graft graft:
                _counts.CountGraft();
                _trees.Graft(graft.Origin, link.Slot);
                break;
            case LinkControl.Sync sync when link.MaySync(_clock.Now):
                _ids.OnSync(link, sync);
                _missed.SendLatest(link);
                if (_splits.OnEarlier(link, sync.Earlier))
                    _ids.SyncOthersSoon(link);
                break;
            case LinkControl.Behind:
                link.BehindAt = _clock.Now;
                link.BusyAt = link.BehindAt;
                break;
            case LinkControl.Skipped skipped:
                _missed.OnSkipped(skipped);
                break;
            case LinkControl.Sync:
                _mesh.Counters.Drop(DropReason.Flood);
                break;
        }
    }

    private void OnHave(Neighbour link, LinkControl.Have have)
    {
        MonotonicTime now = _clock.Now;
        for (var i = 0; i < have.Ids.Length; i++)
        {
            FrameId id = have.Ids[i];
            _backlog.Cancel(link, id);
            MonotonicTime acceptedAt = now - TimeSpan.FromMilliseconds(have.Ages.IsEmpty ? 0 : have.Ages[i]);
            if (_kept.Find(id) is { } kept)
            {
                kept.Known = kept.Known.With(link.Slot);
                _credit.RecordRelaying(link.Peer, kept.Origin, kept.Subtype);
                _routes.LearnAlternative(kept.Origin, id, link.Peer, (have.Hops.IsEmpty ? kept.Hops : have.Hops[i]) + 1);
                bool isTimely = have.Ages.IsEmpty || now - acceptedAt < _rules.LateAfter;
                if (!have.Hops.IsEmpty && isTimely && kept.Origin != _mesh.Self)
                    SwitchToShorterPath(kept, link.Slot, have.Hops[i]);
            }
            else if (!_seen.Contains(id) && acceptedAt >= _ids.MemberSince && acceptedAt >= _seen.CompleteSince)
                _pulls.OnAdvertised(id, link.Slot, have.Hops.IsEmpty ? null : have.Hops[i], acceptedAt, _rules.GraftAfter, now);
        }
    }

    private void OnDontWant(Neighbour link, LinkControl.DontWant dontWant)
    {
        MonotonicTime now = _clock.Now;
        foreach (FrameId id in dontWant.Ids)
        {
            _backlog.Cancel(link, id);
            if (_kept.Find(id) is { } kept)
                kept.Known = kept.Known.With(link.Slot);
            else if (!_seen.Contains(id))
                _pulls.OnAdvertised(id, link.Slot, hops: null, now, _rules.LargeFrameDelay, now);
        }
    }

    private void OnWant(Neighbour link, LinkControl.Want want)
    {
        MonotonicTime now = _clock.Now;
        foreach (FrameId id in want.Ids)
        {
            if (_kept.Find(id) is not { IsForged: false } kept)
                continue;
            if (link.Since > kept.AcceptedAt || !link.Receives(kept.Subtype))
            {
                _counts.CountPullRefused();
                continue;
            }

            if (kept.IsUnchecked && !IsGenuine(kept))
                continue;
            if (want.Grafts)
            {
                // Graft even if the rate limit refuses this frame. Otherwise the neighbour would have to request all later frames too.
                _counts.CountGraft();
                _trees.Graft(kept.Origin, link.Slot);
                if (link.Role == LinkRole.Leaf)
                    link.PrunedOrigins.Remove(kept.Origin);
            }

            if (!link.MayPull(kept.Utf8.Length, _rules.ServeBytes, now))
            {
                _counts.CountPullRefused();
                continue;
            }

            Send(link, kept);
            _counts.CountServed();
            _counts.CountSent(1);
        }
    }

    // The frame came from its origin over a sealed link, so the origin itself is responsible for a bad signature.
    private bool IsGenuine(KeptFrame kept)
    {
        if (DataFrameCodec.TryDecode(kept.Utf8, ProtocolLimits.Default, out DataFrame? frame, out _)
            && _mesh.Ports.Verifier.IsVerified(frame.Gossip!))
        {
            kept.IsUnchecked = false;
            return true;
        }

        kept.IsForged = true;
        _network.Tell(new ScoringProtocol.Misbehaved(kept.Origin, Misbehaviour.ForgedSignature));
        return false;
    }

    // The trees lead through a killed member until beacons have replaced them. Its report, a refutation and the announcement of its successor
    // cannot wait a round for each repair.
    private void BypassSilentMember(GossipFrame frame, MonotonicTime now)
    {
        if (frame.Subtype != Subtypes.Member || !MemberNotice.Suspect.ReportsLeftHub(frame.Content))
            return;
        _pushesNoticesUntil = now + _mesh.Settings.Topology.BeaconPeriod;
        _ids.FlushAll();
    }

    // A deployment replaces the links of the trees, and repairing one hop after another can take longer than a replica needs to start or stop.
    // In a network of any size, a peer pushes its own leave notice, because its links close before a neighbour could request it.
    private void FloodJoinOrLeave(GossipFrame frame)
    {
        if (frame.Subtype != Subtypes.Member || (!_ids.IsSmallNetwork && frame.From != _mesh.Self))
            return;
        if (!MemberNotice.TryRead(frame.Content, out MemberNotice? notice, out _))
            return;
        if (notice is MemberNotice.Gone || (notice is MemberNotice.Alive { Sequence: 1 } && _ids.IsSmallNetwork))
            _trees.GraftAll(frame.From, _neighbours.Slots);
    }

    private void Keep(KeptFrame kept)
    {
        _kept.Add(kept);
        _ids.ScheduleRepeats(kept);
    }

    private void Forward(KeptFrame kept, PeerId? via, MonotonicTime now)
    {
        string? capability = Subtypes.CapabilityFor(kept.Subtype);
        LinkSet lazy = LazyFor(kept, capability, via, now);
        bool isLate = now - kept.AcceptedAt >= _rules.LateAfter;
        bool canWait = IdAdvertiser.CanWait(kept.Subtype);
        if (kept.Utf8.Length >= _rules.LargeFrame && via is not null)
            SendDontWant(kept, via, capability);

        bool IsKnownOrLazy(int slot) => kept.Known.Contains(slot) || lazy.Contains(slot);
        var count = 0;
        foreach (Neighbour link in _neighbours.All)
        {
            if (!link.Receives(kept.Subtype) || (isLate && link.Since > kept.AcceptedAt))
                continue;

            bool isOrigin = link.Peer == kept.Origin;
            bool needsOnlyId = isLate || isOrigin;
            bool isLazyLeaf = link.Role == LinkRole.Leaf && link.UsesLazyGossip;
            if (isLazyLeaf && (needsOnlyId || link.PrunedOrigins.Contains(kept.Origin)))
            {
                _ids.Add(link, kept);
            }
            else if (link.Slot != LinkSet.None && (needsOnlyId || IsKnownOrLazy(link.Slot)))
            {
                if (!canWait || !isOrigin || _advertisesAll)
                    _ids.Add(link, kept);
            }
            else if (link.Peer != via && !isOrigin)
            {
                Send(link, kept);
                count++;
            }
        }

        _counts.CountSent(count);
        if (via is not null)
            _mesh.Counters.CountForwarded(count);
    }

    // Protocol frames must not queue behind application broadcasts, or members would consider each other gone.
    private void Send(Neighbour link, KeptFrame kept)
    {
        if (kept.Subtype is Subtypes.Chat or Subtypes.Encrypted)
            _backlog.Send(link, kept);
        else
            link.Send(new RemotePeerProtocol.SendFrame(kept.Utf8));
    }

    /// <summary>The links that get only the frame's id.</summary>
    private LinkSet LazyFor(KeptFrame kept, string? capability, PeerId? via, MonotonicTime now)
    {
        if (kept.Subtype == Subtypes.Member && now < _pushesNoticesUntil)
            return default;
        if (via is not null)
        {
            return IdAdvertiser.CanWait(kept.Subtype)
                ? _trees.LazyForAnnouncement(kept.Origin, _neighbours.Slots, _advertisesAll ? default : _beacons.Redundant(now))
                : _trees.LazyFor(kept.Origin);
        }

        LinkSet lazy = _trees.LazyFor(kept.Origin);
        foreach (Neighbour link in _neighbours.All)
        {
            if (link.Supports(capability) && !lazy.Contains(link.Slot) && !link.Backlog.IsBlocked)
                return lazy;
        }

        // No other peer has the frame yet, so push it on every link: it would be lost if a link closed before the request, and one slow link would
        // delay all members.
        return default;
    }

    // A large frame takes long to transmit. Without this notice, two neighbours that have it would send it to each other.
    private void SendDontWant(KeptFrame kept, PeerId? via, string? capability)
    {
        var notice = new LinkControl.DontWant([kept.Id]);
        foreach (Neighbour link in _neighbours.All)
        {
            if (link.Slot != LinkSet.None && link.Peer != via && link.Supports(capability))
                link.SendControl(notice);
        }
    }

    // A slow link is never the better path, however short. The link to the origin is exempt, because only there can this peer apply backpressure to
    // the publisher.
    private bool IsAvoided(Neighbour link, KeptFrame kept) => link.WasSlow(_clock.Now) && link.Peer != kept.Origin;

    private void SwitchToShorterPath(KeptFrame kept, int slot, int hops)
    {
        if (_neighbours.InSlot(slot) is { } link && IsAvoided(link, kept))
            return;
        TreeMove move = _trees.Offered(kept.Origin, kept.Via, kept.Hops, slot, hops);
        if (move.Graft == LinkSet.None)
            return;
        kept.Via = slot;
        kept.Hops = hops + 1;
        SendTreeMove(move, kept.Origin);
    }

    private void SendTreeMove(TreeMove move, PeerId origin)
    {
        _neighbours.InSlot(move.Prune)?.SendControl(new LinkControl.Prune(origin));
        _neighbours.InSlot(move.Graft)?.SendControl(new LinkControl.Graft(origin));
    }
}
