using System.Diagnostics;
using System.Globalization;

namespace PeerPigeon.Benchmarks;

/// <summary>The message of the service benchmarks: about 100 bytes of JSON.</summary>
internal sealed record Sample(long Number, string Text);

/// <summary>One side of a service benchmark, in a process of its own. Every product under test runs the same loads through this class.</summary>
internal abstract class ServiceClient : IAsyncDisposable
{
    public const string Latency = "latency", Requests = "requests", Deliveries = "deliveries";
    public const string OwnSerializer = "default", SystemTextJson = "System.Text.Json", NewtonsoftJson = "Newtonsoft.Json";

    // Bursts keep every product within its buffers, so that none gains speed by dropping messages.
    private const int Callers = 64, Burst = 10_000;
    private static readonly Sample Message = new(0, new('x', 80));

    private long _published;
    private long _received;

    /// <summary>Runs a client. Each input line names a load and its seconds, and is answered with the seconds per operation.</summary>
    public static async Task RunAsync(string product, string url, string serializer, bool isServer)
    {
        await using ServiceClient client = product switch
        {
            NatsServiceClient.Product => new NatsServiceClient(url, serializer),
            RemotingClient.DotNetty or RemotingClient.Mesh => new RemotingClient(product, url),
            _ => new MeshServiceClient(url, product, serializer),
        };
        await client.StartAsync(isServer);
        Console.WriteLine("ready");
        while (await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } line)
        {
            string[] words = line.Split(' ');
            var length = TimeSpan.FromSeconds(double.Parse(words[1], CultureInfo.InvariantCulture));
            Console.WriteLine((await client.MeasureAsync(words[0], length)).ToString(CultureInfo.InvariantCulture));
        }
    }

    public abstract ValueTask DisposeAsync();

    protected abstract Task StartAsync(bool isServer);

    protected abstract Task<Sample> AskAsync(Sample request);

    protected abstract ValueTask PublishAsync(Sample message);

    protected void OnPublished() => Interlocked.Increment(ref _received);

    /// <summary>The reply to each request. It carries the number of publications received.</summary>
    protected Sample Answer(Sample request) => request with { Number = Interlocked.Read(ref _received) };

    private async Task<double> MeasureAsync(string load, TimeSpan length)
    {
        await AskAsync(Message);
        var watch = Stopwatch.StartNew();
        if (load == Latency)
        {
            List<double> times = await AskUntilAsync(watch, length);
            return times.Order().ElementAt(times.Count / 2);
        }

        long count = load == Requests
            ? (await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => AskUntilAsync(watch, length)))).Sum(times => times.Count)
            : await PublishUntilAsync(watch, length);
        return watch.Elapsed.TotalSeconds / count;
    }

    private async Task<List<double>> AskUntilAsync(Stopwatch watch, TimeSpan end)
    {
        List<double> times = [];
        while (watch.Elapsed is var start && start < end)
        {
            await AskAsync(Message);
            times.Add((watch.Elapsed - start).TotalSeconds);
        }

        return times;
    }

    private async Task<long> PublishUntilAsync(Stopwatch watch, TimeSpan end)
    {
        long before = _published;
        while (watch.Elapsed < end)
        {
            for (var i = 0; i < Burst; i++, _published++)
                await PublishAsync(Message);
            while ((await AskAsync(Message)).Number < _published)
            {
                if (watch.Elapsed > end + TimeSpan.FromMinutes(1))
                    throw new BenchmarkFailedException("published messages were lost");
            }
        }

        return _published - before;
    }
}
