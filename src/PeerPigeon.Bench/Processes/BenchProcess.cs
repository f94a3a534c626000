using System.Diagnostics;
using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Bench.Processes;

/// <summary>
/// A hub or a peer as a process of its own, driven by JSON Lines as a script would. It ends with this process, however that comes.
/// </summary>
internal sealed class BenchProcess : IAsyncDisposable
{
    private const int BufferBytes = 64 * 1024;
    private const string ReadyLine = """{"event":"ready",""";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly Process _process;
    private readonly LineWriter _input;
    private readonly Action<string> _heard;
    private readonly Action<IOException> _ended;
    private readonly TaskCompletionSource<JObject> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _reading;
    private volatile string _lastError = "";

    /// <param name="arguments">The verb and its arguments.</param>
    /// <param name="heard">Told of every line that it writes, one at a time.</param>
    /// <param name="ended">Told when it has ended, and how.</param>
    public BenchProcess(IEnumerable<string> arguments, Action<string> heard, Action<IOException> ended)
    {
        _heard = heard;
        _ended = ended;
        ProcessStartInfo start = OwnProgram.With([.. arguments, "--json"]);
        start.RedirectStandardError = true;
        start.StandardErrorEncoding = Surroundings.Utf8;
        start.Environment[OwnProgram.Parent] = Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        _process = Process.Start(start)!;
        // The writer that comes with it flushes after every line.
        _input = new(new StreamWriter(_process.StandardInput.BaseStream, bufferSize: BufferBytes));
        _reading = Task.Run(ReadAsync);
    }

    /// <summary>Processor time since it was started.</summary>
    public TimeSpan Cpu
    {
        get
        {
            _process.Refresh();
            return _process.TotalProcessorTime;
        }
    }

    /// <summary>Bytes of memory that it holds.</summary>
    public long Memory
    {
        get
        {
            _process.Refresh();
            return _process.WorkingSet64;
        }
    }

    /// <summary>What it says when it is ready.</summary>
    public async Task<JObject> ReadyAsync(CancellationToken stop)
    {
        try
        {
            return await _ready.Task.WaitAsync(Patience, stop);
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"a process of the benchmark was not ready within {Patience.TotalSeconds:0} s", late);
        }
    }

    public void Write(string line) => _input.Write(line);

    /// <summary>Ends it at once: it holds nothing of value, and nobody would miss its goodbye.</summary>
    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _reading;
        await _input.DisposeAsync();
        _process.Dispose();
    }

    private async Task ReadAsync()
    {
        Task errors = ReadErrorsAsync();
        using StreamReader output = new(_process.StandardOutput.BaseStream, bufferSize: BufferBytes);
        while (await output.ReadLineAsync() is { } line)
        {
            if (line.StartsWith(ReadyLine, StringComparison.Ordinal))
                _ready.TrySetResult(JObject.Parse(line));
            _heard(line);
        }

        await errors;
        await _process.WaitForExitAsync();
        IOException end = new(string.Create(CultureInfo.InvariantCulture, $"a process of the benchmark ended with {_process.ExitCode}: {_lastError}"));
        _ready.TrySetException(end);
        _ended(end);
    }

    private async Task ReadErrorsAsync()
    {
        while (await _process.StandardError.ReadLineAsync() is { } line)
            _lastError = line;
    }
}
