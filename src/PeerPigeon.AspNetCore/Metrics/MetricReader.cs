using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Telemetry;

namespace PeerPigeon.AspNetCore;

/// <summary>Listens to the meters of the library, and to a few of the runtime, for <c>/metrics</c>.</summary>
internal sealed class MetricReader : IDisposable
{
    // The runtime metrics most useful to operators. Names that end in .count are left out, because they would look like part of a histogram.
    private static readonly HashSet<string> RuntimeMetrics = new(StringComparer.Ordinal)
    {
        "dotnet.process.cpu.time", "dotnet.process.memory.working_set", "dotnet.gc.collections", "dotnet.gc.pause.time",
        "dotnet.thread_pool.queue.length", "dotnet.exceptions",
    };

    private readonly MeterListener _listener = new();
    private readonly ConcurrentDictionary<Instrument, MetricSeries> _series = [];
    private readonly Lock _gate = new();
    private readonly bool _namesRooms;

    /// <param name="namesRooms">Whether to include the rooms' own series, and their tag on durations.</param>
    public MetricReader(bool namesRooms = false)
    {
        _namesRooms = namesRooms;
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            bool isOwn = instrument.Meter.Name.StartsWith(MeshMeters.Prefix, StringComparison.Ordinal);
            bool isHidden = !namesRooms && instrument.Name.StartsWith(RoomMeters.Prefix, StringComparison.Ordinal);
            if ((isOwn && !isHidden) || RuntimeMetrics.Contains(instrument.Name))
                listener.EnableMeasurementEvents(instrument);
        };
        _listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Record(instrument, value, tags));
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Record(instrument, value, tags));
        _listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Record(instrument, value, tags));
        _listener.Start();
        _ = MeshMeters.Count;
    }

    /// <summary>The current values of all metrics, as Prometheus text.</summary>
    public string Write()
    {
        // One scrape at a time, so that one does not clear the values observed for another.
        lock (_gate)
        {
            foreach (MetricSeries series in _series.Values)
                series.BeginObserving();
            _listener.RecordObservableInstruments();
            return PrometheusText.Write(_series.Values);
        }
    }

    public void Dispose() => _listener.Dispose();

    // Runs on the measuring thread, so only the series itself is locked, briefly.
    private void Record(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        MetricSeries series = _series.GetOrAdd(instrument, static one => new(one));
        series.Record(value, !_namesRooms && RoomTags.IsIn(tags) ? tags[..^1] : tags);
    }
}
