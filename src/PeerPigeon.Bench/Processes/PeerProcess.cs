using System.Collections.Concurrent;
using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Bench.Processes;

/// <summary>A <c>pigeon join</c> child process: sends it commands, and reads its replies and events.</summary>
internal sealed class PeerProcess : IAsyncDisposable
{
    private const string MessageLine = """{"event":"message",""";
    private const string MemberLine = """{"event":"member-joined",""";

    private readonly ConcurrentDictionary<int, TaskCompletionSource<string?>> _pending = new();
    private readonly ChildProcess _process;
    private IOException? _end;
    private int _lastCommandId;
    private int _members;

    /// <param name="hub">The URL of the hub.</param>
    /// <param name="options">Additional options for <c>join</c>.</param>
    public PeerProcess(string hub, params IEnumerable<string> options)
    {
        _process = BenchProcess.Start(["join", hub, "--network", "bench", "--no-fallback", "--link", "direct", .. options], OnLine);
        _ = FailOnExitAsync();
    }

    /// <summary>Called with the line of each <c>message</c> event. Set it before messages are sent.</summary>
    public Action<string> MessageReceived { get; set; } = static _ => { };

    /// <summary>The number of other members that the peer has seen join.</summary>
    public int Members => Volatile.Read(ref _members);

    /// <summary>CPU time since the start.</summary>
    public TimeSpan Cpu => _process.Cpu;

    /// <summary>Sends a command and waits for the reply.</summary>
    /// <param name="command">The JSON fields of the command, without braces and id.</param>
    /// <returns>The error code; null on success.</returns>
    public async Task<string?> CommandAsync(string command)
    {
        int id = Interlocked.Increment(ref _lastCommandId);
        TaskCompletionSource<string?> answer = _pending[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Volatile.Read(ref _end) is { } end)
            throw end;
        _process.WriteLine($$"""{"id":{{id}},{{command}}}""");
        return await answer.Task;
    }

    /// <summary>Throws if the process has exited.</summary>
    public void EnsureAlive()
    {
        if (Volatile.Read(ref _end) is { } end)
            throw end;
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private void OnLine(string line)
    {
        if (line.StartsWith(MessageLine, StringComparison.Ordinal))
            MessageReceived(line);
        else if (line.StartsWith(MemberLine, StringComparison.Ordinal))
            Interlocked.Increment(ref _members);
        else if (ReplyLine.Of(line) is { } reply && _pending.TryRemove(reply.Id, out TaskCompletionSource<string?>? pending))
            pending.SetResult(reply.Fault);
    }

    private async Task FailOnExitAsync()
    {
        IOException why = await BenchProcess.ExitErrorAsync(_process);
        Volatile.Write(ref _end, why);
        foreach (TaskCompletionSource<string?> pending in _pending.Values)
            pending.TrySetException(why);
    }
}
