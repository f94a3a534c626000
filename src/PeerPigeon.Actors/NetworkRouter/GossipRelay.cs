using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>What is for everybody: in full along its origin's tree and to neighbours that know nothing else, by id to all others.</summary>
/// <remarks>
/// <para>
/// Everybody tells every neighbour once that it has a frame: by the frame, or by its id. So each knows which neighbour has what, and whoever has
/// said nothing after a second is told again, in case that something was lost (<see cref="IdNotices"/>, <see cref="FramePulls"/>).
/// </para>
/// <para>
/// For announcements of members less will do: new links get their ids alone, whoever is known to have one is not told, and a newcomer's first one
/// takes the way of the beacons.
/// </para>
/// </remarks>
internal sealed class GossipRelay
{
    // Of so many messages that go no further, one is checked all the same.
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
    private readonly IdNotices _ids;
    private readonly FramePulls _pulls;
    private readonly Backlog _backlog;
    private readonly MissedBroadcasts _missed;
    private readonly IActorRef _network;
    private readonly Random _random;

    // Neighbours hear of every announcement that is here, since they may judge this link by what it tells (scoring.barren-frames).
    private readonly bool _saysAll;

    /// <summary>Starts without frames.</summary>
    /// <param name="mesh">Who we are.</param>
    /// <param name="neighbours">Who gets frames and ids.</param>
    /// <param name="routes">Learn from ids, too.</param>
    /// <param name="beacons">Know which links are redundant.</param>
    /// <param name="credit">Hears which neighbour has what.</param>
    /// <param name="seen">What is not asked for again.</param>
    /// <param name="backlog">Keeps broadcasts for slow neighbours.</param>
    /// <param name="missed">Reports those that do not come.</param>
    /// <param name="random">Draws which signatures are checked.</param>
    /// <param name="clock">The time.</param>
    /// <param name="network">The network's actor.</param>
    public GossipRelay(
        MeshContext mesh, Neighbours neighbours, KnownRoutes routes, BeaconFlood beacons,
        RelayCredit credit, SeenFrames seen, Backlog backlog, MissedBroadcasts missed, Random random, IActorClock clock, IActorRef network)
    {
        (_mesh, _neighbours, _routes, _beacons, _credit, _seen) = (mesh, neighbours, routes, beacons, credit, seen);
        (_backlog, _missed, _random, _clock, _network) = (backlog, missed, random, clock, network);
        _rules = mesh.Settings.Gossip;
        _counts = mesh.Counters.Gossip;
        _saysAll = mesh.Settings.Topology.RequiresRelaying;
        _trees = new(_rules.Origins);
        _kept = new(_rules, _counts);
        _ids = new(_rules, _saysAll, neighbours, _kept, _counts, clock);
        _pulls = new(_rules, neighbours, _counts, clock, network, _ids.Resync);
    }

    /// <summary>Whether frames of this kind go this way; the others are routed, or beacons.</summary>
    public static bool Carries(string subtype) => subtype != Subtypes.Beacon && !Subtypes.IsRouted(subtype);

    /// <summary>A neighbour takes ids from now on.</summary>
    public void Begin(Neighbour link) => _ids.Begin(link);

    /// <summary>We are a member again, after a rest: nothing said in between is wanted.</summary>
    public void Wake()
    {
        _ids.Wake();
        _missed.Reset();
    }

    /// <summary>The link of this slot is gone.</summary>
    public void Forget(int slot)
    {
        _trees.Forget(slot);
        _kept.Forget(slot);
        _pulls.Forget(slot);
    }

    /// <summary>Sends a broadcast of ours.</summary>
    public void Publish(GossipFrame frame)
    {
        DateTimeOffset now = _clock.Now;
        var kept = new KeptFrame(frame.Id, frame.From, frame.Subtype, frame.Utf8, now, now);
        _missed.Add(frame, now);
        Keep(kept);
        Pass(kept, via: null, now);
    }

    /// <summary>
    /// Whether a message that its origin brought itself goes no further in full, so that its signature can wait until somebody asks for it.
    /// </summary>
    /// <remarks>
    /// What others get from us, we check: their doubts would fall on us. So now and then we also check what they get only if they missed it.
    /// </remarks>
    public bool EndsHere(GossipFrame frame) =>
        frame.Subtype is Subtypes.Chat or Subtypes.Encrypted && !IsPassedOn(frame) && _random.Next(SampledFrames) != 0;

    private bool IsPassedOn(GossipFrame frame)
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

