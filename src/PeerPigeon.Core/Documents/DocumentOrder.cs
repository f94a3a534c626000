using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// Conflict resolution for two versions of an entry by time and generation (<c>Life</c>) only, as in version 0.2.0. It is a total order, so peers
/// converge. For entries written by later releases, causal order takes precedence.
/// </summary>
/// <remarks>
/// The later generation wins, and within a generation the later write. A deletion ranks as if made <see cref="DeletionLead"/> later, so a peer that
/// was offline cannot resurrect deleted data. It does not win forever, because a peer that has discarded the tombstone recreates the name in the same
/// generation. For a frozen document the earliest value wins, and a deletion wins over all values.
/// </remarks>
internal static class DocumentOrder
{
    /// <summary>How long a deletion wins over writes made without knowledge of it. Members keep tombstones for longer than this.</summary>
    public static TimeSpan DeletionLead { get; } = TimeSpan.FromDays(360);

    /// <summary>Positive if <paramref name="left"/> wins, 0 if both have the same content.</summary>
    public static int Compare(DocumentEntry left, DocumentEntry right)
    {
        ArgumentNullException.ThrowIfNull(left);
        ArgumentNullException.ThrowIfNull(right);
        return Compare(Position.Of(left), Position.Of(right), left.Key.IsFrozen);
    }

    /// <inheritdoc cref="Compare(DocumentEntry, DocumentEntry)" />
    internal static int Compare(Position left, Position right, bool isFrozen)
    {
        int order = left.Life.CompareTo(right.Life);
        if (order == 0 && !isFrozen)
            order = RankOf(left).CompareTo(RankOf(right));
        if (order == 0)
            order = left.IsDeleted.CompareTo(right.IsDeleted);
        if (order == 0)
            order = isFrozen && !left.IsDeleted ? right.Time.CompareTo(left.Time) : left.Time.CompareTo(right.Time);
        if (order == 0)
            order = left.Writer.CompareTo(right.Writer);
        return order != 0 ? order : left.Fingerprint.CompareTo(right.Fingerprint);
    }

    private static long RankOf(Position entry) => entry.Time + (entry.IsDeleted ? (long)DeletionLead.TotalMilliseconds : 0);

    /// <summary>The fields of an entry that the order compares.</summary>
    [StructLayout(LayoutKind.Auto)]
    internal readonly record struct Position(long Life, long Time, bool IsDeleted, PeerId Writer, ulong Fingerprint)
    {
        public static Position Of(DocumentEntry entry) => new(entry.Life, entry.Time, entry.IsDeleted, entry.Writer, entry.Fingerprint);
    }
}
