using System.Collections.Concurrent;
using System.Threading.Channels;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Durable;

namespace PeerPigeon.Cli.Commands;

/// <summary>Emits a <c>receipt</c> for each durable message that <c>pigeon join --json</c> has sent.</summary>
/// <remarks>A waiting message costs only its id here, and the queue's quota bounds their number.</remarks>
internal sealed class DurableReceipts : IDisposable
{
    private readonly QueueCommands _queue;
    private readonly MeshEventLines _events;
    private readonly QueueView? _view;
    private readonly ConcurrentDictionary<string, bool> _watched = new(StringComparer.Ordinal);

    // Only watched messages pass through it. It keeps a slow reader of the events from blocking the durable actor.
    private readonly Channel<(string Id, MeshException? Failure)> _receipts =
        Channel.CreateUnbounded<(string, MeshException?)>(new() { SingleReader = true });

    public DurableReceipts(QueueCommands queue, MeshEventLines events)
    {
        _queue = queue;
        _events = events;
        _view = MeshProbe.QueueOf(queue.Mesh);
        _view?.Finished += OnFinished;
        _ = EmitReceiptsAsync();
    }

    public void Dispose()
    {
        _view?.Finished -= OnFinished;
        _receipts.Writer.TryComplete();
    }

    public JToken Watch(JToken result)
    {
        if ((string?)result["messageId"] is { } id && _watched.TryAdd(id, value: true))
            _ = CatchUpAsync(id);
        return result;
    }

    // The message may have finished before it was watched. A duplicate may have done so long ago.
    private async Task CatchUpAsync(string id)
    {
        try
        {
            if (_view is not null && (await _queue.Mesh.Queue.GetAsync(id)).State == QueueState.Waiting)
                return;
            await _queue.Mesh.WaitForReceiptAsync(id);
            OnFinished(id, failure: null);
        }
        catch (MeshException failure)
        {
            OnFinished(id, failure);
        }
    }

    private void OnFinished(string id, MeshException? failure)
    {
        if (_watched.TryRemove(id, out _))
            _receipts.Writer.TryWrite((id, failure));
    }

    private async Task EmitReceiptsAsync()
    {
        await foreach ((string id, MeshException? failure) in _receipts.Reader.ReadAllAsync())
        {
            if (failure is null)
                _events.Emit("receipt", ("messageId", id), ("ok", true));
            else
                _events.Emit("receipt", ("messageId", id), ("ok", false), ("error", EventFields.Error(failure.Code, failure.Message)));
        }
    }
}
