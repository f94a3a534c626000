using System.Diagnostics.Metrics;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Telemetry;

namespace PeerPigeon.AspNetCore;

/// <summary>One instrument and the values of its series, by tags.</summary>
internal sealed class MetricSeries
{
    /// <summary>The maximum number of series per instrument. Measurements for further ones go to one overflow series.</summary>
    public const int MaxSeries = 1000;

    /// <summary>The same for a histogram once it names rooms, each of which has a series for each of its topics.</summary>
    public const int MaxRoomSeries = 10_000;

    // The label that OpenTelemetry uses beyond its cardinality limit.
    private const string OverflowLabels = "otel_metric_overflow=\"true\"";

    // For histograms without their own bucket bounds. These suit both seconds and small counts.
    private static readonly double[] DefaultBounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100];

    private readonly Dictionary<string, Point> _points = new(StringComparer.Ordinal);
    private readonly double[] _bounds;
    private readonly bool _isSum;
    private readonly bool _isObserved;
    private int _maxSeries;

    public MetricSeries(Instrument instrument)
    {
        Type type = instrument.GetType().GetGenericTypeDefinition();
        Instrument = instrument;
        IsHistogram = type == typeof(Histogram<>);
        IsCounter = type == typeof(Counter<>) || type == typeof(ObservableCounter<>);
        _isSum = type == typeof(Counter<>) || type == typeof(UpDownCounter<>);
        _isObserved = instrument.IsObservable;
        _bounds = IsHistogram ? BoundsOf(instrument) : [];

        // A member or a room in the overflow series could not be named by an alert. Both have limits of their own.
        bool hasOwnLimit = instrument.Name.StartsWith(FleetMeters.MemberPrefix, StringComparison.Ordinal)
            || instrument.Name.StartsWith(RoomMeters.Prefix, StringComparison.Ordinal);
        _maxSeries = hasOwnLimit ? int.MaxValue : MaxSeries;
    }

    public Instrument Instrument { get; }

    public bool IsHistogram { get; }

    public bool IsCounter { get; }

    /// <summary>The upper bounds of a histogram's buckets; the last bucket has none.</summary>
    public IReadOnlyList<double> Bounds => _bounds;

    /// <summary>The series as they are now, in the order of their labels.</summary>
    public IReadOnlyList<(string Labels, double Value, long[] Buckets)> Snapshot()
    {
        lock (_points)
            return [
                .. _points.OrderBy(point => point.Key, StringComparer.Ordinal)
                .Select(point => (point.Key, point.Value.Value, point.Value.Buckets.ToArray()))];
    }

    /// <summary>
    /// Clears the values of an observable instrument before a scrape, so that a series that has ended does not keep its last value.
    /// </summary>
    public void BeginObserving()
    {
        lock (_points)
        {
            if (_isObserved)
                _points.Clear();
        }
    }

    /// <summary>Takes one measurement.</summary>
    public void Record(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        string labels = PrometheusText.Labels(tags);
        lock (_points)
        {
            if (RoomTags.IsIn(tags))
                _maxSeries = Math.Max(_maxSeries, MaxRoomSeries);
            Record(value, labels);
        }
    }

    private void Record(double value, string labels)
    {
        bool isOverflow = _points.Count >= _maxSeries && !_points.ContainsKey(labels);
        if (isOverflow)
            labels = OverflowLabels;
        if (!_points.TryGetValue(labels, out Point? point))
            _points.Add(labels, point = new(new long[IsHistogram ? _bounds.Length + 1 : 0]));

        if (IsHistogram)
        {
            int bucket = Array.BinarySearch(_bounds, value);
            point.Buckets[bucket < 0 ? ~bucket : bucket]++;
            point.Value += value;
        }
        else
        {
            point.Value = _isSum || (isOverflow && _isObserved) ? point.Value + value : value;
        }
    }

    private static double[] BoundsOf(Instrument instrument) => instrument switch
    {
        Histogram<double> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds],
        Histogram<int> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds.Select(bound => (double)bound)],
        Histogram<long> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds.Select(bound => (double)bound)],
        _ => DefaultBounds,
    };

    /// <summary>The value of one series: a number, or the sum and the buckets of a histogram.</summary>
    private sealed class Point(long[] buckets)
    {
        public double Value { get; set; }

        public long[] Buckets => buckets;
    }
}
