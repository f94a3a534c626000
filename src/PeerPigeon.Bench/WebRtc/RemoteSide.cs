using System.Collections.Concurrent;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Bench.WebRtc;

/// <summary>
/// The control channel to the remote side of the WebRTC benchmark, a child process or a browser tab. It carries commands, replies and signaling.
/// </summary>
internal abstract class RemoteSide : IAsyncDisposable
{
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(60);

    private readonly ConcurrentDictionary<int, TaskCompletionSource<JObject>> _pending = new();
    private readonly ConcurrentDictionary<int, Action<JObject>> _listeners = new();
    private Exception? _end;
    private int _lastCommandId;

    /// <summary>CPU time of the remote side since its start; null if the platform does not report it.</summary>
    public abstract TimeSpan? Cpu { get; }

    /// <summary>Sends a command. The reply arrives when the command has completed or, for a long-running one, has started.</summary>
    public async Task<JObject> CommandAsync(string what, CancellationToken stop, params (string Name, JToken Value)[] fields)
    {
        int number = Interlocked.Increment(ref _lastCommandId);
        JObject command = new() { ["ask"] = number, ["do"] = what };
        foreach ((string name, JToken value) in fields)
            command[name] = value;
        TaskCompletionSource<JObject> answer = _pending[number] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (_end is { } ended)
            answer.TrySetException(ended);
        Write(JsonText.Of(command));
        try
        {
            return await answer.Task.WaitAsync(ReplyTimeout, stop);
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"the other side did not answer '{what}' within {ReplyTimeout.TotalSeconds:0} s", late);
        }
        finally
        {
            _pending.TryRemove(number, out _);
        }
    }

    /// <summary>Forwards a signaling message to the remote side.</summary>
    public void Signal(JObject signal) => Write(JsonText.Of(signal));

    /// <summary>Registers the handler for the signaling messages of one connection.</summary>
    public void Listen(int connection, Action<JObject> listener) => _listeners[connection] = listener;

    /// <summary>Removes the handler of a closed connection.</summary>
    public void Forget(int connection) => _listeners.TryRemove(connection, out _);

    public abstract ValueTask DisposeAsync();

    protected abstract void Write(string line);

    protected void OnLine(string line)
    {
        JObject json = JObject.Parse(line);
        if ((int?)json["reply"] is { } number)
        {
            if (_pending.TryGetValue(number, out TaskCompletionSource<JObject>? pending))
                pending.TrySetResult(json);
        }
        else if ((int?)json["signal"] is { } connection && _listeners.TryGetValue(connection, out Action<JObject>? listener))
        {
            listener(json);
        }
    }

    /// <summary>Fails all pending and future commands.</summary>
    protected void Fail(string why)
    {
        _end = new IOException(why);
        foreach (TaskCompletionSource<JObject> pending in _pending.Values)
            pending.TrySetException(_end);
    }
}
