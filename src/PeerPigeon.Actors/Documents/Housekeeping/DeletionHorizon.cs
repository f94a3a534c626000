using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Bounds the history of deletions. When the store is half full, it forgets those older than <c>storage.deletions-kept</c>.</summary>
/// <remarks>
/// A member that has missed a forgotten deletion would restore the deleted data. Members therefore report how far they have forgotten, and one that
/// has been away for longer discards its copies of shared entries. Owned removals are kept, because only their owner could repeat them.
/// </remarks>
/// <param name="pending">Knows the writes that only this peer has.</param>
/// <param name="writers">Write the local notes, and renew removals.</param>
/// <param name="agreed">The time by which removals age.</param>
internal sealed class DeletionHorizon(MeshContext mesh, DocumentTable table, PendingEntries pending, Writers writers, AgreedTime agreed)
{
    private const string Label = "horizon", SettledItem = "settled";

    // Covers wrong clocks, and deletions that were made offline and delivered later.
    private const long Tolerance = 30 * TimeSpan.MillisecondsPerDay;

    private readonly DhtKey _key = DhtKey.Plain(table.Network, Label);
    private long _newestAtStart;
    private long _reported;      // the latest horizon of another member
    private long _settled;       // this peer has received all deletions up to this time, although it may have no later entry to prove it
    private bool _hasCompared, _isRenewing, _isSettlingDue = true;

    /// <summary>The time of the latest forgotten deletion, in milliseconds since 1970; 0 if there is none.</summary>
    public long Forgotten { get; private set; }

    private long Kept => (long)mesh.Settings.Documents.DeletionsKept.TotalMilliseconds;

    /// <summary>Whether an entry records a deletion that was made before a time, and can be purged.</summary>
    /// <remarks>Only its tombstone prevents reuse of a frozen name. A removal of version 0.3.0 has no clock, so its age is unknown.</remarks>
    public static bool IsOlderThan(EntryHead head, long time) =>
        head is { IsDeleted: true, IsFrozen: false } or { Kind: DocumentKind.Removal, Owner: null, Clock: > 0 } && head.ClockTime < time;

    /// <summary>Determines how current the loaded entries are, before any arrive from other members.</summary>
    public void OnLoaded()
    {
        Forgotten = ReadNote(item: "");
        _settled = ReadNote(SettledItem);
        _newestAtStart = FindNewest();
        Purge();
    }

    /// <summary>This peer has caught up. Only now may it forward another member's horizon, which makes receivers discard their copies.</summary>
    public void OnCaughtUp()
    {
        Advance(_reported);
        if (!_hasCompared)
            Purge();
        _hasCompared = true;
        if (_isSettlingDue)
            Settle();
    }

    /// <param name="isCurrent">Whether this peer has caught up, and still receives the changes of other members.</param>
    public void RunMaintenance(bool isCurrent)
    {
        Purge();
        _isSettlingDue = true;
        if (isCurrent)
            Settle();
    }

    /// <summary>Gives the current date to old removals that no other member has: those made with a dead clock, or during a long absence.</summary>
    /// <remarks>Otherwise members would purge them too early, and an absent member would conclude from its later entries that it has them.</remarks>
    public void RenewUnsent()
    {
        if (_isRenewing || pending.Count == 0)
            return;
        long before = agreed.Corrected - Tolerance;
        EntryHead[] renewed =
        [
            .. pending.Between(0, pending.LastWrite).Where(head => !head.IsDeleted && IsOlderThan(head, before)).Select(writers.Removals.Renew),
        ];
        _isRenewing = true;
        writers.Entries.Write(DocumentReplica.Removals, renewed, deleted: [], _ => _isRenewing = false);
    }

    /// <summary>Whether this peer has purged an entry, or would. Other members may still offer it.</summary>
    /// <remarks>An old deletion of a version that is still stored has never arrived here, for example because its writer was switched off.</remarks>
    public bool IsOutdated(EntryHead head) => IsPurgeable(head)
        && (head.IsDeleted ? table.Entries.At(head.Place).Count == 0 : head.ClockTime <= Forgotten && !table.Replica.WouldEnd(head));

    public void Purge()
    {
        if (!table.Replica.IsHalfFull)
            return;
        // A removal is kept until there is a much later entry, which lets members detect that they are up to date.
        long newest = FindNewest();
        EntryHead[] old =
        [
            .. table.Entries.All.Where(head => IsPurgeable(head) && !pending.Contains(head))
                .Where(head => head.IsDeleted || head.ClockTime + Tolerance <= newest),
        ];
        foreach (EntryHead head in old)
            table.Replica.Drop(head);
        Advance(old.Where(head => !head.IsDeleted).Select(head => head.ClockTime).DefaultIfEmpty().Max());
    }

    /// <summary>Handles another member's <see cref="Forgotten"/>, before any entry is sent to that member.</summary>
    /// <returns>The number of copies that were discarded, and have to be fetched again.</returns>
    public int OnReported(long forgotten)
    {
        if (forgotten <= Math.Max(Forgotten, _reported) || forgotten > writers.Run.Now - Kept + Tolerance)
            return 0;
        _reported = forgotten;
        long knownUpTo = _hasCompared ? FindNewest() : _newestAtStart;
        if (knownUpTo >= forgotten + Tolerance || _settled >= forgotten)
            return 0;
        EntryHead[] stale =
        [
            .. table.Entries.All.Where(IsSharedCopy)
                .Where(head => head is { IsDeleted: false, Kind: not (DocumentKind.Removal or DocumentKind.Part) } && head.ClockTime <= knownUpTo),
        ];
        foreach (EntryHead head in stale)
            table.Replica.Drop(head);
        return stale.Length;
    }

    private long FindNewest() => table.Entries.All.Where(IsSharedCopy).Select(head => head.ClockTime).DefaultIfEmpty().Max();

    private bool IsSharedCopy(EntryHead head) => !head.IsOwned && head.Kind != DocumentKind.Note && !pending.Contains(head);

    private bool IsPurgeable(EntryHead head) =>
        table.Replica.IsHalfFull && (head.IsDeleted ? agreed.Confirmed : agreed.Now) is { } now && IsOlderThan(head, now - Kept);

    private void Advance(long forgotten)
    {
        if (forgotten <= Forgotten)
            return;
        Forgotten = forgotten;
        WriteNote(item: "", forgotten);
    }

    // In an idle bucket, no later entry shows that this peer stayed up to date. Missing one write a year later would then cost it all copies.
    private void Settle()
    {
        if (agreed.Now is not { } now)
            return;
        _isSettlingDue = false;
        long settled = table.Entries.All.Where(head => !head.IsDeleted && IsOlderThan(head, now - Tolerance) && IsSharedCopy(head))
            .Select(head => head.ClockTime).DefaultIfEmpty().Max();
        if (settled <= _settled || FindNewest() >= settled + Tolerance)
            return;
        _settled = settled;
        WriteNote(SettledItem, settled);
    }

    private long ReadNote(string item) => table.Entries.At(EntryHead.PlaceOf(_key, DocumentKind.Note, item)) is [var note] ? note.Time : 0;

    private void WriteNote(string item, long time)
    {
        try
        {
            EntryHead note = writers.MakeNote(_key, RawJson.From(1), time, item);
            writers.Entries.Write(Label, [note], deleted: [], static _ => { });
        }
        catch (MeshException)
        {
            // The store is full. After a restart, the next comparison determines the time again.
        }
    }
}
