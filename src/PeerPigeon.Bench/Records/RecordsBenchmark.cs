using Newtonsoft.Json.Linq;
using PeerPigeon.Bench.Processes;

namespace PeerPigeon.Bench.Records;

/// <summary><c>bench records</c>: one of three peers writes records and reads them back, in series that grow tenfold.</summary>
internal sealed class RecordsBenchmark(BenchArguments arguments, BenchView view, CancellationToken stop)
{
    private const int Members = 3;
    private const int ValueBytes = 200;

    // After 2,000 records the JIT compiler was still busy, and the smallest series cost twice as much per record as the others.
    private const int WarmUp = 10_000;
    private const int QuickWarmUp = 200;

    private static readonly int[] Sizes = [1_000, 10_000, 100_000];
    private static readonly string Value = new('x', ValueBytes);

    public async Task RunAsync()
    {
        using TemporaryDirectory state = new();
        // The writing peer keeps its records on disk, as a service does.
        await using LocalMesh mesh = await LocalMesh.StartAsync(stop, [["--state", state.Path], .. Enumerable.Repeat(Array.Empty<string>(), Members - 1)]);
        int warmUp = arguments.Quick ? QuickWarmUp : WarmUp;
        await CommandLoad.RunAsync(mesh.Peers[0], warmUp, Put("warm-up"), stop);
        await CommandLoad.RunAsync(mesh.Peers[0], warmUp, Get("warm-up"), stop);
        foreach (int count in arguments.Quick ? Sizes[..^1] : Sizes)
        {
            string series = $"of-{count}";
            await MeasureAsync(mesh, "put", count, Put(series));
            await MeasureAsync(mesh, "get", count, Get(series));
        }
    }

    private static Func<int, string> Put(string series) => i => $"\"cmd\":\"dhtPut\",\"key\":\"{series}-{i}\",\"value\":\"{Value}\"";

    private static Func<int, string> Get(string series) => i => $"\"cmd\":\"dhtGet\",\"key\":\"{series}-{i}\"";

    private async Task MeasureAsync(LocalMesh mesh, string operation, int count, Func<int, string> command)
    {
        TimeSpan cpu = mesh.Cpu;
        CommandLoad load = await CommandLoad.RunAsync(mesh.Peers[0], count, command, stop);
        cpu = mesh.Cpu - cpu;
        int failed = load.Faults.Values.Sum();
        string label = $"{operation} {count:N0} records";
        JObject errors = new(load.Faults.Select(fault => new JProperty(fault.Key, fault.Value)));
        view.Add(new("records", label, [("operation", operation), ("records", count), ("members", Members), ("valueBytes", ValueBytes), ("errorCodes", errors)],
        [
            (BenchColumn.Seconds, load.Took.TotalSeconds),
            (BenchColumn.RecordsPerSecond, count / load.Took.TotalSeconds),
            (BenchColumn.MedianMillis, Percentiles.Of(load.Millis, 0.5)),
            (BenchColumn.P99Millis, Percentiles.Of(load.Millis, 0.99)),
            (BenchColumn.CpuEach, cpu.TotalMicroseconds / count),
            (BenchColumn.Errors, failed),
        ]));
        if (failed > 0)
            view.Fault($"{label}: {failed:N0} failed: {string.Join(", ", load.Faults.Select(fault => $"{fault.Value:N0} with {fault.Key}"))}");
    }
}
