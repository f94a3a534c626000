using PeerPigeon.Actors.Common;
using PeerPigeon.Core;

namespace PeerPigeon.Actors;

/// <summary>The settings for membership and failure detection: <c>peerpigeon.members</c>.</summary>
internal sealed record MembersSettings
{
    /// <summary>The table sizes, announcement intervals and timeouts.</summary>
    public required MemberRules Rules { get; init; }

    /// <summary>The maximum signature checks per second for the notices from one neighbour.</summary>
    public required int VerificationsPerSecond { get; init; }

    /// <summary>The burst size for those signature checks.</summary>
    public required int VerificationBurst { get; init; }

    /// <summary>The maximum number of suspicions accepted from one member per minute.</summary>
    public required int SuspicionsPerMinute { get; init; }

    /// <summary>The interval between membership summaries to one neighbour.</summary>
    public required TimeSpan SyncInterval { get; init; }

    /// <summary>The delay between a link opening and its first membership summary.</summary>
    public required TimeSpan Gather { get; init; }

    /// <summary>How long changes are batched before subscribers are notified.</summary>
    public required TimeSpan TellAfter { get; init; }

    /// <summary>The maximum size of a notice, in bytes.</summary>
    public required int MaxBytes { get; init; }

    /// <summary>How far an announcement's apparent age may exceed its lease, to allow for clock skew.</summary>
    public required TimeSpan ClockTolerance { get; init; }

    internal static MembersSettings Read(SettingsReader read)
    {
        var rules = new MemberRules
        {
            Ring = read.Count("members.ring", 2, 128),
            Sample = read.Count("members.sample", 0, 256),
            Directory = read.Count("members.directory", 0, 100_000),
            Unproven = read.Count("members.unproven", 0, 256),
            Departed = read.Count("members.departed", 1, 100_000),
            Heard = read.Count("members.heard", 1, 10_000_000),
            Interval = read.Time("members.interval"),
            IntervalPerMember = read.Time("members.interval-per-member"),
            SuspicionMin = read.Time("members.suspicion-min"),
            SuspicionMax = read.Time("members.suspicion-max"),
            Suspecters = read.Count("members.suspecters", 1, 64),
            LinkGracePeriod = read.Time("members.link-patience"),
            RefutePause = read.Time("members.refute-pause"),
            HandedOn = read.Count("members.handed-on", 1, 512),
        };
        SettingsReader.AtLeast("members.suspicion-max", rules.SuspicionMax, "members.suspicion-min", rules.SuspicionMin);
        SettingsReader.AtLeast("members.suspicion-min", rules.SuspicionMin, "twice members.refute-pause", rules.RefutePause * 2);
        return new()
        {
            Rules = rules,
            VerificationsPerSecond = read.Count("members.verifications-per-second", 1, 100_000),
            VerificationBurst = read.Count("members.verification-burst", 1, 100_000),
            SuspicionsPerMinute = read.Count("members.suspicions-per-minute", 1, 100_000),
            SyncInterval = read.Time("members.sync-interval"),
            Gather = read.Time("members.gather"),
            TellAfter = read.Time("members.tell-after"),
            MaxBytes = (int)read.Size("members.max-bytes", 1024, 262_144),
            ClockTolerance = read.Time("members.clock-tolerance"),
        };
    }
}
