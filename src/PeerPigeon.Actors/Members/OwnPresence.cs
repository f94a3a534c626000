using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>Sends this peer's own membership notices (alive and gone), and tracks its incarnation and sequence numbers.</summary>
internal sealed class OwnPresence(
    MeshContext mesh, MemberRules rules, Random random, MemberList members, OwnHealth health, ProfileEncryption profiles, IActorRef router,
    IActorClock clock, AnnouncedBuckets? buckets)
{
    private const int InitialAnnouncements = 2;

    // Nothing signals that the wall clock was set. That is likely soon after a start, and while it differs from those of the other members.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(30), IdleCheckInterval = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan ClockJump = TimeSpan.FromMinutes(5);

    private readonly AnnouncePlan _plan = new(rules, random);
    private readonly RateLimit _profileChanges = new(perSecond: 1, burst: 16);
    private MemberProfile? _profile;
    private MemberProfile? _announcedProfile;
    private (string? EncryptionKey, TimeSpan ClockOffset) _announced;
    private KnownMember _framed;
    private long _incarnation;
    private long _sequence;
    private RawJson _frame;
    private MonotonicTime _until, _changedAt;

    /// <summary>Whether this peer has not joined yet, or has left.</summary>
    public bool IsAway { get; private set; } = true;

    /// <summary>When the next announcement is due; null if none is scheduled.</summary>
    public MonotonicTime? NextDeadline => _plan.Due;

    /// <summary>This peer's own entry in a digest; null if it has no announcement.</summary>
    public KnownMember? Known => _frame.IsAbsent ? null : _framed;

    /// <summary>This peer's announcement for a neighbour; null if it has none, or it has expired.</summary>
    public HandedAnnouncement? Handed => _frame.IsAbsent || _until <= clock.Now ? null : new(_frame, (long)(_until - clock.Now).TotalMilliseconds);

    /// <summary>Whether this peer signs its announcements.</summary>
    public bool IsProven => mesh.Ports.Key is not null;

    /// <summary>The name that this peer claims, or null.</summary>
    public string? Name => _profile?.Name;

    /// <summary>Whether the last announcement had a profile.</summary>
    public bool HasProfile { get; private set; }

    /// <summary>Whether this peer offers to hold records. A change is announced.</summary>
    public bool HoldsRecords
    {
        get;
        set
        {
            if (field != value)
                AnnounceWithin(rules.RefutePause);
            field = value;
        }
    } = true;

    private KnownMember Version => new(mesh.Self, _incarnation, _sequence);

    private string? EncryptionKey => mesh.Ports.Key is null ? null : mesh.Ports.Cipher?.KeyAt(clock.UtcNow).PublicKey;

    private TimeSpan ClockOffset => TimeSpan.FromMilliseconds(clock.WallClockOffset);

    /// <summary>Starts announcing, because a link opened.</summary>
    public void Arrive()
    {
        if (_plan.Due is not null)
            return;
        // The incarnation is the current time, but always greater than any earlier incarnation that we know of.
        if (IsAway)
            StartIncarnation(clock.UnixTime);
        IsAway = false;
        _plan.Start(clock.Now);
        _changedAt = clock.Now;
        clock.Once("outdated", CheckInterval, AnnounceIfOutdated);

        // The random delay spreads the floods of many members that start together.
        if (members.IsSmall)
            Announce(_plan.Announce(members.Estimate, clock.Now), clock.Now);
    }

    /// <summary>Floods an announcement if one is due.</summary>
    public void AnnounceIfDue()
    {
        MonotonicTime now = clock.Now;
        if (!(NextDeadline <= now))
            return;
        Announce(_plan.Announce(members.Estimate, now), now);
    }

    /// <inheritdoc cref="AnnouncePlan.AnnounceWithin" />
    public void AnnounceWithin(TimeSpan period) => _plan.AnnounceWithin(period, clock.Now);

    /// <summary>
    /// Handles a member that has joined or left. A partial view cannot be repaired from a neighbour's, so the members near it on the ring announce
    /// themselves.
    /// </summary>
    public void OnRingChanged(PeerId member)
    {
        if (!HasProfile && members.View.IsPartial && members.View.IsNear(member))
            AnnounceWithin(rules.Frequent.PauseFor(members.Estimate));
    }

    /// <summary>Sets the profile, and announces it ahead of schedule.</summary>
    public void SetProfile(MemberProfile profile)
    {
        _profile = profile;
        // Changes come in bursts, such as the handlers of a starting service.
        if (!clock.IsRunning("profile"))
            clock.Once("profile", _profileChanges.Wait(clock.Now) + TimeSpan.FromMilliseconds(10), AnnounceProfile);
    }

    /// <summary>Encrypts the profile again, because members that join after a rotation may lack the former key.</summary>
    public void AnnounceWithNewKey()
    {
        _announcedProfile = null;
        if (_profile is not null)
            SetProfile(_profile);
    }

    private void AnnounceProfile()
    {
        if (_plan.Due is null || _sequence == 0 || _profile == _announcedProfile)
            return;
        _profileChanges.TryTake(clock.Now);
        Announce(rules.LeaseFor(members.Estimate), clock.Now);
    }

    // The key rotates weekly, and others may have discarded an announcement that was made with a wrong clock.
    private void AnnounceIfOutdated()
    {
        if (_plan.Due is null)
            return;
        if (_sequence > 0 && (EncryptionKey != _announced.EncryptionKey || (ClockOffset - _announced.ClockOffset).Duration() > ClockJump))
        {
            _changedAt = clock.Now;
            mesh.Monitor?.Tell(new MonitorProtocol.Review());
            Announce(rules.LeaseFor(members.Estimate), clock.Now);
        }

        bool isUnsettled = clock.Now - _changedAt < IdleCheckInterval
            || mesh.Clocks.FindOwnOffset(clock) is not null;
        clock.Once("outdated", isUnsettled ? CheckInterval : IdleCheckInterval, AnnounceIfOutdated);
    }

    private void Announce(TimeSpan lease, MonotonicTime now)
    {
        _until = now + lease;
        _announcedProfile = _profile;
        _announced = (EncryptionKey, ClockOffset);
        ImmutableArray<string> capabilities = HoldsRecords ? mesh.Capabilities : mesh.Capabilities.Remove(Capabilities.Dht);
        var notice = new MemberNotice.Alive(_incarnation, ++_sequence, (long)lease.TotalMilliseconds, capabilities, MeshContext.Agent)
        {
            EncryptionKey = _announced.EncryptionKey,
            Profile = _profile is null ? default : profiles.Write(_profile, mesh.Self),
            Buckets = buckets,
        };
        router.Tell(new NetworkRouterProtocol.Flood(Subtypes.Member, notice.ToJson(), Echo: true));
    }

    /// <summary>Stores the announcement as it was sent, so that it can be passed to neighbours that lack it.</summary>
    public void Announced(GossipFrame frame, MemberNotice.Alive alive)
    {
        _frame = frame.ToJson();
        _framed = new(mesh.Self, alive.Incarnation, alive.Sequence);
        HasProfile = !alive.Profile.IsAbsent;
    }

    /// <summary>Our announcement if a neighbour's digest lacks it; null if the neighbour has it or it has expired.</summary>
    public HandedAnnouncement? LackedBy(LinkControl.KnownMembers digest) => digest.Known.Any(IsUpToDate) ? null : Handed;

    /// <summary>Floods a leave notice and stops announcing.</summary>
    /// <param name="hasNeighbours">Whether there are neighbours to send the notice to.</param>
    /// <param name="isFallback">Whether this peer only falls back.</param>
    public void Depart(bool hasNeighbours, bool isFallback)
    {
        if (hasNeighbours && _sequence > 0 && !IsAway)
        {
            var notice = new MemberNotice.Gone(_incarnation, ++_sequence) { IsFallback = isFallback };
            router.Tell(new NetworkRouterProtocol.Flood(Subtypes.Member, notice.ToJson()));
        }

        IsAway = true;
        _frame = default;
        _plan.Stop();
    }

    /// <summary>Stops announcing, because no neighbour is left.</summary>
    public void Pause() => _plan.Stop();

    /// <summary>Our component may have merged with another one, whose members do not know this peer.</summary>
    public void MayHaveMerged() => _plan.MayHaveMerged(members.Estimate, clock.Now);

    /// <summary>
    /// Handles the first announcement received from a member. If it has announced itself before, it comes from another component and may not know
    /// this peer.
    /// </summary>
    /// <param name="announcements">How often it has announced itself.</param>
    /// <param name="estimate">How many members the network had without it.</param>
    public void OnNewMember(long announcements, int estimate)
    {
        if (announcements > InitialAnnouncements && _sequence >= InitialAnnouncements)
            _plan.HeardStranger(estimate, clock.Now);
    }

    /// <summary>Whether a notice with our id has an earlier incarnation.</summary>
    public bool IsEarlierIncarnation(MemberNotice notice) => notice.Incarnation < _incarnation;

    /// <summary>
    /// Raises our incarnation above that of an earlier run whose clock was ahead. Otherwise other peers would ignore our announcements.
    /// </summary>
    /// <returns>Whether a new announcement is needed.</returns>
    public bool Supersede(MemberNotice notice)
    {
        if (IsAway || (notice.Incarnation == _incarnation && notice.Sequence <= _sequence))
            return false;
        StartIncarnation(notice.Incarnation + 1);
        _plan.Refute(isOld: false, clock.Now);
        return true;
    }

    /// <summary>
    /// Refutes a suspicion of this peer. The suspecter may have missed an announcement, or know an earlier run whose clock was ahead.
    /// </summary>
    public void Refute(MemberNotice.Suspect suspicion)
    {
        MonotonicTime now = clock.Now;
        bool isOld = Version.IsNewerThan(new KnownMember(mesh.Self, suspicion.Incarnation, suspicion.Sequence));
        if (!isOld)
            health.Worsen(now);
        _plan.Refute(isOld, now);
    }

    private void StartIncarnation(long incarnation)
    {
        _incarnation = Math.Max(incarnation, _incarnation + 1);
        _sequence = 0;
    }

    private bool IsUpToDate(KnownMember known) => known.Id.SameBytes(mesh.Self) && !Version.IsNewerThan(known);
}
