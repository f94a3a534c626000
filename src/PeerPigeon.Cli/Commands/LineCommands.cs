using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Commands;

/// <summary>The commands of <c>pigeon join --json</c>: the shared <see cref="Operations"/>, and those whose HTTP form differs or is missing.</summary>
internal static class LineCommands
{
    public const string Quit = "quit";

    private static readonly string[] RecordSelectors = ["key", "owner", "frozen", "homeOnly", "inGlobal"];
    private static readonly string[] DocumentSelectors = ["name", "bucket", "owner", "space"];

    public static IReadOnlyList<LineCommand> All { get; } =
    [
        .. Messages(), .. Operations.All.Where(operation => operation.Command is not null).Select(Of), .. Topics(), .. Records(), .. Documents(),
        new("network", ["name"], static async call => (await call.Mesh.SetNetworkAsync(call.Fields.Text("name"), call.Stop)).ToJson()),
        new("waitUntilSubscribed", [], static async call => await call.Mesh.Queue.WaitUntilSubscribedAsync(call.Stop)),
    ];

    public static IEnumerable<string> Names => All.Select(command => command.Name).Append(Quit);

    private static Dictionary<string, LineCommand> ByName { get; } = All.ToDictionary(command => command.Name, StringComparer.Ordinal);

    /// <exception cref="MeshException"><see cref="MeshErrors.UnknownCommand"/>.</exception>
    public static LineCommand Find(string name) => ByName.GetValueOrDefault(name)
        ?? throw new MeshException(MeshErrors.UnknownCommand, $"no command '{Printable.Brief(name)}'; use one of {string.Join(", ", Names)}");

    private static LineCommand Of(Operation operation) => new(operation.Command!, operation.Fields, async call =>
    {
        object? response = await operation.RunAsync(call.Mesh, call.Fields, call.Stop);
        bool hasReceipts = operation.Command is "enqueue" or "enqueueAll" or "queueRetry";
        return hasReceipts ? call.Receipts.Watch(BodyJson.Of(response)) : BodyJson.ToOutput(response);
    });

    private static LineCommand[] Messages() =>
    [
        new("send", ["content", "requireEncryption", "group"], static async call =>
            SentBody.Of(await call.Mesh.SendAsync(call.Fields, call.Stop)).ToJson()),
        new("dm", ["to", "content", "requireEncryption", "allowLegacyEncryption"], static async call =>
            SentDirectBody.Of(await call.Mesh.SendDirectAsync(
                call.Fields.Peer("to"), call.Fields.Content("content"), call.Fields.OptionalFlag("requireEncryption"), call.Stop,
                call.Fields.OptionalFlag("allowLegacyEncryption"))).ToJson()),
        new("binary", ["to", "base64"], static async call =>
            await call.Mesh.SendBinaryAsync(call.Fields.Peer("to"), call.Fields.Bytes("base64"), call.Stop)),
        new("stream", ["to", "path", "confirm"], static async call => await call.Mesh.SendFileAsync(
            call.Fields.Peer("to"), UserPath.Of(call.Fields.Text("path")), !call.Fields.Has("confirm") || call.Fields.Flag("confirm"), call.Stop)),
        new("groupKey", ["key"], static call => new(call.Mesh.AddGroupKey(call.Fields.Value("key")))),
    ];

    private static LineCommand[] Topics() =>
    [
        new("subscribe", ["topic", "group", "monitor", "acceptDurable", "maxAttempts"], static call => new(call.Topics.Subscribe(call.Fields))),
        new("serve", ["topic", "subscriber", "acceptDurable", "maxAttempts"], static call => new(call.Topics.Serve(call.Fields))),
        new("answer", ["requestId", "content", "error", "reject", "retryAfterMs"], static call => new(call.Topics.Answer(call.Fields))),
    ];

    private static LineCommand[] Records() =>
    [
        new("dhtPut", ["key", "value", "space", "owned", "readers", "ttl", "homeOnly", "inGlobal"], static async call =>
            BodyJson.Of(await call.Mesh.DhtPutAsync(
                call.Fields.Text("key"), call.Fields.Content("value"), DhtFields.PutOptions(call.Fields), call.Stop))),
        new("dhtGet", RecordSelectors, static async call =>
            BodyJson.Of(await call.Mesh.DhtGetAsync(call.Fields.Text("key"), DhtFields.GetOptions(call.Fields), call.Stop))),
        new("dhtDelete", [.. RecordSelectors, "space", "owned"], static async call =>
            BodyJson.Of(await call.Mesh.DhtDeleteAsync(call.Fields.Text("key"), call.Fields, call.Stop))),
        new("dhtSubscribe", RecordSelectors, static async call => await call.Mesh.DhtSubscribeAsync(
            call.Fields.Text("key"), DhtFields.GetOptions(call.Fields),
            change => call.Events.Emit(
                "dht-changed", ("key", change.Key), ("found", change.Value is { } found ? RecordBody.Of(found).ToJson() : null)),
            call.Stop)),
    ];

    private static LineCommand[] Documents() =>
    [
        new("storePut", ["name", "value", "bucket", "space", "ifVersion", "ttl", "default", "asOf"], static async call =>
            DocumentBody.Of(await DocumentFields.StoreAsync(
                call.Storage, call.Fields.Text("name"), call.Fields.Content("value"), DocumentFields.StoreOptions(call.Fields), call.Fields,
                call.Stop)).ToJson()),
        new("storeGet", DocumentSelectors, static async call =>
            await call.Lease.ReadAsync(call.Storage, call.Fields.Text("name"), DocumentFields.Options(call.Fields), call.Stop) is { } found
                ? DocumentBody.Of(found).ToJson()
                : JValue.CreateNull()),
        new("storeList", ["bucket", "prefix", "owner", "space", "after", "limit"], static async call =>
            BodyJson.ToOutput(DocumentsBody.Of(await call.Storage.ListAsync(DocumentFields.Query(call.Fields), call.Stop), call.Storage))),
        new("storeDelete", [.. DocumentSelectors, "ifVersion"], static async call =>
            new DocumentDeletedBody(await call.Storage.DeleteAsync(call.Fields.Text("name"), DocumentFields.Options(call.Fields), call.Stop))
                .ToJson()),
        new("storeWatch", ["bucket", "prefix"], static async call => await call.Documents.WatchAsync(call.Storage, call.Fields, call.Stop)),
        new("storeGrant", ["name", "bucket", "reader"], static async call =>
            DocumentBody.Of(await call.Storage.GrantAsync(call.Fields.Text("name"), call.Fields.Peer("reader"), call.Stop)).ToJson()),
        new("storeRevoke", ["name", "bucket", "reader"], static async call =>
            DocumentBody.Of(await call.Storage.RevokeAsync(call.Fields.Text("name"), call.Fields.Peer("reader"), call.Stop)).ToJson()),
    ];
}
