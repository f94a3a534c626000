using System.Diagnostics;
using System.Text;

namespace PeerPigeon.Tests;

/// <summary>Runs a program in a pseudo-terminal with <c>script</c> from util-linux, to type into it and read its output.</summary>
internal sealed class Pty : IAsyncDisposable
{
    private readonly Process _process;
    private readonly StringBuilder _shown = new();
    private readonly Task _reading;
    private volatile bool _hasEnded;
    private readonly ChangeSignal _changes = new();

    public Pty(string command, string directory)
    {
        ProcessStartInfo start = new("script", ["-qfec", command, "/dev/null"])
        {
            WorkingDirectory = directory, UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true,
        };
        start.Environment["TERM"] = "xterm";
        _process = PigeonProcess.StartInterruptible(start);
        _reading = ReadAsync();
    }

    public string Shown
    {
        get
        {
            lock (_shown)
                return _shown.ToString();
        }
    }

    public async Task TypeAsync(string text)
    {
        await _process.StandardInput.WriteAsync(text);
        await _process.StandardInput.FlushAsync();
    }

    /// <summary>Waits until it shows a text.</summary>
    public async Task ShowsAsync(string text, TimeSpan within)
    {
        await _changes.UntilAsync(() => IsThere() || _hasEnded, within, () => $"'{text}' is not shown, but: {Shown}");
        Assert.True(IsThere(), $"the program ended and had not shown '{text}', but: {Shown}");

        bool IsThere() => Shown.Contains(text, StringComparison.Ordinal);
    }

    /// <summary>The program's exit code.</summary>
    public async Task<int> ExitAsync(TimeSpan within)
    {
        await _process.WaitForExitAsync().WaitAsync(within);
        await _reading.WaitAsync(within);
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync().WaitAsync(TestTimeouts.End);
        _process.Dispose();
    }

    private async Task ReadAsync()
    {
        var buffer = new char[4096];
        while (await _process.StandardOutput.ReadAsync(buffer) is var length and > 0)
        {
            lock (_shown)
                _shown.Append(buffer, 0, length);
            _changes.Notify();
        }

        _hasEnded = true;
        _changes.Notify();
    }
}
