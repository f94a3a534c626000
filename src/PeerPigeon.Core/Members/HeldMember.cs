using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A member that is remembered, by its last announcement.</summary>
/// <param name="position">Where on the ring.</param>
/// <param name="lot">The smaller, the longer it stays when others come.</param>
/// <param name="told">Its word that it is here.</param>
/// <param name="expiresAt">When its lease ends.</param>
internal sealed class HeldMember(RingPosition position, ulong lot, MemberAnnouncement told, DateTimeOffset expiresAt)
{
    private MemberFact? _fact;          // as last told

    public RingPosition Position => position;

    public ulong Lot => lot;

    public MemberAnnouncement Told { get; private set; } = told;

    public DateTimeOffset ExpiresAt { get; private set; } = expiresAt;

    /// <summary>Whether it is a neighbour: its link tells whether it lives.</summary>
    public bool IsLinked { get; set; }

    /// <summary>Null: nobody believes that it is gone.</summary>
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

    /// <summary>It may be gone.</summary>
    public Suspicion Suspect(DateTimeOffset now)
    {
        if (Suspicion is null)
            (Suspicion, _fact) = (new(now), null);
        return Suspicion;
    }
}

/// <summary>Since when a member is believed to be gone, and by whom. It lasts the shorter the more members share it (Lifeguard).</summary>
internal sealed class Suspicion(DateTimeOffset since)
{
    private readonly SortedSet<PeerIdentity> _by = [];

    public int Suspecters => _by.Count;

    public bool Add(PeerId by) => _by.Add(by);

    /// <summary>When the member is held for gone.</summary>
    /// <param name="rules">How long it has to refute it.</param>
    /// <param name="factor">By how much it lasts longer here: <see cref="OwnHealth"/>.</param>
    public DateTimeOffset EndsAt(MemberRules rules, int factor) => since + (Patience(rules) * factor);

    private TimeSpan Patience(MemberRules rules)
    {
        if (Suspecters <= 1)
            return rules.SuspicionMax;
        double certainty = rules.Suspecters <= 1 ? 1 : Math.Log(Suspecters) / Math.Log(rules.Suspecters);
        return rules.SuspicionMax - ((rules.SuspicionMax - rules.SuspicionMin) * Math.Min(1, certainty));
    }
}
