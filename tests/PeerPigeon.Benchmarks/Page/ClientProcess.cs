using System.Diagnostics;
using System.Globalization;
using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Benchmarks;

/// <summary>Another process, by default of this program. It prints a line when it is ready, and answers each command with a number.</summary>
internal sealed class ClientProcess(ProcessStartInfo start, CancellationToken stop) : IAsyncDisposable
{
    private readonly ChildProcess _process = new(start);

    public ClientProcess(string[] arguments, CancellationToken stop)
        : this(OwnProgram.With(typeof(ClientProcess).Assembly.Location, arguments), stop)
    {
    }

    public TimeSpan CpuTime => _process.Cpu;

    public Task WaitUntilReadyAsync() => Tool.ReadLineAsync(_process, stop);

    public async Task<double> CallAsync(string command, int argument = 0)
    {
        _process.WriteLine($"{command} {argument}");
        return double.Parse(await Tool.ReadLineAsync(_process, stop), CultureInfo.InvariantCulture);
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
