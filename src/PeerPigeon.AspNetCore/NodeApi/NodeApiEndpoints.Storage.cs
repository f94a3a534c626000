using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

// Documents: the name is the rest of the path, the value the body, the version the ETag, other options the query.
internal sealed partial class NodeApiEndpoints
{
    // Changes queued for one watcher. Beyond that its subscription keeps only the latest change of each document.
    private const int MaxQueuedChanges = 16;

    // Any value but "false" counts as a stream here. An invalid value is refused later.
    private static bool IsWatch(HttpRequest request) => request.Query.ContainsKey("watch") && request.Query["watch"] != "false";

    private ApiRoute[] DocumentRoutes() =>
    [
        new("GET", "/api/storage", "List the documents of the home network, or watch them", ListDocumentsAsync)
        {
            IsStreaming = IsWatch,
            Description = "The list is paged and sorted by name. With `watch` the response is text/event-stream, with one event for each change, "
                + "which has `name`, `document` (null if deleted or not readable by this peer) and `isDeleted`. "
                + "Rapid changes to one document are coalesced. The stream counts towards the limit of event streams.",
            Query =
            [
                ("prefix", "string", "Filter by the start of the name, excluding its owner."),
                ("owner", "string", "Filter by the name or id of the owner."),
                ("space", "string", "Filter by space: private, public, shared or frozen."),
                ("after", "string", "The `next` value of the previous page."),
                ("limit", "integer", $"Page size, 1 to {DocumentFields.MaxLimit}. Default: {new DocumentQuery().Limit}."),
                ("watch", "boolean", "Stream changes instead of listing. Only `bucket`, `prefix` and `current` apply."),
                ("current", "boolean", "With `watch`, send the existing documents first."),
            ],
            Responses = [(200, typeof(DocumentsBody), Json)],
            Problems = [400, 409, 503, 507],
        },
        new("GET", "/api/storage/{**name}", "Read a document", GetDocumentAsync)
        {
            Description = "A name without an owner means this peer's document if it exists, and otherwise the shared one. "
                + "The ETag is the version. If-None-Match returns 304 while it is unchanged.",
            Query = [DocumentOwner, SpaceFilter],
            Headers = Preconditions,
            Responses = [(200, typeof(DocumentBody), Json), (304, null, Json)],
            Problems = [400, 404, 409, 412, 503, 507],
        },
        new("PUT", "/api/storage/{**name}", "Write a document", PutDocumentAsync)
        {
            Description = "The body is the value, any JSON. With If-Match it is written only over that version, with If-None-Match: * "
                + "only if no document exists. Otherwise the response is 412 conflict.",
            Headers = Preconditions,
            Body = typeof(System.Text.Json.Nodes.JsonNode),
            Query =
            [
                ("space", "string", "private, public, shared or frozen. Default: unchanged, or private for a new document."),
                ("ttl", "integer", "Seconds until it expires, unless it is written again. Default: no expiry."),
                IfVersion,
                AsDefault,
                AsOf,
                .. Copies,
            ],
            Responses = [(200, typeof(DocumentBody), Json)],
            Problems = [400, 403, 409, 412, 413, 503, 504, 507],
        },
        new("POST", "/api/storage/{**name}", "Grant or revoke access to a private document", ChangeReadersAsync)
        {
            Description = "Pass either `grant` or `revoke`. A revoked peer can keep what it has already read.",
            Query =
            [
                ("grant", "string", "The name or id of the reader to add."),
                ("revoke", "string", "The name or id of the reader to remove."),
                .. Copies,
            ],
            Responses = [(200, typeof(DocumentBody), Json)],
            Problems = [400, 403, 404, 409, 413, 503, 504, 507],
        },
        new("DELETE", "/api/storage/{**name}", "Delete a document", DeleteDocumentAsync)
        {
            Description = "With If-Match, only that version is deleted.",
            Query = [DocumentOwner, SpaceFilter, IfVersion, .. Copies],
            Headers = Preconditions,
            Responses = [(200, typeof(DocumentDeletedBody), Json)],
            Problems = [400, 403, 409, 412, 504, 507],
        },
    ];

