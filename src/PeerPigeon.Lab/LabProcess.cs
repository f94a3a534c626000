using System.Diagnostics;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab.Clients;

namespace PeerPigeon.Lab;

/// <summary>A running hub, peer or client group of a lab: sends it commands, suspends and stops it, and saves its output.</summary>
internal sealed class LabProcess : IAsyncDisposable
{
    private readonly ChildProcess _process;
    private readonly ProcessOutputParser _output;
    private readonly LabEventLog _eventLog;
    private readonly Task<int> _end;                    // the exit code, once all output is saved
    private Process? _suspender;                              // the shell that keeps it suspended
    private long _commands;
    private LabEventKind _exitKind = LabEventKind.Lost;

    /// <summary>Starts the process.</summary>
    /// <param name="name">Its name in the lab.</param>
    /// <param name="start">The program, from <see cref="OwnProgram.Supervised"/>.</param>
    /// <param name="report">The directory for its output; null to discard the output.</param>
    /// <param name="onMessage">Called for every message that a peer receives.</param>
    /// <param name="eventLog">Records its lifecycle events.</param>
    public LabProcess(string name, ProcessStartInfo start, string? report, Action<JObject> onMessage, LabEventLog eventLog)
    {
        Name = name;
        _eventLog = eventLog;
        _output = new(name, onMessage, eventLog);
        TextWriter outputLog = OpenLog("jsonl"), errorLog = OpenLog("err");
        _process = new(start, (Action<string>)outputLog.WriteLine + _output.OnLine, errorLog.WriteLine);
        _output.Requested += Echo;
        _end = AwaitExitAsync(outputLog, errorLog);

        TextWriter OpenLog(string extension) =>
            report is null ? TextWriter.Null : new StreamWriter(Path.Combine(report, $"{name}.{extension}"), append: true);
    }

    /// <summary>Its name in the lab.</summary>
    public string Name { get; }

    /// <summary>The peer's current state.</summary>
    public PeerSnapshot Snapshot => _output.Snapshot;

    /// <summary>How many of its links a peer has lost.</summary>
    public int LostLinks => _output.LostLinks;

    /// <summary>The latest report of a client group; null before the first one.</summary>
    public ClientsReport? Clients => _output.Clients;

    /// <summary>Whether the process has exited.</summary>
    public bool HasEnded => _end.IsCompleted;

    /// <summary>Waits for the <c>ready</c> event.</summary>
    /// <exception cref="LabException">The process exited, or the wait timed out.</exception>
    public async Task<JObject> ReadyAsync(TimeSpan within, CancellationToken stop)
    {
        await Task.WhenAny(_output.Ready, _end, Task.Delay(within, stop));
        stop.ThrowIfCancellationRequested();
        return _output.Ready.IsCompleted ? await _output.Ready : throw new LabException(DescribeUnexpectedExit() ?? $"{Name} is not ready");
    }

    /// <summary>Sends a command to a peer and waits for the reply.</summary>
    /// <returns>The result, or the failure.</returns>
    public async Task<(JToken? Result, string? Fault)> CommandAsync(string name, JObject fields, TimeSpan within, CancellationToken stop)
    {
        long id = Interlocked.Increment(ref _commands);
        Task<JObject> reply = _output.ReplyTo(id);
        _process.WriteLine(new JObject(fields) { ["id"] = id, ["cmd"] = name }.ToString(Formatting.None));
        await Task.WhenAny(reply, _end, Task.Delay(within, stop));
        _output.Forget(id);
        stop.ThrowIfCancellationRequested();
        if (!reply.IsCompleted)
            return (null, DescribeUnexpectedExit() ?? $"{Name} has not answered {name}{(_suspender is null ? "" : "; it is suspended")}");
        JObject answer = await reply;
        return (bool)answer["ok"]!
            ? (answer["result"], null)
            : (null, $"{Name} refused {name}: {(string?)answer["error"]!["code"]}: {(string?)answer["error"]!["message"]}");
    }

