using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Output;

namespace PeerPigeon.Cli.Commands;

/// <summary>Runs the document store commands of <c>pigeon join --json</c>.</summary>
/// <param name="mesh">Provides the document store.</param>
/// <param name="events">Receives the change events that follow <c>storeWatch</c>.</param>
/// <param name="output">Prints those events.</param>
internal sealed class DocumentCommands(MeshCommands mesh, MeshEventLines events, LineWriter? output) : IDisposable
{
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>The command names, in the order in which help lists them.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        "storePut", "storeGet", "storeList", "storeDelete", "storeWatch", "storeGrant", "storeRevoke", "storeUsage", "storePrune",
    ];

    /// <summary>Runs one of <see cref="Names"/>.</summary>
    public Task<JToken> RunAsync(string name, CommandFields fields, LargeDocumentLease lease, CancellationToken stop) =>
        RunAsync(name, DocumentFields.Bucket(mesh.Storage, fields), fields, lease, stop);

    /// <summary>Stops all watches.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private async Task<JToken> RunAsync(
        string name, IMeshStorage storage, CommandFields fields, LargeDocumentLease lease, CancellationToken stop) => name switch
    {
        "storePut" => MeshJson.Of(
            await DocumentFields.StoreAsync(storage, fields.Text("name"), fields.Content("value"), DocumentFields.StoreOptions(fields), fields, stop)),
        "storeGet" => await lease.ReadAsync(storage, fields.Text("name"), DocumentFields.Options(fields), stop) is { } found
            ? MeshJson.Of(found)
            : JValue.CreateNull(),
        "storeList" => MeshJson.Of(await storage.ListAsync(DocumentFields.Query(fields), stop), storage),
        "storeDelete" => new JObject { ["deleted"] = await storage.DeleteAsync(fields.Text("name"), DocumentFields.Options(fields), stop) },
        "storeWatch" => await WatchAsync(storage, fields, stop),
        "storeGrant" => MeshJson.Of(await storage.GrantAsync(fields.Text("name"), fields.Peer("reader"), stop)),
        "storeRevoke" => MeshJson.Of(await storage.RevokeAsync(fields.Text("name"), fields.Peer("reader"), stop)),
        "storeUsage" => await StoreMaintenance.UsageAsync(mesh.Storage, fields, stop),
        "storePrune" => await StoreMaintenance.PruneAsync(mesh.Storage, fields, stop),
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "not a document command"),
    };

    private async Task<JObject> WatchAsync(IMeshStorage storage, CommandFields fields, CancellationToken stop)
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
                JObject json = MeshJson.Of(change);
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
