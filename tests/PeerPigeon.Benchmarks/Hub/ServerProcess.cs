using System.Globalization;
using System.Net;
using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Benchmarks;

/// <summary>A <see cref="Server"/> in a child process.</summary>
internal sealed class ServerProcess(ChildProcess process, IPEndPoint address) : IAsyncDisposable
{
    public IPEndPoint Address => address;

    public static async Task<ServerProcess> StartAsync(string kind)
    {
        ChildProcess process = new(OwnProgram.With(typeof(Server).Assembly.Location, ["--serve", kind]));
        string url = await process.ReadLineAsync() ?? throw new BenchmarkFailedException($"the {kind} server did not start");
        return new(process, new(IPAddress.Loopback, new Uri(url).Port));
    }

    /// <summary>The server's working set after a full garbage collection, and its CPU time so far.</summary>
    public async Task<(long WorkingSet, TimeSpan Cpu)> GetUsageAsync()
    {
        process.WriteLine("");
        string[] parts = (await process.ReadLineAsync() ?? throw new BenchmarkFailedException("the server is gone")).Split(' ');
        return (long.Parse(parts[0], CultureInfo.InvariantCulture), TimeSpan.FromSeconds(double.Parse(parts[1], CultureInfo.InvariantCulture)));
    }

    public ValueTask DisposeAsync() => process.CloseAsync(TimeSpan.FromSeconds(15));
}
