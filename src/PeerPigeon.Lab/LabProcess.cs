using System.Diagnostics;
using System.Globalization;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab.Clients;

namespace PeerPigeon.Lab;

/// <summary>One run of a hub or a peer, as a process with <c>--json</c>.</summary>
internal sealed class LabProcess : IAsyncDisposable
{
    private const int LastErrors = 3;

    private readonly Process _process;
    private readonly LineWriter _input;
    private readonly LabOutput _output;
    private readonly LabJournal _journal;
    private readonly Queue<string> _errors = new();     // the last ones, whole once it has ended
    private readonly Task<int> _end;                    // the exit code, once all that it wrote is read
    private Process? _ice;                              // what keeps it frozen
    private long _commands;
    private LabNoteKind _ending = LabNoteKind.Lost;

    private LabProcess(string name, ProcessStartInfo start, string? report, Action<JObject> heard, LabJournal journal)
    {
        Name = name;
        _journal = journal;
        _output = new(name, heard, journal);
        _process = Process.Start(start)!;
        _input = new(_process.StandardInput);
        _end = ReadAsync(report);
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

    /// <param name="name">Its name in the lab.</param>
    /// <param name="start">The program, with <c>--json</c>.</param>
    /// <param name="report">Where its output is kept; null: nowhere.</param>
    /// <param name="heard">Told of every message that a peer hears.</param>
    /// <param name="journal">Told of what happens to it.</param>
    public static LabProcess Start(string name, ProcessStartInfo start, string? report, Action<JObject> heard, LabJournal journal)
    {
        start.RedirectStandardError = true;
        start.StandardErrorEncoding = Surroundings.Utf8;
        start.Environment[OwnProgram.Parent] = Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        return new(name, start, report, heard, journal);
    }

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
        _input.Write(new JObject(fields) { ["id"] = id, ["cmd"] = name }.ToString(Formatting.None));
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
        : $"{Name} ended by itself with {_end.Result}{(_errors.Count > 0 ? $": {string.Join(" | ", _errors)}" : "")}";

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
            _input.Write("""{"cmd":"quit"}""");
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
        await _input.DisposeAsync();
        _process.Dispose();
    }

    // The numbers of signals differ between systems; their names do not.
    private static Process Shell(string script) =>
        Process.Start(new ProcessStartInfo("/bin/sh", ["-c", script])
        {
            UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true
        })!;

    private async Task<int> ReadAsync(string? report)
    {
        await Task.WhenAll(ReadAsync(_process.StandardOutput, Kept("jsonl"), _output.Take), ReadAsync(_process.StandardError, Kept("err"), OnError));
        await _process.WaitForExitAsync();
        _journal.Add(Name, _ending);
        return _process.ExitCode;

        TextWriter Kept(string ending) => report is null ? TextWriter.Null : new StreamWriter(Path.Combine(report, $"{Name}.{ending}"), append: true);
    }

    private static async Task ReadAsync(StreamReader stream, TextWriter kept, Action<string> take)
    {
        await using (kept)
        {
            while (await stream.ReadLineAsync() is { } line)
            {
                await kept.WriteLineAsync(line);
                take(line);
            }
        }
    }

    private void OnError(string line)
    {
        _errors.Enqueue(line);
        if (_errors.Count > LastErrors)
            _errors.Dequeue();
    }
}

/// <summary>What did not hold, in words.</summary>
internal sealed class LabFault(string message) : Exception(message);
