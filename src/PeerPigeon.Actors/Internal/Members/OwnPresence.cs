using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Sends this peer's own membership notices (alive and gone), and tracks its incarnation and sequence numbers.</summary>
internal sealed class OwnPresence(
    MeshContext mesh, AnnouncePlan plan, MemberList members, OwnHealth health, ProfileEncryption profiles, IActorRef router, IActorClock clock)
{
    private const int InitialAnnouncements = 2;

    private readonly RateLimit _profileChanges = new(perSecond: 1, burst: 16);
    private MemberProfile? _profile;
    private MemberProfile? _announcedProfile;
    private long _incarnation;
    private long _sequence;
    private RawJson _frame;
    private DateTimeOffset _until;

    /// <summary>Whether this peer has not joined yet, or has left.</summary>
    public bool IsAway { get; private set; } = true;

    /// <summary>When the next announcement is due; null if none is scheduled.</summary>
    public DateTimeOffset? NextDeadline => plan.Due;

    /// <summary>This peer's own entry in a digest; null if it has no announcement.</summary>
    public KnownMember? Known => _frame.IsAbsent ? null : Version;

    private KnownMember Version => new(mesh.Self, _incarnation, _sequence);

    /// <summary>Starts announcing, because a link opened.</summary>
    public void Arrive()
    {
        if (plan.Due is not null)
            return;
        // The incarnation is the current time, but always greater than any earlier incarnation that we know of.
        if (IsAway)
            StartIncarnation(mesh.Stamp(clock.Now));
        IsAway = false;
        plan.Start(clock.Now);
    }

    /// <summary>Floods an announcement if one is due.</summary>
    public void AnnounceIfDue()
    {
        DateTimeOffset now = clock.Now;
        if (!(plan.Due <= now))
            return;
        Announce(plan.Announce(members.Estimate, now), now);
    }

    /// <summary>Sets the profile, and announces it ahead of schedule.</summary>
    public void SetProfile(MemberProfile profile)
    {
        _profile = profile;
        // Changes come in bursts, such as the handlers of a starting service.
        if (!clock.IsRunning("profile"))
            clock.Once("profile", _profileChanges.Wait(clock.Now) + TimeSpan.FromMilliseconds(10), AnnounceProfile);
    }

    private void AnnounceProfile()
    {
        if (plan.Due is null || _sequence == 0 || _profile == _announcedProfile)
            return;
        _profileChanges.TryTake(clock.Now);
        Announce(mesh.Settings.Members.Rules.LeaseFor(members.Estimate), clock.Now);
    }

    private void Announce(TimeSpan lease, DateTimeOffset now)
    {
        (_until, _announcedProfile) = (now + lease, _profile);
        var notice = new MemberNotice.Alive(_incarnation, ++_sequence, (long)lease.TotalMilliseconds, mesh.Capabilities, MeshContext.Agent)
        {
            EncryptionKey = mesh.Ports.Key is null ? null : mesh.Ports.Cipher?.KeyAt(now).PublicKey,
            Profile = _profile is null ? default : profiles.Write(_profile, mesh.Self),
        };
        router.Tell(new NetworkRouterProtocol.Flood(Subtypes.Member, notice.ToJson(), Echo: true));
    }

    /// <summary>Stores the announcement as it was sent, so that it can be passed to neighbours that lack it.</summary>
    public void Announced(GossipFrame frame) => _frame = frame.ToJson();

    /// <summary>Our announcement if a neighbour's digest lacks it; null if the neighbour has it or it has expired.</summary>
    public HandedAnnouncement? LackedBy(LinkControl.KnownMembers digest) =>
        !_frame.IsAbsent && _until > clock.Now && !digest.Known.Any(IsUpToDate) ? new(_frame, (long)(_until - clock.Now).TotalMilliseconds) : null;

    /// <summary>Floods a leave notice and stops announcing.</summary>
    /// <param name="hasNeighbours">Whether there are neighbours to send the notice to.</param>
    public void Depart(bool hasNeighbours)
    {
        if (hasNeighbours && _sequence > 0 && !IsAway)
            router.Tell(new NetworkRouterProtocol.Flood(Subtypes.Member, new MemberNotice.Gone(_incarnation, ++_sequence).ToJson()));
        IsAway = true;
        _frame = default;
        plan.Stop();
    }

    /// <summary>Stops announcing, because no neighbour is left.</summary>
    public void Pause() => plan.Stop();

    /// <summary>Our component may have merged with another one, whose members do not know this peer.</summary>
    public void MayHaveMerged() => plan.MayHaveMerged(members.Estimate, clock.Now);

    /// <summary>
    /// Handles the first announcement received from a member. If it has announced itself before, it comes from another component and may not know
    /// this peer.
    /// </summary>
    /// <param name="announcements">How often it has announced itself.</param>
    /// <param name="estimate">How many members the network had without it.</param>
    public void OnNewMember(long announcements, int estimate)
    {
        if (announcements > InitialAnnouncements && _sequence >= InitialAnnouncements)
            plan.HeardStranger(estimate, clock.Now);
    }

    /// <summary>Whether an announcement with our id has an earlier incarnation.</summary>
    public bool IsEarlierIncarnation(MemberNotice.Alive alive) => alive.Incarnation < _incarnation;

    /// <summary>
    /// Raises our incarnation above that of an earlier run whose clock was ahead. Otherwise other peers would ignore our announcements.
    /// </summary>
    /// <returns>Whether a new announcement is needed.</returns>
    public bool Supersede(MemberNotice.Alive alive)
    {
        if (IsAway || (alive.Incarnation == _incarnation && alive.Sequence <= _sequence))
            return false;
        StartIncarnation(alive.Incarnation + 1);
        plan.Refute(isOld: false, clock.Now);
        return true;
    }

    /// <summary>
    /// Refutes a suspicion of this peer. The suspecter may have missed an announcement, or know an earlier run whose clock was ahead.
    /// </summary>
    public void Refute(MemberNotice.Suspect suspicion)
    {
        DateTimeOffset now = clock.Now;
        bool isOld = Version.IsNewerThan(new(mesh.Self, suspicion.Incarnation, suspicion.Sequence));
        if (!isOld)
            health.Worsen(now);
        plan.Refute(isOld, now);
    }

    private void StartIncarnation(long incarnation)
    {
        _incarnation = Math.Max(incarnation, _incarnation + 1);
        _sequence = 0;
    }

    private bool IsUpToDate(KnownMember known) => known.Id.SameBytes(mesh.Self) && !Version.IsNewerThan(known);
}
