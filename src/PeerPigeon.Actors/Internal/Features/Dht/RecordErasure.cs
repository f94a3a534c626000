using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Core;

namespace PeerPigeon.Actors.Internal.Features.Dht;

/// <summary>Derives the <see cref="ErasureTime"/> of a shard from its stored records.</summary>
internal static class RecordErasure
{
    private static readonly TimeSpan Delay = TimeSpan.FromDays(1);

    public static ErasureTime TimeFor(IReadOnlyList<ProvenRecord> stored, IMeshClock clock)
    {
        ErasureTime time = new(clock, Delay);
        time.Observe(stored.Count == 0 ? clock.UnixTime : Math.Min(ProvenTime(stored), clock.UnixTime));
        return time;
    }

    // The newest records may have been written with a clock that was ahead. One that is a day older was either written before that clock was set,
    // or shows that it has run for a day, so that all records from before have expired anyway.
    private static long ProvenTime(IReadOnlyList<ProvenRecord> stored)
    {
        long[] times = [.. stored.Select(held => held.Record.Timestamp)];
        long limit = times.Max() - (long)Delay.TotalMilliseconds;
        return times.Where(time => time <= limit).DefaultIfEmpty(times.Min()).Max();
    }
}