    /// <summary>A broadcast came for the first time.</summary>
    /// <param name="frame">The broadcast.</param>
    /// <param name="via">Who brought it.</param>
    /// <param name="isUnchecked">Whether its signature is yet to be checked before somebody gets it.</param>
    public void Spread(GossipFrame frame, PeerId via, bool isUnchecked)
    {
        DateTimeOffset now = _clock.Now;
        int slot = _neighbours.Find(via)?.Slot ?? LinkSet.None, hops = frame.Hops + 1;
        MissedFrame awaited = _pulls.Take(frame, now);
        _missed.Add(frame, awaited.AcceptedAt);
        _counts.CountReceived(hops);
        if (awaited.WasPulled)
            _counts.CountRepair();
        bool late = now - awaited.AcceptedAt >= _rules.LateAfter;
        if (!late)
            _trees.Came(frame.From, slot, awaited.WasPulled);
        if (!frame.CanForward)
            return;

        var kept = new KeptFrame(frame.Id, frame.From, frame.Subtype, frame.EncodeForward(_mesh.Self), awaited.AcceptedAt, now)
        {
            Via = slot,
            Hops = hops,
            Known = awaited.From.With(slot),
            IsUnchecked = isUnchecked,
        };
        Keep(kept);
        if (!late && awaited.Nearest != LinkSet.None)
            TakeShorterWay(kept, awaited.Nearest, awaited.NearestHops);
        Pass(kept, via, now);
    }

    /// <summary>A broadcast came again: of two ways one stays.</summary>
    public void CameAgain(GossipFrame frame, PeerId via)
    {
        _counts.CountDuplicate();
        if (_neighbours.Find(via) is not { Slot: not LinkSet.None } link || _kept.Find(frame.Id) is not { } kept)
            return;
        kept.Known = kept.Known.With(link.Slot);
        _backlog.Cancel(link, frame.Id);
        if (kept.Origin == _mesh.Self)
        {
            Tell(_trees.Refuse(kept.Origin, link.Slot), kept.Origin);
            return;
        }

        int hops = IsAvoided(link, kept) ? Math.Max(frame.Hops, kept.Hops) + 1 : frame.Hops + 1;
        TreeMove move = _trees.CameAgain(kept.Origin, kept.Via, kept.Hops, link.Slot, hops);
        if (move.Prune != link.Slot && link.Slot != kept.Via)
            (kept.Via, kept.Hops) = (link.Slot, hops);
        Tell(move, kept.Origin);
    }

