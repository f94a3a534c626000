using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

// Maps, sets and counters. Their paths are not below /api/storage/, where every path names a document.
internal sealed partial class NodeApiEndpoints
{
    private const long MaxAmount = (1L << 53) - 1;

    private static readonly (string, string, string)[] Copies =
    [
        ("copies", "integer", "Wait until this many other members have the write on disk. A timeout returns 504 and keeps the write."),
        ("timeout", "integer", $"Seconds to wait for `copies`, 1 to {DocumentFields.MaxTimeoutSeconds}. Default: {DocumentFields.TimeoutSeconds}."),
    ];

    private static readonly (string, string, string) AsDefault =
        ("default", "boolean", "Supply a default: write only if absent, and lose to every other write. The response has the current value.");

    private static readonly (string, string, string) AsOf =
        ("asOf", "integer", "For a restored value: when it was current, in milliseconds since 1970. Later concurrent writes win over it.");

    private ApiRoute[] CollectionRoutes() =>
    [
        .. RoutesOf(
            "maps", "map", http => StorageOf(http).Map(NameIn(http, "maps")),
            map => new JObject(map.Select(field => new JProperty(field.Key, field.Value)))),
        new("PUT", "/api/maps/{**name}", "Write a field of a map", SetFieldAsync)
        {
            Description = "The body is the value, any JSON.",
            Body = typeof(JsonNode),
            Query = [("field", "string", "Required. The field to write."), AsDefault, AsOf, .. Copies],
            RequiredQuery = "field",
            Responses = [(200, typeof(CollectionChangedBody), Json)],
            Problems = [400, 409, 413, 504, 507],
        },
        .. RoutesOf("sets", "set", http => StorageOf(http).Set(NameIn(http, "sets")), set => new JArray(set)),
        new("POST", "/api/sets/{**name}", "Add an element to a set, or remove it", ChangeSetAsync)
        {
            Description = "The body is the element, any JSON.",
            Body = typeof(JsonNode),
            Query = [("remove", "boolean", "Remove the element instead of adding it."), .. Copies],
            Responses = [(200, typeof(CollectionChangedBody), Json)],
            Problems = [400, 409, 413, 504, 507],
        },
        .. RoutesOf("counters", "counter", http => StorageOf(http).Counter(NameIn(http, "counters")), count => count),
        new("POST", "/api/counters/{**name}", "Add to a counter", CountAsync)
        {
            Query = [("amount", "integer", "The amount to add, which may be negative. Default: 1."), .. Copies],
            Responses = [(200, typeof(CollectionBody), Json)],
            Problems = [400, 403, 409, 504, 507],
        },
        new("PUT", "/api/counters/{**name}", "Restore a counter from a backup", ImportCounterAsync)
        {
            Description = "The body is the response of GET with `entries`. Repeating the call, on any peer, does not add the value again.",
            Body = typeof(CounterImportBody),
            Responses = [(200, typeof(CounterImportedBody), Json)],
            Problems = [400, 403, 409, 413, 507],
        },
    ];

    private static string NameIn(HttpContext http, string path) => PathText.After(http, $"/api/{path}/", "name");

    private static Task WriteChangedAsync(HttpContext http, bool isChanged) => OkAsync(http, new CollectionChangedBody(isChanged));

    private static CollectionBody ValueOf(string name, JToken value) => new(name, new AnyJson(value));

    // The routes common to maps, sets and counters: read, watch and clear.
    private ApiRoute[] RoutesOf<T>(string path, string what, Func<HttpContext, ISharedValue<T>> find, Func<T, JToken> toJson) =>
    [
        new("GET", $"/api/{path}/{{**name}}", $"Read a {what}, or watch it", async http =>
        {
            ISharedValue<T> shared = find(http);
            CommandFields fields = QueryOf(http);
            (shared as SharedCalls<T>)?.ReadsRaw = true;
            if (fields.OptionalFlag("watch") && (fields.Has("field") || fields.Has("element")))
                throw new MeshException(MeshErrors.BadCommand, $"'watch' streams the whole {what}; omit it to read one item");
            if (shared is ISharedMap map && fields.OptionalText("field") is { } field)
                await OkAsync(http, await FieldAsync(map, field, http.RequestAborted));
            else if (shared is ISharedSet set && fields.OptionalText("element") is { } element)
                await OkAsync(http, ValueOf(set.Name, await set.ContainsAsync(ElementOf(element), http.RequestAborted)));
            else if (shared is ISharedCounter && fields.OptionalFlag("entries") && StorageOf(http) is StorageCalls calls)
                await OkAsync(http, await ExportCounterAsync(calls, shared.Name, http.RequestAborted));
            else if (await shared.GetAsync(http.RequestAborted) is var value && !fields.OptionalFlag("watch"))
                await OkAsync(http, ValueOf(shared.Name, toJson(value)));
            else
                await _streams.ServeAsync(http, shared.WatchAsync, Format, MaxQueuedChanges);

            string Format(T changed) => JsonText.Of(ValueOf(shared.Name, toJson(changed)).ToJson());
        })
        {
            IsStreaming = IsWatch,
            Description = "With `watch` the response is text/event-stream: one event with the current value, and one after each change.",
            Query = [("watch", "boolean", "Stream changes."), .. FieldOf(what, "Read only this field, and its conflicts."), .. OwnQueryOf(what)],
            Responses = [(200, typeof(CollectionBody), Json)],
            Problems = [400, 404, 409, 503, 507],
        },
        new("DELETE", $"/api/{path}/{{**name}}", $"Clear a {what}", async http => await WriteChangedAsync(http, await WithCopiesAsync(http, async () =>
        {
            if (QueryOf(http).OptionalText("field") is { } field)
                return await ((ISharedMap)find(http)).RemoveAsync(field, http.RequestAborted);
            await find(http).ClearAsync(http.RequestAborted);
            return true;
        })))
        {
            Description = "Concurrent additions by other members are kept.",
            Query = [.. FieldOf(what, "Remove only this field."), .. Copies],
            Responses = [(200, typeof(CollectionChangedBody), Json)],
            Problems = [400, 409, 504, 507],
        },
    ];

