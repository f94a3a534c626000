using System.Diagnostics;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab.Clients;

namespace PeerPigeon.Lab;

/// <summary>A running <c>pigeon</c> of a lab, which is a hub, a peer or a client group: sends it commands, and saves its output.</summary>
internal sealed class LabProcess : SupervisedProcess
{
    private readonly ChildProcess _process;
    private readonly ProcessOutputParser _output;
    private long _commands;

    /// <summary>Starts the process.</summary>
    /// <param name="name">Its name in the lab.</param>
    /// <param name="start">The program, from <see cref="OwnProgram.Supervised"/>.</param>
    /// <param name="report">The directory for its output; null to discard the output.</param>
    /// <param name="onMessage">Called for every message that a peer receives.</param>
    /// <param name="onError">Called for every line on standard error.</param>
    /// <param name="eventLog">Records its lifecycle events.</param>
    public LabProcess(string name, ProcessStartInfo start, string? report, Action<JObject> onMessage, Action<string> onError, LabEventLog eventLog)
        : base(name, eventLog)
    {
        _output = new(name, onMessage, eventLog);
        TextWriter outputLog = OpenLog("jsonl"), errorLog = OpenLog("err");
        _process = new(start, (Action<string>)outputLog.WriteLine + _output.OnLine, errorLog.WriteLine + onError);
        _output.Requested += Echo;
        End = AwaitExitAsync(outputLog, errorLog);

        TextWriter OpenLog(string extension) =>
            report is null ? TextWriter.Null : new StreamWriter(Path.Combine(report, $"{name}.{extension}"), append: true);
    }

    /// <summary>The peer's current state.</summary>
    public PeerSnapshot Snapshot => _output.Snapshot;

    /// <summary>How many of its links a peer has lost.</summary>
    public int LostLinks => _output.LostLinks;

    /// <summary>How many other members of its cluster a hub can reach.</summary>
    public int ReachableHubs => _output.ReachableHubs;

    /// <summary>The latest report of a client group; null before the first one.</summary>
    public ClientsReport? Clients => _output.Clients;

    protected override Task<int> End { get; }

    protected override IEnumerable<int> SignalTargets => [_process.Id];

    private bool IsPeer => Snapshot.Id.Length > 0;

    /// <summary>Waits for the <c>ready</c> event.</summary>
    /// <exception cref="LabException">The process exited, or the wait timed out.</exception>
    public async Task<JObject> ReadyAsync(TimeSpan within, CancellationToken stop)
    {
        await Task.WhenAny(_output.Ready, End, Task.Delay(within, stop));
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
        await Task.WhenAny(reply, End, Task.Delay(within, stop));
        _output.Forget(id);
        stop.ThrowIfCancellationRequested();
        if (!reply.IsCompleted)
            return (null, DescribeUnexpectedExit() ?? $"{Name} has not answered {name}{(IsSuspended ? "; it is suspended" : "")}");
        JObject answer = await reply;
        return (bool)answer["ok"]!
            ? (answer["result"], null)
            : (null, $"{Name} refused {name}: {(string?)answer["error"]!["code"]}: {(string?)answer["error"]!["message"]}");
    }

    protected override string? DescribeExit(int code) => ExitKind != LabEventKind.Lost ? null
        : $"{Name} exited unexpectedly with code {code}{(_process.LastErrors.Count > 0 ? $": {string.Join(" | ", _process.LastErrors)}" : "")}";

    protected override void SendKill() => _process.Kill();

    protected override void RequestStop()
    {
        if (IsPeer)
            _process.WriteLine("""{"cmd":"quit"}""");
        else if (OperatingSystem.IsWindows())
            _process.Kill();
        else
            Shell($"kill -TERM {_process.Id}").Dispose();
    }

    protected override string? CheckStop(int? code)
    {
        int expected = IsPeer ? ExitCodes.Success : ExitCodes.Terminated;
        return code is null ? $"{Name} did not exit in time"
            : code != expected && (IsPeer || !OperatingSystem.IsWindows()) ? $"{Name} exited with code {code} instead of {expected}"
            : null;
    }

    protected override ValueTask ReleaseAsync() => _process.DisposeAsync();

    private void Echo(JObject request) => _process.WriteLine(
        new JObject { ["cmd"] = "answer", ["requestId"] = request["requestId"], ["content"] = request["content"] }.ToString(Formatting.None));

    private async Task<int> AwaitExitAsync(TextWriter outputLog, TextWriter errorLog)
    {
        await using (outputLog)
        await using (errorLog)
            await _process.Exited;
        RecordExit();
        return await _process.Exited;
    }
}

/// <summary>A failure of a step or of the lab's setup. The message is shown to the user.</summary>
internal sealed class LabException(string message) : Exception(message);
