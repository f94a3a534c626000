using System.Diagnostics;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab.Clients;

namespace PeerPigeon.Lab;

/// <summary>One run of a hub or a peer, as a process with <c>--json</c>.</summary>
internal sealed class LabProcess : IAsyncDisposable
{
    private readonly ChildProcess _process;
    private readonly LabOutput _output;
    private readonly LabJournal _journal;
    private readonly Task<int> _end;                    // the exit code, once all that it wrote is read
    private Process? _ice;                              // what keeps it frozen
    private long _commands;
    private LabNoteKind _ending = LabNoteKind.Lost;

    /// <summary>Starts the process.</summary>
    /// <param name="name">Its name in the lab.</param>
    /// <param name="start">The program, from <see cref="OwnProgram.Supervised"/>.</param>
    /// <param name="report">The directory for its output; null to discard the output.</param>
    /// <param name="heard">Called for every message that a peer receives.</param>
    /// <param name="journal">Records its lifecycle events.</param>
    public LabProcess(string name, ProcessStartInfo start, string? report, Action<JObject> heard, LabJournal journal)
    {
        Name = name;
        _journal = journal;
        _output = new(name, heard, journal);
        TextWriter outputLog = OpenLog("jsonl"), errorLog = OpenLog("err");
        _process = new(start, (Action<string>)outputLog.WriteLine + _output.Take, errorLog.WriteLine);
        _end = AwaitExitAsync(outputLog, errorLog);

        TextWriter OpenLog(string extension) =>
            report is null ? TextWriter.Null : new StreamWriter(Path.Combine(report, $"{name}.{extension}"), append: true);
    }

    /// <summary>Its name in the lab.</summary>
    public string Name { get; }

    /// <summary>What a peer says of itself.</summary>
    public LabNode Node => _output.Node;

    /// <summary>How many of its links a peer has lost.</summary>
    public int LostLinks => _output.LostLinks;

    /// <summary>What clients said last; null: nothing yet.</summary>
    public ClientsReport? Clients => _output.Clients;

    /// <summary>Whether it runs no more.</summary>
    public bool HasEnded => _end.IsCompleted;

    /// <summary>What it says when it is ready.</summary>
    /// <exception cref="LabFault">It ended, or took too long.</exception>
    public async Task<JObject> ReadyAsync(TimeSpan within, CancellationToken stop)
    {
        await Task.WhenAny(_output.Ready, _end, Task.Delay(within, stop));
        stop.ThrowIfCancellationRequested();
        return _output.Ready.IsCompleted ? await _output.Ready : throw new LabFault(EndedByItself() ?? $"{Name} is not ready");
    }

    /// <summary>One command to a peer.</summary>
    /// <returns>Its result, or why there is none.</returns>
    public async Task<(JToken? Result, string? Fault)> CommandAsync(string name, JObject fields, TimeSpan within, CancellationToken stop)
    {
        long id = Interlocked.Increment(ref _commands);
        Task<JObject> reply = _output.ReplyTo(id);
        _process.WriteLine(new JObject(fields) { ["id"] = id, ["cmd"] = name }.ToString(Formatting.None));
        await Task.WhenAny(reply, _end, Task.Delay(within, stop));
        _output.Forget(id);
        stop.ThrowIfCancellationRequested();
        if (!reply.IsCompleted)
            return (null, EndedByItself() ?? $"{Name} has not answered {name}{(_ice is null ? "" : "; it stands still")}");
        JObject answer = await reply;
        return (bool)answer["ok"]!
            ? (answer["result"], null)
            : (null, $"{Name} refused {name}: {(string?)answer["error"]!["code"]}: {(string?)answer["error"]!["message"]}");
    }

    /// <summary>How it ended although the lab did not end it; null: it runs, or was ended.</summary>
    public string? EndedByItself() => _ending != LabNoteKind.Lost || !_end.IsCompletedSuccessfully ? null
        : $"{Name} ended by itself with {_end.Result}{(_process.LastErrors.Count > 0 ? $": {string.Join(" | ", _process.LastErrors)}" : "")}";

    /// <summary>
    /// It stands still until <see cref="Thaw"/>, or until the lab has ended, however that came: a process that stands still could not see that.
    /// </summary>
    public void Freeze()
    {
        if (_ice is not null)
            return;
        _ice = Shell($"trap '' INT TERM; kill -STOP {_process.Id}; echo; read line; kill -CONT {_process.Id}");
        _ice.StandardOutput.ReadLine();
        _journal.Add(Name, LabNoteKind.Frozen);
    }

    /// <summary>It goes on.</summary>
    public void Thaw()
    {
        if (_ice is null)
            return;
        _ice.StandardInput.Close();
        _ice.WaitForExit();
        _ice.Dispose();
        _ice = null;
        _journal.Add(Name, LabNoteKind.Thawed);
    }

    /// <summary>Ends it at once, without a word.</summary>
    public void Kill()
    {
        if (_ending == LabNoteKind.Lost)
            _ending = LabNoteKind.Killed;
        _process.Kill();
    }

    /// <summary>Asks it to end: a peer by <c>quit</c>, a hub by SIGTERM.</summary>
    /// <returns>Why it did not end as it should; null: it did.</returns>
    public async Task<string?> StopAsync(TimeSpan within, CancellationToken stop)
    {
        _ending = LabNoteKind.Stopped;
        Thaw();
        bool isPeer = Node.Id.Length > 0;
        if (isPeer)
            _process.WriteLine("""{"cmd":"quit"}""");
        else if (OperatingSystem.IsWindows())
            _process.Kill();
        else
            Shell($"kill -TERM {_process.Id}").Dispose();
        await Task.WhenAny(_end, Task.Delay(within, stop));
        stop.ThrowIfCancellationRequested();
        int expected = isPeer ? ExitCodes.Done : ExitCodes.Terminated;
        return !HasEnded ? $"{Name} has not ended"
            : await _end != expected && (isPeer || !OperatingSystem.IsWindows()) ? $"{Name} ended with {await _end} instead of {expected}"
            : null;
    }

    /// <summary>Whether it ends by itself until then; that is expected.</summary>
    public async Task<bool> HasEndedAsync(TimeSpan within, CancellationToken stop)
    {
        _ending = LabNoteKind.Ended;
        await Task.WhenAny(_end, Task.Delay(within, stop));
        stop.ThrowIfCancellationRequested();
        return HasEnded;
    }

    /// <summary>Ends it if it runs, and waits until all that it wrote is read.</summary>
    public async ValueTask DisposeAsync()
    {
        Kill();
        Thaw();
        await _end;
        await _process.DisposeAsync();
    }

    // The numbers of signals differ between systems; their names do not.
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
        _journal.Add(Name, _ending);
        return await _process.Exited;
    }
}

/// <summary>What did not hold, in words.</summary>
internal sealed class LabFault(string message) : Exception(message);
