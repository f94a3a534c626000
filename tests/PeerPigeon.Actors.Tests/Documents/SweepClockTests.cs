using PeerPigeon.Actors.Internal.Features.Dht;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests.Documents;

public sealed class SweepClockTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1), Month = TimeSpan.FromDays(30);

    [Fact]
    public void Clock_that_jumps_ahead_is_followed_only_after_a_day()
    {
        SweepClock clock = new([], Start, TimeSpan.Zero);

        Assert.Equal(Start + Hour, clock.Confirm(Start + Hour + Month, Hour));
        Assert.Equal(Start + (2 * Hour), clock.Confirm(Start + (2 * Hour), 2 * Hour));
        Assert.Equal(Start + (25 * Hour), clock.Confirm(Start + (25 * Hour) + Month, 25 * Hour));
        Assert.Equal(Start + (26 * Hour) + Month, clock.Confirm(Start + (26 * Hour) + Month, 26 * Hour));
    }

    [Fact]
    public void After_a_start_time_counts_from_a_stored_record()
    {
        var record = DhtRecord.Create(DhtKey.Plain(NetworkName.Global, "a"), RawJson.FromString("v"), default, Start.ToUnixTimeMilliseconds());
        SweepClock clock = new([new ProvenRecord(record, RecordProof.Unsigned)], Start + Month, Hour);

        Assert.Equal(Start + Hour, clock.Confirm(Start + Month + Hour, 2 * Hour));
    }
}
