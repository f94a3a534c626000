using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The changes that a partner wants to be notified of immediately. Of the two ends' interests, the greater one applies to both.</summary>
internal enum PartnerInterest
{
    /// <summary>It compares once, or only returns the other end's interest.</summary>
    None,

    /// <summary>Those of private documents. It gets the others from its neighbours.</summary>
    Private,

    All,
}

/// <summary>The state of the synchronization with one member that has <c>storage/3</c>.</summary>
/// <param name="epoch">Identifies this state, so that the member notices when it was lost.</param>
internal sealed class Partner(PeerId id, int epoch)
{
    public PeerId Id => id;

    public int Epoch => epoch;

    public int? TheirEpoch { get; set; }

    public long? Incarnation { get; set; }

    /// <summary>Whether it has a state directory. Unlike its <see cref="Keeper"/>, this is still known when it has left.</summary>
    public bool HasDisk { get; set; }

    /// <summary>Whether it has last reported that it refuses entries.</summary>
    public bool IsPartial { get; set; }

    public PartnerInterest Interest { get; set; }

    public PartnerInterest TheirInterest { get; set; }

    public PartnerInterest MutualInterest => Interest > TheirInterest ? Interest : TheirInterest;

    /// <summary>Whether a comparison is to be completed even without any interest.</summary>
    public bool IsComparingOnce { get; set; }

    /// <summary>Whether small entries are only announced, because they reach both ends by another path, as in Plumtree.</summary>
    public bool IsLazy { get; set; }

    public MonotonicTime HeardAt { get; set; }

    public IncomingChanges? Incoming { get; set; }

    public OutgoingChanges? Outgoing { get; set; }
}

/// <summary>The components of one bucket that the exchanges with all its partners use.</summary>
internal sealed record SyncComponents(
    StorageContext Context, DocumentTable Table, OfferedEntries Offered, WithheldVersions Withheld, DocumentIntake Intake, ChangeLog Log,
    PendingEntries Pending, Action<PeerId, DocumentMessage> Send)
{
    public IActorClock Clock => Context.Clock;

    /// <summary>The places that are being fetched, so that two partners do not send the same.</summary>
    public HashSet<ulong> Fetching { get; } = [];

    /// <summary>A timeout that doubles with each failure, up to five minutes.</summary>
    public static TimeSpan Backoff(TimeSpan first, int failures) => TimeSpan.FromSeconds(Math.Min(Math.ScaleB(first.TotalSeconds, failures), 300));
}
