namespace PeerPigeon.Protocol;

// A publisher renews its records before they expire, with a later timestamp. A renewal must never count as a new write. Builds that compare only
// timestamps must still see the next write as later, so its timestamp follows the renewal's and may be later than the actual write time.
internal sealed partial class DhtRecord
{
    // Every build keeps and signs the version but drops unknown fields. So a record whose timestamp is later than its write time encodes the write
    // time in the version:
    //
    //   bit 52   51 … 10                        9 … 0
    //   1        ms since 1970, up to year 2109   0
    //
    // A counter never reaches this range. A build that increments such a version makes the low bits non-zero, which marks a new write.
    private const long RenewalMark = 1L << 52;
    private const int RenewalShift = 10;

    /// <summary>When its value was written, or deleted: where <see cref="IsRenewal"/>, earlier than <see cref="Timestamp"/>; else the same.</summary>
    /// <value>Milliseconds since 1970 by the publisher's clock. Conflict resolution compares this value.</value>
    public long Written => IsRenewal ? RenewedWrite : Timestamp;

    /// <summary>Whether its value is older than its timestamp: a renewal, or a write after a renewal by a clock that was ahead.</summary>
    /// <remarks>Frozen keys need no such mark: <see cref="Created"/> decides there.</remarks>
    public bool IsRenewal => Version >= RenewalMark && (Version & ((1L << RenewalShift) - 1)) == 0 && RenewedWrite <= Timestamp;

    /// <summary>The <see cref="Version"/> for the next write of the key, unless <see cref="Next"/> must encode the write time in it.</summary>
    /// <value>The version plus one; 1 after a renewal, or after a version beyond the counter range.</value>
    public long NextVersion => Version < RenewalMark - 1 ? Version + 1 : 1;

    private long RenewedWrite => (Version & (RenewalMark - 1)) >> RenewalShift;

    /// <summary>Computes the timestamp and version for a new write of the key, so that it wins over this record despite clock skew.</summary>
    /// <remarks>
    /// The write time ignores a renewal's timestamp from a clock that is ahead. Otherwise all writes before that time would seem simultaneous, and an
    /// earlier one could win over a later one.
    /// </remarks>
    /// <param name="now">Milliseconds since 1970 by the writer's clock.</param>
    /// <returns>The <see cref="Timestamp"/> and the <see cref="Version"/> of the write.</returns>
    public (long Timestamp, long Version) Next(long now)
    {
        long written = Math.Max(now, Written + 1), timestamp = Math.Max(now, Timestamp + 1);
        return (timestamp, timestamp > written && CanMark(written) ? Mark(written) : NextVersion);
    }

    /// <summary>
    /// Creates an unsigned renewal of this value or tombstone for another 24 hours. It supersedes only this record and those that this one
    /// supersedes.
    /// </summary>
    /// <param name="timestamp">Milliseconds since 1970, later than <see cref="Timestamp"/>.</param>
    /// <exception cref="ArgumentException">The timestamp is not later, or is out of range.</exception>
    public DhtRecord Renew(long timestamp)
    {
        if (timestamp <= Timestamp)
            throw new ArgumentException($"a renewal at {timestamp} must be later than the record, which is of {Timestamp}", nameof(timestamp));
        return Checked(new(Key, Value, Publisher, timestamp)
        {
            Version = CanMark(Written) ? Mark(Written) : Version,
            Created = Key.IsFrozen && !IsTombstone ? Created : timestamp,
            Expires = timestamp + LifetimeMs,
            Space = Space,
        });
    }

    private static long Mark(long written) => RenewalMark | (written << RenewalShift);

    private bool CanMark(long written) => !Key.IsFrozen && written >> (52 - RenewalShift) == 0;
}
