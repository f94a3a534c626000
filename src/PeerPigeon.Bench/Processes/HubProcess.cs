namespace PeerPigeon.Bench.Processes;

/// <summary><c>pigeon hub</c> on a free port of loopback.</summary>
internal sealed class HubProcess : IAsyncDisposable
{
    private readonly BenchProcess _process;

    private HubProcess(BenchProcess process, string url)
    {
        _process = process;
        Url = url;
    }

    /// <summary>Where it listens.</summary>
    public string Url { get; }

    /// <summary>Processor time since it was started.</summary>
    public TimeSpan Cpu => _process.Cpu;

    /// <summary>Bytes of memory that it holds.</summary>
    public long Memory => _process.Memory;

    public static async Task<HubProcess> StartAsync(CancellationToken stop, params IEnumerable<string> options)
    {
        BenchProcess process = new(["hub", "--listen", "http://127.0.0.1:0", .. options], static _ => { }, static _ => { });
        try
        {
            return new(process, (string)(await process.ReadyAsync(stop))["listen"]![0]!);
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
