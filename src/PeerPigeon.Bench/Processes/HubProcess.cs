using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Bench.Processes;

/// <summary>A <c>pigeon hub</c> child process that listens on a free loopback port.</summary>
internal sealed record HubProcess(ChildProcess Process, string Url) : IAsyncDisposable
{
    private const string ReadyLine = """{"event":"ready",""";
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    public static async Task<HubProcess> StartAsync(CancellationToken stop, params IEnumerable<string> options)
    {
        TaskCompletionSource<string> ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ChildProcess process = BenchProcess.Start(["hub", "--listen", "http://127.0.0.1:0", .. options], line =>
        {
            if (line.StartsWith(ReadyLine, StringComparison.Ordinal))
                ready.TrySetResult(line);
        });
        try
        {
            await Task.WhenAny(ready.Task, process.Exited, Task.Delay(StartTimeout, stop));
            stop.ThrowIfCancellationRequested();
            if (ready.Task.IsCompleted)
                return new(process, (string)JObject.Parse(await ready.Task)["listen"]![0]!);
            if (process.Exited.IsCompleted)
                throw await BenchProcess.ExitErrorAsync(process);
            throw new TimeoutException($"the benchmark's hub was not ready within {StartTimeout.TotalSeconds:0} s");
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync() => Process.DisposeAsync();
}
