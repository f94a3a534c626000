using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// The recent failures and latency of one member's handler, as one caller sees them. An instance that does much worse than the best is an outlier:
/// it gets only an occasional probe until it has recovered.
/// </summary>
internal sealed class InstanceHealth
{
    private const double MinWeight = 1.0 / 16, FailureMargin = 0.25, LatencyFactor = 3;
    private static readonly TimeSpan LatencyMargin = TimeSpan.FromMilliseconds(100), HalfLife = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1), MaxPause = TimeSpan.FromSeconds(16);

    private double _failureRate;
    private TimeSpan? _latency;
    private TimeSpan _pause;
    private MonotonicTime _sampledAt = MonotonicTime.Start;
    private MonotonicTime? _probeAt;     // null unless it is an outlier

    /// <summary>Determines which of the instances that could serve a request are outliers.</summary>
    public static void Compare(ReadOnlySpan<InstanceHealth> instances, MonotonicTime now)
    {
        double failureLimit = 1;
        foreach (InstanceHealth instance in instances)
            failureLimit = Math.Min(failureLimit, instance._failureRate + FailureMargin);
        TimeSpan latencyLimit = TimeSpan.MaxValue;
        foreach (InstanceHealth instance in instances)
        {
            if (instance._failureRate <= failureLimit && (instance._latency * LatencyFactor) + LatencyMargin is { } limit && limit < latencyLimit)
                latencyLimit = limit;
        }

        foreach (InstanceHealth instance in instances)
        {
            if (instance._failureRate <= failureLimit && !(instance._latency > latencyLimit))
            {
                instance._probeAt = null;
            }
            else if (instance._probeAt is null)
            {
                instance._pause = FirstPause;
                instance._probeAt = now + FirstPause;
            }
        }
    }

    /// <summary>Whether it is an outlier whose next probe is not due.</summary>
    public bool IsAvoided(MonotonicTime now) => now < _probeAt;

    public void OnChosen(MonotonicTime now)
    {
        if (!(now >= _probeAt))
            return;
        _pause = 2 * _pause < MaxPause ? 2 * _pause : MaxPause;
        _probeAt = now + _pause;
    }

    public void OnFailure(MonotonicTime now) => Sample(failure: 1, now);

    public void OnSuccess(TimeSpan latency, MonotonicTime now)
    {
        double weight = Sample(failure: 0, now);
        _latency = (_latency + ((latency - _latency) * weight)) ?? latency;
    }

    // Older samples fade with time too, so that a single probe counts for much.
    private double Sample(double failure, MonotonicTime now)
    {
        double weight = Math.Max(MinWeight, 1 - Math.Pow(0.5, (now - _sampledAt) / HalfLife));
        _failureRate = _failureRate + ((failure - _failureRate) * weight);
        _sampledAt = now;
        return weight;
    }
}