    private static (string, string, string)[] FieldOf(string what, string meaning) => what == "map" ? [("field", "string", meaning)] : [];

    private static (string, string, string)[] OwnQueryOf(string what) => what switch
    {
        "set" => [("element", "string", "Test only for this element, given as JSON. The value is then true or false.")],
        "counter" => [("entries", "boolean", "Also return its signed entries, for a backup.")],
        _ => [],
    };

    private static JToken ElementOf(string json) => JsonText.TryTyped(json)?.Text.ToToken() ?? throw new MeshException(
        MeshErrors.BadContent, $"'element' is '{Printable.Brief(json)}', which is not JSON; put a text in double quotes");

    // The entries are strings, so that tools which reformat JSON cannot invalidate their signatures.
    private static async Task<CollectionBody> ExportCounterAsync(StorageCalls storage, string name, CancellationToken stop)
    {
        StorageProtocol.ExportedCounter counter = await storage.ExportCounterAsync(name, stop);
        return ValueOf(name, counter.Value) with { Entries = BodyJson.Texts(counter.Entries) };
    }

    private async Task ImportCounterAsync(HttpContext http)
    {
        CommandFields body = await RequestFields.BodyAsync(http);
        if (StorageOf(http) is not StorageCalls storage)
            throw new MeshException(MeshErrors.BadCommand, "this peer's storage cannot restore counters; add the difference with POST");
        (long unreadable, long added) = await storage.ImportCounterAsync(
            NameIn(http, "counters"), (body.OptionalTexts("entries") ?? []).Select(EntryOf), body.Number("value", -MaxAmount, MaxAmount),
            http.RequestAborted);
        await OkAsync(http, new CounterImportedBody(unreadable, added));

        static RawJson EntryOf(string text) => RawJson.TryParse(Encoding.UTF8.GetBytes(text), ProtocolLimits.Default, out RawJson entry, out _)
            ? entry
            : throw new MeshException(
                MeshErrors.BadContent, $"'entries' has '{Printable.Brief(text)}', which is not JSON; use an unchanged export, or omit 'entries'");
    }

    private static async Task<CollectionBody> FieldAsync(ISharedMap map, string field, CancellationToken stop)
    {
        if (await map.GetFieldAsync(field, stop) is not { } value)
            throw new MeshException(MeshErrors.NotFound, $"map '{Printable.Brief(map.Name)}' has no field '{Printable.Brief(field)}'");
        IEnumerable<JToken> conflicts = await map.GetConflictsAsync(field, stop);
        return ValueOf(map.Name, value) with { Conflicts = [.. conflicts.Select(conflict => new AnyJson(conflict))] };
    }

    private async Task SetFieldAsync(HttpContext http)
    {
        string field = QueryOf(http).Text("field");
        JToken value = await ReadValueAsync(http);
        ISharedMap map = StorageOf(http).Map(NameIn(http, "maps"));
        if (DocumentFields.IsDefault(QueryOf(http)))
        {
            JToken current = await WithCopiesAsync(http, () => map.SetDefaultAsync(field, value, http.RequestAborted));
            await OkAsync(http, new CollectionChangedBody(JToken.DeepEquals(current, ApplicationJson.ToToken(value)), new AnyJson(current)));
            return;
        }

        await WriteChangedAsync(http, await WithCopiesAsync(http, async () =>
        {
            await (DocumentFields.AsOf(QueryOf(http)) is { } asOf && StorageOf(http) is StorageCalls storage
                ? storage.ImportFieldAsync(map.Name, field, value, asOf, http.RequestAborted)
                : map.SetAsync(field, value, http.RequestAborted));
            return true;
        }));
    }

    private async Task ChangeSetAsync(HttpContext http)
    {
        bool removes = QueryOf(http).OptionalFlag("remove");
        JToken element = await ReadValueAsync(http);
        ISharedSet set = StorageOf(http).Set(NameIn(http, "sets"));
        Func<JToken, CancellationToken, Task<bool>> change = removes ? set.RemoveAsync : set.AddAsync;
        await WriteChangedAsync(http, await WithCopiesAsync(http, () => change(element, http.RequestAborted)));
    }

    private async Task CountAsync(HttpContext http)
    {
        long amount = QueryOf(http).OptionalNumber("amount", -MaxAmount, MaxAmount) ?? 1;
        ISharedCounter counter = StorageOf(http).Counter(NameIn(http, "counters"));
        await OkAsync(http, ValueOf(counter.Name, await WithCopiesAsync(http, () => counter.AddAsync(amount, http.RequestAborted))));
    }
}
