using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;

namespace PeerPigeon.Benchmarks;

/// <summary>Measures how the CPU time of a start and the memory grow with the documents in a state directory.</summary>
/// <remarks>The documents are unsigned, which fills the store faster. A start neither reads nor verifies signatures.</remarks>
internal static class DocumentsBenchmark
{
    private const int ConcurrentWrites = 1_000, Starts = 3;

    public static async Task RunAsync(BenchmarkRun run)
    {
        // Taken once, because a stopped host stays reachable for a moment, and would be subtracted from the next one.
        long idleBytes = GC.GetTotalMemory(forceFullCollection: true);
        foreach (int bucketCount in (int[])[1, run.Size(100, 3)])
        {
            string[] buckets = [.. Enumerable.Range(0, bucketCount).Select(number => number == 0 ? "default" : $"bucket-{number}")];
            DirectoryInfo state = Directory.CreateTempSubdirectory("pigeon-documents-");
            try
            {
                (Figure? Time, Figure? Memory) smaller = default;
                var stored = 0;
                foreach (int count in run.Size<int[]>([50_000, 500_000], [100, 1_000]))
                {
                    await UseAsync(state, buckets, storage => FillAsync(storage, buckets, stored, count));
                    stored = count;
                    smaller = await MeasureAsync(run, state, buckets, count, idleBytes, smaller);
                }
            }
            finally
            {
                state.Delete(recursive: true);
            }
        }
    }

    private static async Task FillAsync(IMeshStorage storage, string[] buckets, int from, int to)
    {
        StoreOptions shared = new() { Space = DocumentSpace.Shared };
        foreach (int[] numbers in Enumerable.Range(from, to - from).Chunk(ConcurrentWrites))
            await Task.WhenAll(
                numbers.Select(i => storage.Bucket(buckets[i % buckets.Length]).StoreAsync($"order/{i}", new string('x', 100), shared)));
    }

    private static async Task<(Figure Time, Figure Memory)> MeasureAsync(
        BenchmarkRun run, DirectoryInfo state, string[] buckets, int count, long idleBytes, (Figure? Time, Figure? Memory) smaller)
    {
        List<double> microseconds = [], bytes = [];
        for (var round = 0; round < run.Size(Starts, 1); round++)
        {
            TimeSpan start = Environment.CpuUsage.TotalTime;
            await UseAsync(state, buckets, async storage =>
            {
                Document?[] last = await Task.WhenAll(Enumerable.Range(count - buckets.Length, buckets.Length)
                    .Select(i => storage.Bucket(buckets[i % buckets.Length]).GetAsync($"order/{i}")));
                microseconds.Add((Environment.CpuUsage.TotalTime - start).TotalMicroseconds / count);
                bytes.Add((double)(GC.GetTotalMemory(forceFullCollection: true) - idleBytes) / count);
                if (last.Contains(null))
                    throw new BenchmarkFailedException($"documents are missing after a restart with {count} of them");
            });
        }

        string name = $"{count:#,0} documents in {buckets.Length} {(buckets.Length == 1 ? "bucket" : "buckets")}";
        return (
            run.Show(new($"{name}: start CPU, each", Unit.Microseconds, Spread.Of(microseconds)), smaller.Time),
            run.Show(new($"{name}: heap, each", Unit.Bytes, Spread.Of(bytes)), smaller.Memory));
    }

    private static async Task UseAsync(DirectoryInfo state, string[] buckets, Func<IMeshStorage, Task> use)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddAkka("bench", akka => akka
            .AddHocon(HoconConfig.Parse("akka.loglevel = ERROR, peerpigeon.storage { documents = 1000000, bytes = 1 GiB }"), HoconAddMode.Prepend)
            .WithPeerPigeon(mesh =>
            {
                (mesh.NetworkName, mesh.AutoConnect, mesh.StatePath, mesh.Buckets) = ("bench", false, state.FullName, buckets);
                mesh.PeerId = Samples.Peer(1).ToString();
            }));
        using IHost host = builder.Build();
        await host.StartAsync();
        await use(host.Services.GetRequiredService<IPeerPigeonMesh>().Storage);
        await host.StopAsync();
    }
}
