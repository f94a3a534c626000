using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// Which of two versions of one entry wins by time and life alone, as in version 0.2.0. A total order, so peers that have seen the same versions
/// hold the same one. Among later versions causality comes first.
/// </summary>
/// <remarks>
/// A later life wins; in one life the later write. A deletion counts as one made <see cref="DeletionLead"/> later, so that nobody who was away brings
/// back what others deleted. It is no last word, because whoever has forgotten it writes the name anew in the same life. Of a frozen document the
/// earliest value wins, and its deletion wins over all.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DocumentOrder
{
    /// <summary>How long after a deletion nothing that was written without knowing it wins over it. Members remember it for longer.</summary>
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

    /// <summary>What the order looks at.</summary>
    [StructLayout(LayoutKind.Auto)]
    internal readonly record struct Position(long Life, long Time, bool IsDeleted, PeerId Writer, ulong Fingerprint)
    {
        public static Position Of(DocumentEntry entry) => new(entry.Life, entry.Time, entry.IsDeleted, entry.Writer, entry.Fingerprint);
    }
}
