using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Output;

namespace PeerPigeon.Cli.Commands;

/// <summary>Emits the changes of the documents that <c>pigeon join --json</c> watches.</summary>
/// <param name="mesh">Provides the document store.</param>
/// <param name="events">Receives the change events that follow <c>storeWatch</c>.</param>
/// <param name="output">Prints those events.</param>
internal sealed class DocumentWatches(MeshCommands mesh, MeshEventLines events, LineWriter? output) : IDisposable
{
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Stops all watches.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    public async Task<JObject> WatchAsync(IMeshStorage storage, CommandFields fields, CancellationToken stop)
    {
        await DocumentFields.RequireKeptAsync(storage, stop);
        _ = EmitChangesAsync(storage.SubscribeAsync(fields.OptionalText("prefix") ?? "", _stopping.Token), fields.OptionalText("bucket"));
        return new() { ["networkName"] = storage.NetworkName.Value };
    }

    private async Task EmitChangesAsync(IAsyncEnumerable<DocumentChange> changes, string? bucket)
    {
        CancellationToken stop = _stopping.Token;
        try
        {
            await foreach (DocumentChange change in changes)
            {
                JObject json = EventFields.Of(change);
                if (bucket is not null)
                    json["bucket"] = bucket;
                events.Emit("document-changed", [.. json.Properties().Select(field => (field.Name, (JToken?)field.Value))]);

                // With little memory, further changes wait in the store instead of the output queue.
                if (mesh.Heap is not null && output is not null)
                    await output.FlushAsync(stop);
            }
        }
        catch (OperationCanceledException)
        {
            // The peer is shutting down.
        }
        catch (Exception fault)
        {
            (string code, string message) = Faults.Describe(fault);
            events.Emit("error", ("code", code), ("message", $"a watch of documents has ended, so send storeWatch again: {message}"));
        }
    }
}