    private static ApiRoute WithBucket(ApiRoute route) => route with
    {
        Query = [.. route.Query, ("bucket", "string", "The bucket, which this peer must keep. Default: default.")],
        Problems = [.. route.Problems.Union([409]).Order()],
    };

    private IMeshStorage StorageOf(HttpContext http) => DocumentFields.Bucket(_commands.Storage, QueryOf(http));

    private async Task ListDocumentsAsync(HttpContext http)
    {
        CommandFields fields = QueryOf(http, skipsEmpty: true);
        IMeshStorage storage = DocumentFields.Bucket(_commands.Storage, fields);
        if (fields.OptionalFlag("watch"))
            await WatchDocumentsAsync(http, storage, fields.OptionalText("prefix") ?? "", fields.OptionalFlag("current"));
        else
            await OkAsync(http, DocumentsBody.Of(await storage.ListAsync(DocumentFields.Query(fields), http.RequestAborted), storage));
    }

    private async Task WatchDocumentsAsync(HttpContext http, IMeshStorage storage, string prefix, bool withCurrent)
    {
        await DocumentFields.RequireKeptAsync(storage, http.RequestAborted);
        await _streams.ServeAsync(
            http,
            stop => withCurrent ? storage.WatchAsync(prefix, stop) : storage.SubscribeAsync(prefix, stop),
            change => JsonText.Of(EventFields.Of(change)),
            _commands.Heap is null ? MaxQueuedChanges : 1);
    }

    private async Task GetDocumentAsync(HttpContext http)
    {
        using LargeDocumentLease lease = new(_commands.Heap);
        await lease.WaitForClientAsync(await BeginGetAsync(http, lease), _time);
    }

    // Returns the response in progress, which holds only its own bytes and not the document.
    private async Task<Task> BeginGetAsync(HttpContext http, LargeDocumentLease lease)
    {
        string name = NameOf(http);
        Document document = await lease.ReadAsync(StorageOf(http), name, DocumentFields.Options(QueryOf(http)), http.RequestAborted)
            ?? throw DocumentFields.NotFound(name);
        VersionHeaders headers = VersionHeaders.Of(http.Request);
        if (!headers.Allows(document.Version))
            return FailPreconditionAsync(http, Unmet(name, document.Version));
        if (!headers.Excludes(document.Version))
            return WriteDocumentAsync(http, document);
        VersionHeaders.Write(http.Response, document.Version);
        http.Response.StatusCode = StatusCodes.Status304NotModified;
        return Task.CompletedTask;
    }

    private Task PutDocumentAsync(HttpContext http) => GuardAsync(http, async (name, version) =>
    {
        using LargeDocumentLease lease = new(_commands.Heap);
        await lease.WaitForClientAsync(await BeginPutAsync(http, name, version, lease), _time);
    });

    // Writes the document, and returns the response in progress.
    private async Task<Task> BeginPutAsync(HttpContext http, string name, string? version, LargeDocumentLease lease)
    {
        StoreOptions options = DocumentFields.StoreOptions(QueryOf(http)) with { IfVersion = version };
        JToken value = await ReadDocumentValueAsync(http, lease);
        Document written = await WithCopiesAsync(http, async () =>
        {
            // Copies can take minutes, and other documents must not wait for them.
            using (lease)
                return await DocumentFields.StoreAsync(StorageOf(http), name, value, options, QueryOf(http), http.RequestAborted);
        });
        _ = await lease.TryAcquireAsync(written.Json.Bytes, http.RequestAborted);      // the write has happened, so it cannot be refused
        return WriteDocumentAsync(http, written);
    }

    private async Task<JToken> ReadDocumentValueAsync(HttpContext http, LargeDocumentLease lease)
    {
        await lease.AcquireAsync(http.Request.ContentLength, http.RequestAborted);
        Task<byte[]> reading = RequestGuard.ReadBodyAsync(http, _commands.Heap);
        await lease.WaitForClientAsync(reading, _time);
        byte[] body = await reading;
        await lease.AcquireAsync(body.Length, http.RequestAborted);      // a slow client has lost its slot
        return RequestGuard.ParseValue(body).For(_commands.Mesh);
    }