    /// <summary>A neighbour says something about frames instead of sending one.</summary>
    public void OnNotice(PeerId from, LinkControl notice)
    {
        if (_neighbours.Find(from) is not { Slot: not LinkSet.None } link)
        {
            _mesh.Counters.Drop(DropReason.UnknownType);
            return;
        }

        switch (notice)
        {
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
                _missed.TellLatest(link);
                break;
            case LinkControl.Behind:
                link.BusyAt = link.BehindAt = _clock.Now;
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
        DateTimeOffset now = _clock.Now;
        for (var i = 0; i < have.Ids.Length; i++)
        {
            FrameId id = have.Ids[i];
            _backlog.Cancel(link, id);
            DateTimeOffset acceptedAt = now - TimeSpan.FromMilliseconds(have.Ages.IsEmpty ? 0 : have.Ages[i]);
            if (_kept.Find(id) is { } kept)
            {
                kept.Known = kept.Known.With(link.Slot);
                _credit.Bears(link.Peer, kept.Origin, kept.Subtype);
                _routes.LearnAgain(kept.Origin, id, link.Peer, (have.Hops.IsEmpty ? kept.Hops : have.Hops[i]) + 1);
                if (!have.Hops.IsEmpty && (have.Ages.IsEmpty || now - acceptedAt < _rules.LateAfter) && kept.Origin != _mesh.Self)
                    TakeShorterWay(kept, link.Slot, have.Hops[i]);
            }
            else if (!_seen.Contains(id) && acceptedAt >= _ids.MemberSince)
                _pulls.Miss(id, link.Slot, have.Hops.IsEmpty ? null : have.Hops[i], acceptedAt, _rules.GraftAfter, now);
        }
    }

    private void OnDontWant(Neighbour link, LinkControl.DontWant dontWant)
    {
        DateTimeOffset now = _clock.Now;
        foreach (FrameId id in dontWant.Ids)
        {
            _backlog.Cancel(link, id);
            if (_kept.Find(id) is { } kept)
                kept.Known = kept.Known.With(link.Slot);
            else if (!_seen.Contains(id))
                _pulls.Miss(id, link.Slot, hops: null, now, _rules.LargePatience, now);
        }
    }

    private void OnWant(Neighbour link, LinkControl.Want want)
    {
        DateTimeOffset now = _clock.Now;
        foreach (FrameId id in want.Ids)
        {
            if (_kept.Find(id) is not { IsForged: false } kept)
                continue;
            if (link.Since > kept.AcceptedAt || !link.Takes(Subtypes.CapabilityFor(kept.Subtype)))
            {
                _counts.CountPullRefused();
                continue;
            }

            if (kept.IsUnchecked && !IsGenuine(kept))
                continue;
            if (want.Grafts)
            {
                // Also if it gets no more for now: else it would have to ask for everything to come, too.
                _counts.CountGraft();
                _trees.Graft(kept.Origin, link.Slot);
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

    // Its origin brought it over a link that nobody else can write to. So a wrong signature is the origin's own.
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

    private void Keep(KeptFrame kept)
    {
        _kept.Add(kept);
        _ids.LookAfter(kept);
    }

    private void Pass(KeptFrame kept, PeerId? via, DateTimeOffset now)
    {
        string? capability = Subtypes.CapabilityFor(kept.Subtype);
        LinkSet lazy = LazyFor(kept, capability, via, now);
        bool late = now - kept.AcceptedAt >= _rules.LateAfter, canWait = IdNotices.CanWait(kept.Subtype);
        if (kept.Utf8.Length >= _rules.LargeFrame && via is not null)
            TellLarge(kept, via, capability);

        var count = 0;
        foreach (Neighbour link in _neighbours.All)
        {
            if (!link.Takes(capability) || (late && link.Since > kept.AcceptedAt))
                continue;
            if (link.Slot != LinkSet.None && (late || kept.Known.Contains(link.Slot) || lazy.Contains(link.Slot) || link.Peer == kept.Origin))
            {
                if (!canWait || link.Peer != kept.Origin || _saysAll)
                    _ids.Add(link, kept);
            }
            else if (link.Peer != via && link.Peer != kept.Origin)
            {
                Send(link, kept);
                count++;
            }
        }

        _counts.CountSent(count);
        if (via is not null)
            _mesh.Counters.CountForwarded(count);
    }

    // What members tell each other is not to wait behind the application's broadcasts: they would take each other for gone.
    private void Send(Neighbour link, KeptFrame kept)
    {
        if (kept.Subtype is Subtypes.Chat or Subtypes.Encrypted)
            _backlog.Send(link, kept);
        else
            link.Send(new(kept.Utf8));
    }

    /// <summary>The links that get its id alone.</summary>
    private LinkSet LazyFor(KeptFrame kept, string? capability, PeerId? via, DateTimeOffset now)
    {
        if (via is not null)
        {
            return IdNotices.CanWait(kept.Subtype)
                ? _trees.LazyForAnnouncement(kept.Origin, _neighbours.Slots, _saysAll ? default : _beacons.Redundant(now))
                : _trees.LazyFor(kept.Origin);
        }

        LinkSet lazy = _trees.LazyFor(kept.Origin);
        foreach (Neighbour link in _neighbours.All)
        {
            if (link.Takes(capability) && !lazy.Contains(link.Slot) && !link.Backlog.IsBlocked)
                return lazy;
        }

        // Nobody else has it: a link that ended before its id is asked for would take it along, and a slow one would delay everybody.
        return default;
    }

    // A large frame takes its time on a link, and two neighbours that have it would send it to each other.
    private void TellLarge(KeptFrame kept, PeerId? via, string? capability)
    {
        var notice = new LinkControl.DontWant([kept.Id]);
        foreach (Neighbour link in _neighbours.All)
        {
            if (link.Slot != LinkSet.None && link.Peer != via && link.Takes(capability))
                link.Tell(notice);
        }
    }

    // A slow link is not the better way, however short it is. That to the origin stays: only there can this peer pace the publisher.
    private bool IsAvoided(Neighbour link, KeptFrame kept) => link.WasSlow(_clock.Now) && link.Peer != kept.Origin;

    private void TakeShorterWay(KeptFrame kept, int slot, int hops)
    {
        if (_neighbours.InSlot(slot) is { } link && IsAvoided(link, kept))
            return;
        TreeMove move = _trees.Offered(kept.Origin, kept.Via, kept.Hops, slot, hops);
        if (move.Graft == LinkSet.None)
            return;
        (kept.Via, kept.Hops) = (slot, hops + 1);
        Tell(move, kept.Origin);
    }

    private void Tell(TreeMove move, PeerId origin)
    {
        _neighbours.InSlot(move.Prune)?.Tell(new LinkControl.Prune(origin));
        _neighbours.InSlot(move.Graft)?.Tell(new LinkControl.Graft(origin));
    }
}
