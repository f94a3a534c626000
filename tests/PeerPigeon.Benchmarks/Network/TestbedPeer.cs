using System.Collections.Concurrent;
using System.Diagnostics;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Benchmarks;

/// <summary>A <c>pigeon join --json</c> process whose replies and events can be awaited.</summary>
internal sealed class TestbedPeer : IAsyncDisposable
{
    public const string Connected = "peer-connected";

    private readonly ConcurrentDictionary<string, TaskCompletionSource<JObject>> _waiting = new(StringComparer.Ordinal);
    private readonly CancellationToken _stop;
    private int _lastId;

    public TestbedPeer(ProcessStartInfo start, CancellationToken stop)
    {
        _stop = stop;
        Task<JObject> connected = Register(Connected);
        Process = Tool.Start(start, OnLine);
        FirstLink = UnlessExitedAsync(connected);
    }

    public ChildProcess Process { get; }

    /// <summary>The first <see cref="Connected"/> event.</summary>
    public Task<JObject> FirstLink { get; }

    /// <summary>Waits for the next event with this name. Call it before the action that causes the event.</summary>
    public Task<JObject> NextAsync(string name) => UnlessExitedAsync(Register(name));

    /// <summary>Sends a command and returns its result.</summary>
    public async Task<JToken?> CommandAsync(string name, params JProperty[] fields)
    {
        int id = Interlocked.Increment(ref _lastId);
        Task<JObject> pending = NextAsync($"reply {id}");
        Process.WriteLine(new JObject(fields.AsEnumerable()) { ["id"] = id, ["cmd"] = name }.ToString(Newtonsoft.Json.Formatting.None));
        JObject reply = await pending;
        return (bool)reply["ok"]! ? reply["result"] : throw new BenchmarkFailedException($"the command {name} failed: {reply["error"]}");
    }

    public ValueTask DisposeAsync() => Process.DisposeAsync();

    private Task<JObject> Register(string key) => _waiting.GetOrAdd(key, _ => new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    private async Task<JObject> UnlessExitedAsync(Task<JObject> line) =>
        await Task.WhenAny(line, Process.Exited).WaitAsync(_stop) == line ? await line : throw await Tool.ExitErrorAsync(Process);

    private void OnLine(string line)
    {
        JObject json = JObject.Parse(line);
        string name = (string)json["event"]!;
        if (_waiting.TryRemove(name == "reply" ? $"reply {json["id"]}" : name, out TaskCompletionSource<JObject>? waiting))
            waiting.SetResult(json);
    }
}
