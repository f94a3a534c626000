using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Benchmarks;

/// <summary>A <c>nats-server</c> on loopback.</summary>
internal sealed class NatsServer : IAsyncDisposable
{
    private readonly TaskCompletionSource<string> _url = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ChildProcess _process;

    private NatsServer(string[] options) => _process = new(
        new("nats-server", ["-a", "127.0.0.1", "-p", "-1", .. options]) { UseShellExecute = false, RedirectStandardError = true },
        onError: line =>
        {
            if (line.Split("client connections on ") is [_, var address])
                _url.TrySetResult($"nats://{address}");
        });

    /// <summary>Completes when it accepts clients.</summary>
    public Task<string> Url => _url.Task;

    /// <summary>Starts it, and adds its version to the notes of the run.</summary>
    public static async Task<NatsServer> StartAsync(SectionRun run, params string[] options)
    {
        run.Notes.Add($"Compared with {(await Tool.VersionAsync("nats-server", run.Stop)).Replace(": v", " ", StringComparison.Ordinal)}.");
        return new(options);
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
