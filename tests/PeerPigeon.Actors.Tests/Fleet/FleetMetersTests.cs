using System.Diagnostics.Metrics;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Telemetry;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class FleetMetersTests : IDisposable
{
    private readonly Meter _meter = new("Test.Fleet");
    private readonly MeterListener _listener = new();
    private readonly SteppedTime _time = new();
    private readonly List<string> _measured = [];
    private MeshMembers.Entry[] _table = [];
    private int _reads;

    public FleetMetersTests()
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter == _meter)
                listener.EnableMeasurementEvents(instrument);
        };
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) =>
            _measured.Add(string.Join(' ', [instrument.Name[FleetMeters.MemberPrefix.Length..], .. tags.ToArray().Select(tag => tag.Value), value])));
        _listener.Start();
        FleetMeters.DefineMembers(_meter, ReadTables, _time);
    }

    public void Dispose()
    {
        _listener.Dispose();
        _meter.Dispose();
    }

    [Fact]
    public void Each_collection_reads_the_table_once()
    {
        _listener.RecordObservableInstruments();
        Assert.Equal(1, _reads);

        _listener.RecordObservableInstruments();
        Assert.Equal(2, _reads);
    }

    [Fact]
    public void Value_that_was_computed_long_ago_for_another_instrument_is_not_reused()
    {
        ScrapeCache<object> cache = new(() => new(), _time);
        object first = cache.Read("one");
        _time.Seconds += 2;

        Assert.NotSame(first, cache.Read("other"));
    }

    [Fact]
    public void Latest_entry_stands_for_a_name_and_unknown_problems_share_a_series()
    {
        MeshMembers.Entry old = new(PeerId.Parse(new string('a', 40))) { Name = "shop", Agent = "old", LastSeen = DateTimeOffset.UnixEpoch };
        _table =
        [
            old, old with { Name = null }, new(old.PeerId) { Name = "unseen" },
            old with
            {
                Agent = "new", IsOnline = true, IsTemporary = true, LastSeen = DateTimeOffset.FromUnixTimeSeconds(60),
                Problems = [ProblemCodes.Describe("disk"), ProblemCodes.Describe("one"), ProblemCodes.Describe("two")],
            },
        ];

        _listener.RecordObservableInstruments();

        Assert.Equal(
            [
                "info chain shop new 1", "last_seen.timestamp chain shop 60", "online chain shop 1", "online chain unseen 0",
                "problems chain shop (other) 1", "problems chain shop disk 1", "temporary chain shop 1",
            ],
            _measured.Order(StringComparer.Ordinal));
    }

    private IEnumerable<(string, IEnumerable<MeshMembers.Entry>)> ReadTables()
    {
        _reads++;
        return [("chain", _table)];
    }

    private sealed class SteppedTime : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