    private Task DeleteDocumentAsync(HttpContext http) => GuardAsync(http, async (name, version) =>
    {
        DocumentOptions options = DocumentFields.Options(QueryOf(http)) with { IfVersion = version };
        bool isDeleted = await WithCopiesAsync(http, () => StorageOf(http).DeleteAsync(name, options, http.RequestAborted));
        await OkAsync(http, new DocumentDeletedBody(isDeleted));
    });

    private async Task ChangeReadersAsync(HttpContext http)
    {
        string name = NameOf(http);
        CommandFields fields = QueryOf(http);
        await WriteDocumentAsync(http, await WithCopiesAsync(http, () => (fields.OptionalPeer("grant"), fields.OptionalPeer("revoke")) switch
        {
            ({ } reader, null) => StorageOf(http).GrantAsync(name, reader, http.RequestAborted),
            (null, { } reader) => StorageOf(http).RevokeAsync(name, reader, http.RequestAborted),
            _ => throw new MeshException(MeshErrors.BadCommand, "the query must be either grant=ID or revoke=ID, with the id of the reader"),
        }));
    }

    // Runs a write under the request's preconditions. A conflict becomes a 412 only if they came in headers.
    private async Task GuardAsync(HttpContext http, Func<string, string?, Task> writeAsync)
    {
        string name = NameOf(http);
        VersionHeaders headers = VersionHeaders.Of(http.Request);
        try
        {
            string? version = headers.IsEmpty
                ? QueryOf(http).OptionalText("ifVersion")
                : headers.OnlyVersion ?? await AllowedVersionAsync(http, name, headers);
            await writeAsync(name, version);
        }
        catch (MeshException conflict) when (conflict.Code == MeshErrors.Conflict && !headers.IsEmpty)
        {
            await FailPreconditionAsync(http, conflict.Message);
        }
    }

    // Returns the current version, or "" if there is none, provided that the preconditions allow it. The write then requires exactly that version.
    private async Task<string> AllowedVersionAsync(HttpContext http, string name, VersionHeaders headers)
    {
        DocumentOptions options = DocumentFields.Options(QueryOf(http));
        // A write may move the document to another space, so look in all of them, unless the target is the shared space.
        if (options.Space != DocumentSpace.Shared)
            options = options with { Space = null };
        string? version = (await StorageOf(http).GetAsync(name, options, http.RequestAborted))?.Version;
        return headers.Allows(version) && !headers.Excludes(version)
            ? version ?? ""
            : throw new MeshException(MeshErrors.Conflict, Unmet(name, version));
    }

    private static string Unmet(string name, string? version) => version is null
        ? $"document '{Printable.Brief(name)}' does not exist; omit If-Match to create it"
        : $"document '{Printable.Brief(name)}' is version {version}, which fails the precondition; read it again";

    private static Task FailPreconditionAsync(HttpContext http, string detail) =>
        Problems.WriteProblemAsync(http, MeshErrors.Conflict, detail, StatusCodes.Status412PreconditionFailed);

    // Writes, then waits for the copies that the query requests. The query is parsed first, so that an invalid one writes nothing.
    private async Task<T> WithCopiesAsync<T>(HttpContext http, Func<Task<T>> writeAsync)
    {
        CommandFields fields = QueryOf(http);
        long? copies = fields.OptionalNumber("copies", 1, DocumentFields.MaxCopies);
        TimeSpan timeout = DocumentFields.Timeout(fields);
        T written = await writeAsync();
        if (copies is { } members)
            await StorageOf(http).WaitForCopiesAsync((int)members, timeout, http.RequestAborted);
        return written;
    }

    private async Task<JToken> ReadValueAsync(HttpContext http) =>
        RequestGuard.ParseValue(await RequestGuard.ReadBodyAsync(http)).For(_commands.Mesh);

    private static Task WriteDocumentAsync(HttpContext http, Document document)
    {
        VersionHeaders.Write(http.Response, document.Version);
        return OkAsync(http, DocumentBody.Of(document));
    }

    private static string NameOf(HttpContext http) => PathText.After(http, "/api/storage/", "name");
}
