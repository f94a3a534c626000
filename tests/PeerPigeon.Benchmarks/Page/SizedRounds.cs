using System.Diagnostics;

namespace PeerPigeon.Benchmarks;

/// <summary>Sizes each round of a load by the rate of the previous one, so that a round keeps its length however fast a product is.</summary>
/// <param name="run">The options.</param>
/// <param name="load">Performs a number of operations.</param>
/// <param name="cpuTime">The CPU time of all processes that take part.</param>
internal sealed class SizedRounds(SectionRun run, Func<int, Task> load, Func<TimeSpan> cpuTime)
{
    private const int MinCount = 200;

    private double _rate;

    /// <param name="isFirstLoad">Whether the processes are new, so that .NET still has to optimize most of their code.</param>
    public async Task WarmUpAsync(bool isFirstLoad)
    {
        int seconds = isFirstLoad ? 10 : 2;
        var watch = Stopwatch.StartNew();
        do
            await MeasureAsync(seconds: 0.5);
        while (!run.Quick && watch.Elapsed.TotalSeconds < seconds);
    }

    public Task<Result> MeasureAsync() => MeasureAsync(run.Quick ? 0.2 : 2);

    private async Task<Result> MeasureAsync(double seconds)
    {
        int count = Math.Max((int)(seconds * _rate), MinCount);
        TimeSpan cpuBefore = cpuTime();
        var watch = Stopwatch.StartNew();
        await load(count).WaitAsync(run.Stop);
        _rate = count / watch.Elapsed.TotalSeconds;
        return new(_rate, (cpuTime() - cpuBefore).TotalMicroseconds / count);
    }

    internal sealed record Result(double PerSecond, double CpuMicroseconds);
}
