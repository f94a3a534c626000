using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>An entry of the membership view: a member with its last announcement, lease and suspicion state.</summary>
/// <param name="position">Where on the ring.</param>
/// <param name="lot">Its random rank for sampling. Members with the highest rank are evicted first.</param>
/// <param name="told">Its last announcement.</param>
/// <param name="expiresAt">When its lease ends.</param>
internal sealed class HeldMember(RingPosition position, ulong lot, MemberAnnouncement told, DateTimeOffset expiresAt)
{
    private MemberFact? _fact;          // cached

    public RingPosition Position => position;

    public ulong Lot => lot;

    public MemberAnnouncement Told { get; private set; } = told;

    public DateTimeOffset ExpiresAt { get; private set; } = expiresAt;

    /// <summary>Whether it is a neighbour, whose liveness follows from its link.</summary>
    public bool IsLinked { get; set; }

    /// <summary>The current suspicion; null if it is not suspected.</summary>
    public Suspicion? Suspicion { get; private set; }

    public KnownMember Known => new(Told.Id, Told.Notice.Incarnation, Told.Notice.Sequence);

    public MemberFact Fact => _fact ??= new(
        Told.Id, Position, Told.IsProven ? Told.Notice.Capabilities : Told.Notice.Capabilities.Remove(Capabilities.Dht), Told.Notice.Agent,
        Suspicion is not null, Told.IsProven, Told.Notice.Incarnation);

    /// <summary>It announced itself again.</summary>
    /// <returns>Whether anything but its lease is different now.</returns>
    public bool Renew(MemberAnnouncement told, DateTimeOffset expiresAt)
    {
        MemberNotice.Alive before = Told.Notice, now = told.Notice;
        bool isOther = Suspicion is not null || before.Incarnation != now.Incarnation || before.Agent != now.Agent
            || !before.Capabilities.SequenceEqual(now.Capabilities);
        (Told, ExpiresAt, Suspicion, _fact) = (told, expiresAt, null, null);
        return isOther;
    }

    /// <summary>Marks the member as suspected.</summary>
    public Suspicion Suspect(DateTimeOffset now)
    {
        if (Suspicion is null)
            (Suspicion, _fact) = (new(now), null);
        return Suspicion;
    }
}

/// <summary>
/// When a member was first suspected of having failed, and by which peers. The timeout shrinks as more peers confirm it (Lifeguard).
/// </summary>
internal sealed class Suspicion(DateTimeOffset since)
{
    private readonly SortedSet<PeerIdentity> _by = [];

    public int Suspecters => _by.Count;

    public bool Add(PeerId by) => _by.Add(by);

    /// <summary>When the member is declared gone.</summary>
    /// <param name="rules">The suspicion timeouts.</param>
    /// <param name="factor">The local health multiplier: <see cref="OwnHealth"/>.</param>
    public DateTimeOffset EndsAt(MemberRules rules, int factor) => since + (Patience(rules) * factor);

    private TimeSpan Patience(MemberRules rules)
    {
        if (Suspecters <= 1)
            return rules.SuspicionMax;
        double certainty = rules.Suspecters <= 1 ? 1 : Math.Log(Suspecters) / Math.Log(rules.Suspecters);
        return rules.SuspicionMax - ((rules.SuspicionMax - rules.SuspicionMin) * Math.Min(1, certainty));
    }
}
