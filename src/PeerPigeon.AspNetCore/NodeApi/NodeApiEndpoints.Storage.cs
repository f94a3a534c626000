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

    private async Task ListDocumentsAsync(HttpContext http)
    {
        CommandFields fields = QueryOf(http, skipsEmpty: true);
        if (fields.OptionalFlag("watch"))
            await WatchDocumentsAsync(http, fields.OptionalText("prefix") ?? "", fields.OptionalFlag("current"));
        else
            await OkAsync(http, MeshJson.Of(await _commands.Storage.ListAsync(DocumentFields.Query(fields), http.RequestAborted), _commands.Storage));
    }

    private Task WatchDocumentsAsync(HttpContext http, string prefix, bool withCurrent) => _streams.ServeAsync(
        http,
        stop => withCurrent ? _commands.Storage.WatchAsync(prefix, stop) : _commands.Storage.SubscribeAsync(prefix, stop),
        change => JsonText.Of(MeshJson.Of(change)),
        MaxQueuedChanges);

    private async Task GetDocumentAsync(HttpContext http)
    {
        string name = NameOf(http);
        Document document = await _commands.Storage.GetAsync(name, DocumentFields.Options(QueryOf(http)), http.RequestAborted)
            ?? throw DocumentFields.NotFound(name);
        VersionHeaders headers = VersionHeaders.Of(http.Request);
        if (!headers.Allows(document.Version))
            await FailPreconditionAsync(http, Unmet(name, document.Version));
        else if (headers.Excludes(document.Version))
        {
            VersionHeaders.Write(http.Response, document.Version);
            http.Response.StatusCode = StatusCodes.Status304NotModified;
        }
        else
            await WriteDocumentAsync(http, document);
    }

    private Task PutDocumentAsync(HttpContext http) => GuardAsync(http, async (name, version) =>
    {
        StoreOptions options = DocumentFields.StoreOptions(QueryOf(http)) with { IfVersion = version };
        JToken value = await RequestGuard.ReadValueAsync(http);
        await WriteDocumentAsync(http, await WithCopiesAsync(http, () => _commands.Storage.StoreAsync(name, value, options, http.RequestAborted)));
    });

    private Task DeleteDocumentAsync(HttpContext http) => GuardAsync(http, async (name, version) =>
    {
        DocumentOptions options = DocumentFields.Options(QueryOf(http)) with { IfVersion = version };
        bool isDeleted = await WithCopiesAsync(http, () => _commands.Storage.DeleteAsync(name, options, http.RequestAborted));
        await OkAsync(http, new JObject { ["deleted"] = isDeleted });
    });

    private async Task ChangeReadersAsync(HttpContext http)
    {
        string name = NameOf(http);
        CommandFields fields = QueryOf(http);
        await WriteDocumentAsync(http, await WithCopiesAsync(http, () => (fields.OptionalPeer("grant"), fields.OptionalPeer("revoke")) switch
        {
            ({ } reader, null) => _commands.Storage.GrantAsync(name, reader, http.RequestAborted),
            (null, { } reader) => _commands.Storage.RevokeAsync(name, reader, http.RequestAborted),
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
        string? version = (await _commands.Storage.GetAsync(name, options, http.RequestAborted))?.Version;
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
        (long? copies, TimeSpan timeout) = (fields.OptionalNumber("copies", 1, DocumentFields.MaxCopies), DocumentFields.Timeout(fields));
        T written = await writeAsync();
        if (copies is { } members)
            await _commands.Storage.WaitForCopiesAsync((int)members, timeout, http.RequestAborted);
        return written;
    }

    private static Task WriteDocumentAsync(HttpContext http, Document document)
    {
        VersionHeaders.Write(http.Response, document.Version);
        return OkAsync(http, MeshJson.Of(document));
    }

    private static string NameOf(HttpContext http) => PathText.After(http, "/api/storage/", "name");
}
