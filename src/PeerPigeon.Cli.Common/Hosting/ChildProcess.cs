using System.Diagnostics;
using PeerPigeon.Cli.Output;

namespace PeerPigeon.Cli.Hosting;

/// <summary>A child process that is driven by lines of UTF-8 text on its standard streams. Disposing it kills the process.</summary>
internal sealed class ChildProcess : IAsyncDisposable
{
    private const int BufferBytes = 64 * 1024;
    private const int KeptErrors = 3;

    private readonly Process _process;
    private readonly LineWriter _input;
    private readonly StreamReader _output;
    private readonly Queue<string> _errors = new();

    /// <summary>Starts the process.</summary>
    /// <param name="start">The program. Its standard error is read only if this redirects it.</param>
    /// <param name="onOutput">Receives each line of standard output, one at a time; null if the caller uses <see cref="ReadLineAsync"/>.</param>
    /// <param name="onError">Receives each line of standard error, one at a time.</param>
    public ChildProcess(ProcessStartInfo start, Action<string>? onOutput = null, Action<string>? onError = null)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = true;
        _process = Process.Start(start)!;
        // The writer of Process flushes after every line, and its reader has a small buffer.
        _input = new(new StreamWriter(_process.StandardInput.BaseStream, bufferSize: BufferBytes));
        _output = new(_process.StandardOutput.BaseStream, bufferSize: BufferBytes);
        Exited = Task.Run(async () =>
        {
            await Task.WhenAll(
                onOutput is null ? Task.CompletedTask : ReadLinesAsync(_output, onOutput),
                start.RedirectStandardError ? ReadLinesAsync(_process.StandardError, KeepError + onError) : Task.CompletedTask);
            await _process.WaitForExitAsync();
            return _process.ExitCode;
        });
    }

    public int Id => _process.Id;

    /// <summary>Completes with the exit code, after the callbacks have received their last lines.</summary>
    public Task<int> Exited { get; }

    /// <summary>CPU time since the start.</summary>
    public TimeSpan Cpu => Refreshed().TotalProcessorTime;

    /// <summary>The working set in bytes.</summary>
    public long Memory => Refreshed().WorkingSet64;

    /// <summary>The last few lines of standard error, oldest first.</summary>
    public IReadOnlyList<string> LastErrors
    {
        get
        {
            lock (_errors)
                return [.. _errors];
        }
    }

    /// <summary>Queues a line for standard input. The line is dropped if the process has exited.</summary>
    public void WriteLine(string line) => _input.Write(line);

    /// <summary>Reads the next line of standard output; null at its end.</summary>
    public Task<string?> ReadLineAsync() => _output.ReadLineAsync();

    public void Kill(bool entireProcessTree = false) => _process.Kill(entireProcessTree);

    /// <summary>Closes standard input, gives the process time to exit, and then disposes it.</summary>
    public async ValueTask CloseAsync(TimeSpan timeout)
    {
        await _input.DisposeAsync();
        try
        {
            _process.StandardInput.Close();
            await Exited.WaitAsync(timeout);
        }
        catch (Exception stuck) when (stuck is TimeoutException or IOException)
        {
            // The process is killed below.
        }

        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Kill();
        await Exited;
        await _input.DisposeAsync();
        _output.Dispose();
        _process.Dispose();
    }

    private static async Task ReadLinesAsync(StreamReader reader, Action<string> onLine)
    {
        while (await reader.ReadLineAsync() is { } line)
            onLine(line);
    }

    private void KeepError(string line)
    {
        lock (_errors)
        {
            _errors.Enqueue(line);
            if (_errors.Count > KeptErrors)
                _errors.Dequeue();
        }
    }

    private Process Refreshed()
    {
        _process.Refresh();
        return _process;
    }
}
