using System.Diagnostics;

namespace PeerPigeon.Benchmarks;

/// <summary>Measures the time and allocations of one round. Work before <see cref="Start"/> is setup and is not counted.</summary>
internal sealed class RoundTimer
{
    private long _startedAt;
    private long _allocatedBefore;
    private bool _stopped;

    public double SecondsPerOperation { get; private set; }

    public double BytesPerOperation { get; private set; }

    public void Start()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
        _allocatedBefore = GC.GetTotalAllocatedBytes(precise: true);
        _startedAt = Stopwatch.GetTimestamp();
    }

    /// <summary>Records a duration that another process measured.</summary>
    public void Record(double seconds, double operations) => (_stopped, SecondsPerOperation) = (true, seconds / operations);

    /// <param name="operations">The number of operations since <see cref="Start"/>.</param>
    public void Stop(double operations) => Stop(operations, Stopwatch.GetTimestamp());

    /// <param name="operations">The number of operations since <see cref="Start"/>.</param>
    /// <param name="at">The <see cref="Stopwatch"/> timestamp of the last operation.</param>
    public void Stop(double operations, long at)
    {
        if (_startedAt == 0 || _stopped)
            throw new InvalidOperationException("a round starts once and stops once");
        _stopped = true;
        SecondsPerOperation = Stopwatch.GetElapsedTime(_startedAt, at).TotalSeconds / operations;
        BytesPerOperation = (GC.GetTotalAllocatedBytes(precise: true) - _allocatedBefore) / operations;
    }
}
