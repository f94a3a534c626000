using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

// Documents: the name is the rest of the path, the value the body, the version the ETag, other options the query.
internal sealed partial class NodeApiEndpoints
{
    // Whatever it says, it is judged as a stream: what is no flag is refused later.
    private static bool IsWatch(HttpRequest request) => request.Query.ContainsKey("watch") && request.Query["watch"] != "false";

    private async Task ListDocumentsAsync(HttpContext http)
    {
        CommandFields fields = QueryFields.Of(http.Request, skipsEmpty: true);
        if (fields.OptionalFlag("watch"))
            await _documents.ServeAsync(http, fields.OptionalText("prefix") ?? "", fields.OptionalFlag("current"));
        else
            await Answer(http, MeshJson.Of(await _commands.Storage.ListAsync(DocumentFields.Query(fields), http.RequestAborted), _commands.Storage));
    }

    private async Task GetDocumentAsync(HttpContext http)
    {
        string name = NameOf(http);
        Document document = await _commands.Storage.GetAsync(name, DocumentFields.Options(QueryFields.Of(http.Request)), http.RequestAborted)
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
            await AnswerAsync(http, document);
    }

    private Task PutDocumentAsync(HttpContext http) => GuardAsync(http, async (name, version) =>
    {
        StoreOptions options = DocumentFields.StoreOptions(QueryFields.Of(http.Request)) with { IfVersion = version };
        JToken value = await RequestGuard.ReadValueAsync(http);
        await AnswerAsync(http, await WithCopiesAsync(http, () => _commands.Storage.StoreAsync(name, value, options, http.RequestAborted)));
    });

    private Task DeleteDocumentAsync(HttpContext http) => GuardAsync(http, async (name, version) =>
    {
        DocumentOptions options = DocumentFields.Options(QueryFields.Of(http.Request)) with { IfVersion = version };
        bool isDeleted = await WithCopiesAsync(http, () => _commands.Storage.DeleteAsync(name, options, http.RequestAborted));
        await Answer(http, new JObject { ["deleted"] = isDeleted });
    });

    private async Task ChangeReadersAsync(HttpContext http)
    {
        string name = NameOf(http);
        CommandFields fields = QueryFields.Of(http.Request);
        await AnswerAsync(http, await WithCopiesAsync(http, () => (fields.OptionalPeer("grant"), fields.OptionalPeer("revoke")) switch
        {
            ({ } reader, null) => _commands.Storage.GrantAsync(name, reader, http.RequestAborted),
            (null, { } reader) => _commands.Storage.RevokeAsync(name, reader, http.RequestAborted),
            _ => throw new MeshException(MeshErrors.BadCommand, "the query must be either grant=ID or revoke=ID, with the id of the reader"),
        }));
    }

    // A write under the conditions of the headers. Without any, a conflict is one of the documents themselves.
    private async Task GuardAsync(HttpContext http, Func<string, string?, Task> writeAsync)
    {
        string name = NameOf(http);
        VersionHeaders headers = VersionHeaders.Of(http.Request);
        try
        {
            await writeAsync(name, headers.IsEmpty ? null : headers.OnlyVersion ?? await AllowedVersionAsync(http, name, headers));
        }
        catch (MeshException faster) when (faster.Code == MeshErrors.Conflict && !headers.IsEmpty)
        {
            await FailPreconditionAsync(http, faster.Message);
        }
    }

    // The version that is there, or empty, if the headers allow it. The write then requires exactly that one.
    private async Task<string> AllowedVersionAsync(HttpContext http, string name, VersionHeaders headers)
    {
        DocumentOptions options = DocumentFields.Options(QueryFields.Of(http.Request));
        // Where it is written may be another space than where it is now, but for shared ones.
        if (options.Space != DocumentSpace.Shared)
            options = options with { Space = null };
        string? version = (await _commands.Storage.GetAsync(name, options, http.RequestAborted))?.Version;
        return headers.Allows(version) && !headers.Excludes(version)
            ? version ?? ""
            : throw new MeshException(MeshErrors.Conflict, Unmet(name, version));
    }

    private static string Unmet(string name, string? version) => version is null
        ? $"document '{Printable.Brief(name)}' is not there; leave If-Match out to make it"
        : $"document '{Printable.Brief(name)}' is version {version}, which the headers rule out; read it again";

    private static Task FailPreconditionAsync(HttpContext http, string detail) =>
        Problems.WriteProblemAsync(http, MeshErrors.Conflict, detail, StatusCodes.Status412PreconditionFailed);

    // A write, and then the wait that its query asks for. The query is read first, so that a wrong one writes nothing.
    private async Task<T> WithCopiesAsync<T>(HttpContext http, Func<Task<T>> writeAsync)
    {
        CommandFields fields = QueryFields.Of(http.Request);
        (long? copies, TimeSpan timeout) = (fields.OptionalNumber("copies", 1, DocumentFields.MaxCopies), DocumentFields.Timeout(fields));
        T written = await writeAsync();
        if (copies is { } members)
            await _commands.Storage.WaitForCopiesAsync((int)members, timeout, http.RequestAborted);
        return written;
    }

    private static Task AnswerAsync(HttpContext http, Document document)
    {
        VersionHeaders.Write(http.Response, document.Version);
        return Answer(http, MeshJson.Of(document));
    }

    private static string NameOf(HttpContext http) => PathText.After(http, "/api/storage/", "name");
}