    /// <summary>Describes an unexpected exit; null if the process is running or was expected to exit.</summary>
    public string? DescribeUnexpectedExit() => _exitKind != LabEventKind.Lost || !_end.IsCompletedSuccessfully ? null
        : $"{Name} exited unexpectedly with code {_end.Result}{(_process.LastErrors.Count > 0 ? $": {string.Join(" | ", _process.LastErrors)}" : "")}";

    /// <summary>
    /// Suspends the process until <see cref="Thaw"/>. A helper shell also resumes it if the lab dies, because a suspended process cannot notice that
    /// its parent is gone.
    /// </summary>
    public void Freeze()
    {
        if (_suspender is not null)
            return;
        _suspender = Shell($"trap '' INT TERM; kill -STOP {_process.Id}; echo; read line; kill -CONT {_process.Id}");
        _suspender.StandardOutput.ReadLine();
        _eventLog.Add(Name, LabEventKind.Frozen);
    }

    /// <summary>Resumes a suspended process.</summary>
    public void Thaw()
    {
        if (_suspender is null)
            return;
        _suspender.StandardInput.Close();
        _suspender.WaitForExit();
        _suspender.Dispose();
        _suspender = null;
        _eventLog.Add(Name, LabEventKind.Thawed);
    }

    /// <summary>Kills the process.</summary>
    public void Kill()
    {
        if (_exitKind == LabEventKind.Lost)
            _exitKind = LabEventKind.Killed;
        _process.Kill();
    }

    /// <summary>Stops the process gracefully: a peer with <c>quit</c>, others with SIGTERM.</summary>
    /// <returns>The failure; null if it exited in time with the expected code.</returns>
    public async Task<string?> StopAsync(TimeSpan within, CancellationToken stop)
    {
        _exitKind = LabEventKind.Stopped;
        Thaw();
        bool isPeer = Snapshot.Id.Length > 0;
        if (isPeer)
            _process.WriteLine("""{"cmd":"quit"}""");
        else if (OperatingSystem.IsWindows())
            _process.Kill();
        else
            Shell($"kill -TERM {_process.Id}").Dispose();
        await Task.WhenAny(_end, Task.Delay(within, stop));
        stop.ThrowIfCancellationRequested();
        int expected = isPeer ? ExitCodes.Success : ExitCodes.Terminated;
        return !HasEnded ? $"{Name} did not exit in time"
            : await _end != expected && (isPeer || !OperatingSystem.IsWindows()) ? $"{Name} exited with code {await _end} instead of {expected}"
            : null;
    }

    /// <summary>Marks an exit as expected, and returns whether it happens in time.</summary>
    public async Task<bool> HasEndedAsync(TimeSpan within, CancellationToken stop)
    {
        _exitKind = LabEventKind.Ended;
        await Task.WhenAny(_end, Task.Delay(within, stop));
        stop.ThrowIfCancellationRequested();
        return HasEnded;
    }

    /// <summary>Kills the process if it is running, and waits until all its output is read.</summary>
    public async ValueTask DisposeAsync()
    {
        Kill();
        Thaw();
        await _end;
        await _process.DisposeAsync();
    }

    private void Echo(JObject request) => _process.WriteLine(
        new JObject { ["cmd"] = "answer", ["requestId"] = request["requestId"], ["content"] = request["content"] }.ToString(Formatting.None));

    // Signals are sent by name through a shell, because their numbers differ between systems.
    private static Process Shell(string script) =>
        Process.Start(new ProcessStartInfo("/bin/sh", ["-c", script])
        {
            UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true
        })!;

    private async Task<int> AwaitExitAsync(TextWriter outputLog, TextWriter errorLog)
    {
        await using (outputLog)
        await using (errorLog)
            await _process.Exited;
        _eventLog.Add(Name, _exitKind);
        return await _process.Exited;
    }
}

/// <summary>A failure of a step or of the lab's setup. The message is shown to the user.</summary>
internal sealed class LabException(string message) : Exception(message);
