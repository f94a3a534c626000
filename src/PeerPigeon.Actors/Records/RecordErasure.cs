using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>
/// Erases a shard's expired records. The wall clock only hides a record, because it may be ahead: erasing takes evidence that the record's expiry
/// date has really passed. All dates are milliseconds since 1970.
/// </summary>
internal sealed class RecordErasure
{
    // How long a wall clock that is ahead of the evidence has to run before it is believed.
    private static readonly TimeSpan Delay = TimeSpan.FromDays(1);

    private readonly MeshContext _mesh;
    private readonly IRecordStore _store;
    private readonly IMeshClock _clock;

    // The date that the stored records proved at the opening, plus the running time. It lags for a day after a start.
    private readonly ErasureTime _proven;

    // The wall clock at the opening, plus the running time. It is evidence only for records that were written by the same clock.
    private readonly ErasureTime _ofRun;
    private readonly long _openedAt;

    public RecordErasure(MeshContext mesh, IRecordStore store, IMeshClock clock)
    {
        _mesh = mesh;
        _store = store;
        _clock = clock;
        _proven = TimeFor(store.Records(), clock);
        _ofRun = TimeFor([], clock);
        _openedAt = clock.UnixTime;
    }

    /// <summary>Any record that has expired by this date may be erased.</summary>
    public DateTimeOffset ErasableBefore => DateTimeOffset.FromUnixTimeMilliseconds(_proven.Now);

    /// <summary>Starts at the date that the stored records prove, or at the wall clock if there are none to lose.</summary>
    public static ErasureTime TimeFor(IReadOnlyList<ProvenRecord> stored, IMeshClock clock)
    {
        ErasureTime time = new(clock, Delay);
        time.Observe(stored.Count == 0 ? clock.UnixTime : Math.Min(DateProvenBy(stored), clock.UnixTime));
        return time;
    }

    public void Sweep() => _store.Sweep(ErasableBefore);

    /// <summary>Erases the records that have expired by the wall clock, as far as there is evidence.</summary>
    public void Erase(IEnumerable<DhtRecord> expired)
    {
        // Short-lived records must not pile up while the proven date lags. The running time proves the expiry of those written since the opening.
        long dateOfRun = _ofRun.Now;
        foreach (DhtRecord record in expired.Where(record => record.Timestamp >= _openedAt && record.Expires <= dateOfRun))
            _store.Remove(record.Key);
        Sweep();
    }

    /// <summary>A full shard cannot wait for the proven date, so it also accepts a date on which its own clock and other members agree.</summary>
    /// <returns>The number of erased records.</returns>
    public int MakeRoomFor(DhtRecord incoming)
    {
        // Only comparisons of documents report the members' clocks. Without one, another member's record shows the clock of its publisher.
        long ofPublisher = incoming.Publisher.SameBytes(_mesh.Self) ? 0 : incoming.Timestamp;
        long ofMembers = _mesh.Clocks.FindReachedTime(_clock) ?? ofPublisher;
        long agreed = Math.Min(ofMembers, _ofRun.Now);
        long confirmed = Math.Max(agreed, _proven.Now);
        return _store.Sweep(DateTimeOffset.FromUnixTimeMilliseconds(confirmed));
    }

    // The newest records may have been written with a clock that was ahead. One that is a day older was either written before that clock was set,
    // or shows that it has run for a day, so that all records from before have expired anyway.
    private static long DateProvenBy(IReadOnlyList<ProvenRecord> stored)
    {
        long[] dates = [.. stored.Select(held => held.Record.Timestamp)];
        long limit = dates.Max() - (long)Delay.TotalMilliseconds;
        return dates.Where(date => date <= limit).DefaultIfEmpty(dates.Min()).Max();
    }
}
