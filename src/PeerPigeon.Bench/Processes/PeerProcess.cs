using System.Collections.Concurrent;
using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Bench.Processes;

/// <summary><c>pigeon join</c>: does commands, and says what it hears.</summary>
internal sealed class PeerProcess : IAsyncDisposable
{
    private const string MessageLine = """{"event":"message",""";
    private const string MemberLine = """{"event":"member-joined",""";

    private readonly ConcurrentDictionary<int, TaskCompletionSource<string?>> _asked = new();
    private readonly ChildProcess _process;
    private IOException? _end;
    private int _asks;
    private int _members;

    /// <param name="hub">The URL of the hub.</param>
    /// <param name="options">Options of <c>join</c> beside those that every peer of a benchmark has.</param>
    public PeerProcess(string hub, params IEnumerable<string> options)
    {
        _process = BenchProcess.Start(["join", hub, "--network", "bench", "--no-fallback", "--link", "direct", .. options], Hear);
        _ = FailOnExitAsync();
    }

    /// <summary>Told of the line of every message that it hears; set before there are any.</summary>
    public Action<string> MessageHeard { get; set; } = static _ => { };

    /// <summary>Other members that it has heard of.</summary>
    public int Members => Volatile.Read(ref _members);

    /// <summary>Processor time since it was started.</summary>
    public TimeSpan Cpu => _process.Cpu;

    /// <summary>Lets it do something.</summary>
    /// <param name="command">The members of the command in JSON, without its id.</param>
    /// <returns>Why it was not done, an error code; null: it was.</returns>
    public async Task<string?> AskAsync(string command)
    {
        int id = Interlocked.Increment(ref _asks);
        TaskCompletionSource<string?> answer = _asked[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Volatile.Read(ref _end) is { } end)
            throw end;
        _process.WriteLine($$"""{"id":{{id}},{{command}}}""");
        return await answer.Task;
    }

    /// <summary>Throws if it has ended.</summary>
    public void EnsureAlive()
    {
        if (Volatile.Read(ref _end) is { } end)
            throw end;
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private void Hear(string line)
    {
        if (line.StartsWith(MessageLine, StringComparison.Ordinal))
            MessageHeard(line);
        else if (line.StartsWith(MemberLine, StringComparison.Ordinal))
            Interlocked.Increment(ref _members);
        else if (ReplyLine.Of(line) is { } reply && _asked.TryRemove(reply.Id, out TaskCompletionSource<string?>? asked))
            asked.SetResult(reply.Fault);
    }

    private async Task FailOnExitAsync()
    {
        IOException why = await BenchProcess.ExitErrorAsync(_process);
        Volatile.Write(ref _end, why);
        foreach (TaskCompletionSource<string?> asked in _asked.Values)
            asked.TrySetException(why);
    }
}
