using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Bench.Processes;

namespace PeerPigeon.Benchmarks;

/// <summary>The rate and the CPU time of writing and reading the documents of one space.</summary>
internal sealed class DocumentRateBenchmark(IMeshStorage storage, DocumentSpace space)
{
    private static readonly ParallelOptions Callers = new() { MaxDegreeOfParallelism = 64 };
    private static readonly string Text = new('x', 80);

    private readonly StoreOptions _options = new() { Space = space };
    private int _written;

    public static Section Section { get; } = new(
        "storage",
        "Documents",
        """
        64 callers store new documents of about 100 bytes, with flushed commits, until a second process has copies. Then they read them locally.
        A round takes about 2 s. The CPU time is that of both processes.
        """,
        RunAsync);

    private static async Task RunAsync(SectionRun run)
    {
        await using QueueLab lab = new(run);
        string hub = await lab.StartHubAsync();
        ClientProcess replica = await lab.StartClientAsync(QueueProduct.Flushed, hub, QueueClient.Receiver);
        using TemporaryDirectory directory = new();
        using IHost host = StatefulHost.Build(hub, QueueProduct.Flushed, "writer", directory.Path);
        await host.StartAsync(run.Stop);
        try
        {
            IMeshStorage storage = host.Services.GetRequiredService<IPeerPigeonMesh>().Storage;
            await MeasureAsync(run, storage, () => Environment.CpuUsage.TotalTime + replica.CpuTime);
        }
        finally
        {
            await host.StopAsync();
        }
    }

    private static async Task MeasureAsync(SectionRun run, IMeshStorage storage, Func<TimeSpan> cpuTime)
    {
        List<(string Operation, DocumentSpace Space, SizedRounds Rounds)> cells = [];
        foreach (DocumentSpace space in (DocumentSpace[])[DocumentSpace.Shared, DocumentSpace.Private])
        {
            DocumentRateBenchmark documents = new(storage, space);
            cells.Add(("Write", space, new SizedRounds(run, documents.WriteAsync, cpuTime)));
            cells.Add(("Read", space, new SizedRounds(run, documents.ReadAsync, cpuTime)));
        }

        for (var i = 0; i < cells.Count; i++)
            await cells[i].Rounds.WarmUpAsync(isFirstLoad: i == 0);
        ResultTable table = run.AddTable("Measurement", (nameof(DocumentSpace.Private), nameof(DocumentSpace.Shared)));
        for (var round = 0; round < run.Rounds; round++)
        {
            foreach ((string operation, DocumentSpace space, SizedRounds rounds) in cells)
            {
                SizedRounds.Result result = await rounds.MeasureAsync();
                table.Add($"{operation}s/s", $"{space}", result.PerSecond);
                table.Add($"{operation}: CPU, µs", $"{space}", result.CpuMicroseconds);
            }
        }
    }

    private async Task WriteAsync(int count)
    {
        await Parallel.ForAsync(_written, _written + count, Callers, async (number, cancel) =>
            await storage.StoreAsync($"{space}/{number}", new Sample(number, Text), _options, cancel));
        _written += count;
        await storage.WaitForCopiesAsync(1, TimeSpan.FromMinutes(2));
    }

    private Task ReadAsync(int count) => Parallel.ForAsync(0, count, Callers, async (index, cancel) =>
    {
        int number = index % _written;
        Sample? read = await storage.GetAsync<Sample>($"{space}/{number}", cancellationToken: cancel);
        if (read?.Number != number)
            throw new BenchmarkFailedException($"the document {space}/{number} was not read back");
    });
}
