using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Records;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class ErasureTimeTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1), Month = TimeSpan.FromDays(30);
    private static readonly long Start = new ManualClock().UnixTime;

    private readonly ManualClock _clock = new();

    [Fact]
    public void Records_follow_a_clock_that_jumps_ahead_only_after_a_day()
    {
        ErasureTime time = RecordErasure.TimeFor([], _clock);
        Assert.Equal(Hour, Read(time, Hour, offset: Month));
        Assert.Equal(2 * Hour, Read(time, 2 * Hour, offset: TimeSpan.Zero));
        Assert.Equal(25 * Hour, Read(time, 25 * Hour, offset: Month));
        Assert.Equal((26 * Hour) + Month, Read(time, 26 * Hour, offset: Month));
    }

    [Fact]
    public void After_a_start_time_counts_from_a_stored_record()
    {
        var record = DhtRecord.Create(DhtKey.Plain(NetworkName.Global, "a"), RawJson.FromString("v"), default, Start);
        _clock.Advance(Hour);
        _clock.Offset = Month;
        ErasureTime time = RecordErasure.TimeFor([new ProvenRecord(record, RecordProof.Unsigned)], _clock);
        Assert.Equal(Hour, Read(time, 2 * Hour, offset: Month));
    }

    [Fact]
    public void Each_further_jump_must_last_for_an_hour()
    {
        ErasureTime time = new(_clock, ErasureTime.MinDelay);
        time.Observe(Start);
        Assert.Equal(5 * Hour, Read(time, 5 * Hour, offset: Month));
        Assert.Equal(6 * Hour, Read(time, 6 * Hour, offset: 2 * Month));
        Assert.Equal((7 * Hour) + (2 * Month), Read(time, 7 * Hour, offset: 2 * Month));
    }

    [Fact]
    public void Clock_that_is_set_back_is_followed_at_once() =>
        Assert.Equal(Hour - Month, Read(RecordErasure.TimeFor([], _clock), Hour, offset: -Month));

    private TimeSpan Read(ErasureTime time, TimeSpan runningTime, TimeSpan offset)
    {
        _clock.Advance(MonotonicTime.Start + runningTime - _clock.Now);
        _clock.Offset = offset;
        return TimeSpan.FromMilliseconds(time.Now - Start);
    }
}
