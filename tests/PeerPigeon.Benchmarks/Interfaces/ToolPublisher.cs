using System.Diagnostics;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Benchmarks;

/// <summary>Publishes through each interface of a <c>pigeon join</c>.</summary>
internal sealed class ToolPublisher(ChildProcess node, ChildProcess pipe, HttpClient http) : IAsyncDisposable
{
    public const string Topic = "orders";

    // The input of a process is queued, so lines are written in a few large pieces.
    private const int LinesPerWrite = 50;

    public static async Task<ToolPublisher> StartAsync(string hub, IPeerPigeonMesh subscriber, CancellationToken stop)
    {
        TaskCompletionSource<string> ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ChildProcess node = Tool.Start(
            Tool.Pigeon("join", hub, "--network", "bench", "--name", "node", "--no-fallback", "--http", "0"),
            line =>
            {
                if (line.StartsWith("""{"event":"ready",""", StringComparison.Ordinal))
                    ready.TrySetResult((string)JObject.Parse(line)["http"]!);
                else if (line.Contains("\"ok\":false", StringComparison.Ordinal))
                    Console.Error.WriteLine(line);
            });
        string url = await ready.Task.WaitAsync(stop);

        // The node is another process, so the benchmark polls in real time.
        while (subscriber.FindMembers(To.Name("node")).Count == 0)
            await Task.Delay(5, stop);
        await subscriber.WaitUntilKnownAsync(To.Name("node"), stop);
        ProcessStartInfo pipe = OwnProgram.With(Path.Combine(AppContext.BaseDirectory, "pigeon.dll"), ["pub", Topic, "--lines", "--node", url]);
        return new(node, Tool.Start(pipe), new HttpClient { BaseAddress = new(url) });
    }

    public Task PublishJsonLinesAsync(Order order, int count) =>
        WriteAsync(node, $$"""{"id":1,"cmd":"publish","topic":"{{Topic}}","content":{{order.ToJson()}}}""", count);

    public Task PipeAsync(Order order, int count) => WriteAsync(pipe, order.ToJson(), count);

    public Task PostAsync(Order order, int count)
    {
        byte[] body = Encoding.UTF8.GetBytes($$"""{"topic":"{{Topic}}","content":{{order.ToJson()}}}""");
        return Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (_, stop) =>
        {
            using ByteArrayContent content = new(body) { Headers = { ContentType = new("application/json") } };
            using HttpResponseMessage response = await http.PostAsync("api/publish", content, stop);
            response.EnsureSuccessStatusCode();
        });
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await pipe.DisposeAsync();
        await node.DisposeAsync();
    }

    private static Task WriteAsync(ChildProcess process, string line, int count)
    {
        foreach (string[] lines in Enumerable.Repeat(line, count).Chunk(LinesPerWrite))
            process.WriteLine(string.Join('\n', lines));
        return Task.CompletedTask;
    }
}
