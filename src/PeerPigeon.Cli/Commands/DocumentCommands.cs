using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.Cli.Commands;

/// <summary>Runs the document store commands of <c>pigeon join --json</c>.</summary>
/// <param name="mesh">Provides the document store.</param>
/// <param name="events">Receives the change events that follow <c>storeWatch</c>.</param>
internal sealed class DocumentCommands(MeshCommands mesh, MeshEventLines events) : IDisposable
{
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>The command names, in the order in which help lists them.</summary>
    public static IReadOnlyList<string> Names { get; } =
        ["storePut", "storeGet", "storeList", "storeDelete", "storeWatch", "storeGrant", "storeRevoke"];

    /// <summary>Runs one of <see cref="Names"/>.</summary>
    public async Task<JToken> RunAsync(string name, CommandFields fields, CancellationToken stop) => name switch
    {
        "storePut" => MeshJson.Of(
            await mesh.Storage.StoreAsync(fields.Text("name"), fields.Value("value"), DocumentFields.StoreOptions(fields), stop)),
        "storeGet" => await mesh.Storage.GetAsync(fields.Text("name"), DocumentFields.Options(fields), stop) is { } found
            ? MeshJson.Of(found)
            : JValue.CreateNull(),
        "storeList" => MeshJson.Of(await mesh.Storage.ListAsync(DocumentFields.Query(fields), stop), mesh.Storage),
        "storeDelete" => new JObject { ["deleted"] = await mesh.Storage.DeleteAsync(fields.Text("name"), DocumentFields.Options(fields), stop) },
        "storeWatch" => Watch(fields.OptionalText("prefix") ?? ""),
        "storeGrant" => MeshJson.Of(await mesh.Storage.GrantAsync(fields.Text("name"), fields.Peer("reader"), stop)),
        "storeRevoke" => MeshJson.Of(await mesh.Storage.RevokeAsync(fields.Text("name"), fields.Peer("reader"), stop)),
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "not a document command"),
    };

    /// <summary>Stops all watches.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private JObject Watch(string prefix)
    {
        _ = EmitChangesAsync(mesh.Storage.SubscribeAsync(prefix, _stopping.Token));
        return new() { ["networkName"] = mesh.Storage.NetworkName.Value };
    }

    private async Task EmitChangesAsync(IAsyncEnumerable<DocumentChange> changes)
    {
        try
        {
            await foreach (DocumentChange change in changes)
            {
                JObject json = MeshJson.Of(change);
                events.Emit("document-changed", [.. json.Properties().Select(field => (field.Name, (JToken?)field.Value))]);
            }
        }
        catch (OperationCanceledException)
        {
            // The peer is shutting down.
        }
    }
}
