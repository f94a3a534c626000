using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// Conflict resolution for two records with the same key. It is a total order, so peers converge regardless of arrival order.
/// </summary>
/// <remarks>
/// Plain and owned keys compare by: later write, greater publisher, better proof, later timestamp, greater version, greater fingerprint. A renewal
/// keeps the time of the write it renews, so it supersedes only that write, and a partitioned peer cannot resurrect overwritten or deleted data. The
/// proof is compared before the fields an attacker could choose, so a signed record cannot be replaced by an unsigned one with the same time and
/// publisher.
/// Frozen keys compare by: tombstone, earlier creation, smaller value hash; records with the same value compare as above.
/// </remarks>
internal static class RecordOrder
{
    /// <summary>Positive if <paramref name="left"/> wins, 0 if both have the same content and proof.</summary>
    public static int Compare(ProvenRecord left, ProvenRecord right)
    {
        ArgumentNullException.ThrowIfNull(left);
        ArgumentNullException.ThrowIfNull(right);
        int order = left.Record.Key.IsFrozen ? Frozen(left.Record, right.Record) : 0;
        return order != 0 ? order : Later(left, right);
    }

    private static int Later(ProvenRecord left, ProvenRecord right)
    {
        int order = left.Record.Written.CompareTo(right.Record.Written);
        if (order == 0)
            order = left.Record.Publisher.CompareTo(right.Record.Publisher);
        if (order == 0)
            order = left.Proof.Level.CompareTo(right.Proof.Level);
        if (order == 0)
            order = left.Record.Timestamp.CompareTo(right.Record.Timestamp);
        if (order == 0)
            order = left.Record.Version.CompareTo(right.Record.Version);
        return order != 0 ? order : left.Record.Fingerprint.CompareTo(right.Record.Fingerprint);
    }

    private static int Frozen(DhtRecord left, DhtRecord right)
    {
        int order = left.IsTombstone.CompareTo(right.IsTombstone);
        if (order != 0 || left.IsTombstone)
            return order;
        order = right.Created.CompareTo(left.Created);
        return order != 0 ? order : right.ValueHash.CompareTo(left.ValueHash);
    }
}
