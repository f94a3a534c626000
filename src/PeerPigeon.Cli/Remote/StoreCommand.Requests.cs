using System.CommandLine;
using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

// The handlers of the document subcommands: their requests and their output.
internal static partial class StoreCommand
{
    private const string Path = "api/storage";

    // Documents per list request.
    private const int PageSize = 500;

    private static async Task PutAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string path = PathOf(parsed, ("space", parsed.GetValue(Space)), ("ttl", NumberOf(parsed, Ttl)), CopiesOf(parsed), FlagOf("default", AsDefault, parsed));
        JToken value = await ValueInput.ReadAsync("store put", parsed, env, node.Stopping);
        DocumentBody document = await node.SendAsync<DocumentBody>(new(HttpMethod.Put, path, value) { IfVersion = parsed.GetValue(IfVersion) });
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("stored", ("document", document.ToJson()));
        else if (parsed.GetValue(AsDefault))
            ValueInput.Write(BodyJson.Of(document.Value), env);
        else
            env.Out.WriteLine($"{NodeText.Of(document.Name)} written, {NodeText.Of(document.Space)}, version {NodeText.Of(document.Version)}");
    }

    private static async Task GetAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string path = PathOf(parsed, ("owner", await OwnerAsync(node, parsed)), ("space", parsed.GetValue(InSpace)));
        DocumentBody document = await node.GetAsync<DocumentBody>(path);
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("document", ("document", document.ToJson()));
        else
            ValueInput.Write(BodyJson.Of(document.Value), env);
        if (!parsed.GetValue(NodeUrl.Json) && document.Conflicts is { } conflicts)
        {
            string writes = Counted.Of(conflicts.Length, "concurrent write");
            env.Error.WriteLine($"pigeon store get: this value was chosen over {writes}; use --json to see the conflicts");
        }
    }

    private static async Task DeleteAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string path = PathOf(parsed, ("owner", await OwnerAsync(node, parsed)), ("space", parsed.GetValue(InSpace)), CopiesOf(parsed));
        NodeRequest request = new(HttpMethod.Delete, path) { IfVersion = parsed.GetValue(IfVersion) };
        DocumentDeletedBody answer = await node.SendAsync<DocumentDeletedBody>(request);
        string name = parsed.GetValue(Name)!;
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("deleted", ("name", name), ("deleted", answer.Deleted));
        else
            env.Out.WriteLine(answer.Deleted ? $"{Printable.Of(name)} deleted" : $"no document {Printable.Of(name)}");
    }

    private static async Task ListAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string? owner = await OwnerAsync(node, parsed);
        bool json = parsed.GetValue(NodeUrl.Json);
        int left = parsed.GetValue(Limit) ?? int.MaxValue;
        var isFirst = true;
        await foreach (DocumentsBody page in NodeClient.ReadAheadAsync(RequestAsync, Continue))
        {
            DocumentInfoBody[] documents = page.Documents;
            if (isFirst && page.Unreadable > 0)
                env.Error.WriteLine($"pigeon store list: {Unreadable(page.Unreadable)}");
            if (!json && isFirst)
                env.Out.WriteLine(documents.Length == 0 ? "no documents" : env.Colors.Dim(DocumentRow.Header));
            foreach (DocumentInfoBody document in documents)
            {
                if (json)
                    env.WriteEvent("document-listed", ("document", document.ToJson()));
                else
                    env.Out.WriteLine(DocumentRow.Of(document));
            }

            isFirst = false;
        }

        string? Continue(DocumentsBody page)
        {
            left -= page.Documents.Length;
            return page.Documents.Length > 0 && left > 0 ? page.Next : null;
        }

        Task<DocumentsBody> RequestAsync(string? after) => node.GetAsync<DocumentsBody>(
            Path + Query(
                ("prefix", parsed.GetValue(Prefix)), ("owner", owner), ("space", parsed.GetValue(OnlySpace)), ("after", after), BucketOf(parsed),
                ("limit", Math.Min(left, PageSize).ToString(CultureInfo.InvariantCulture))));
    }

    private static async Task WatchAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        IAsyncEnumerable<RawJson> changes = await node.OpenAsync(
            Path + Query(("watch", "true"), ("prefix", parsed.GetValue(Prefix)), FlagOf("current", Current, parsed), BucketOf(parsed)), env.Out);
        bool json = parsed.GetValue(NodeUrl.Json);
        if (json)
            env.WriteEvent("ready");
        else if (env.OutIsTerminal)
            env.Out.WriteLine(env.Colors.Dim("watching for changes; press Ctrl+C to stop"));
        await env.Out.FlushAsync(node.Stopping);
        await foreach (JObject change in changes.Select(change => (JObject)change.ToToken()))
        {
            if (json)
                env.WriteEvent("document-changed", change);
            else
                env.Out.WriteLine(DocumentRow.OfChange(change, env.OutIsTerminal));
        }
    }

    private static async Task ChangeReadersAsync(NodeClient node, ParseResult parsed, CliEnvironment env, string change)
    {
        var reader = (await node.FindAsync(parsed.GetValue(Reader)!)).ToString();
        DocumentBody document = await node.SendAsync<DocumentBody>(new(HttpMethod.Post, PathOf(parsed, (change, reader))));
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("stored", ("document", document.ToJson()));
        else
        {
            // The owner stays a reader, whatever is revoked.
            bool reads = document.Readers?.Contains(reader) == true;
            env.Out.WriteLine($"{NodeText.Of(document.Name)}: {reader} can {(reads ? "" : "no longer ")}read it");
        }
    }

    private static string PathOf(ParseResult parsed, params (string Name, string? Value)[] query) =>
        PathOf(Path, parsed.GetValue(Name)!, [.. query, BucketOf(parsed)]);

    private static string PathOf(string path, string name, params (string Name, string? Value)[] query) => name switch
    {
        "" => throw new CliException(ExitCodes.UsageError, "pigeon store: NAME is empty; specify a name"),
        // URL parsers treat these as path segments, however they are encoded.
        "." or ".." => throw new CliException(ExitCodes.UsageError, "pigeon store: NAME cannot be . or ..; choose another, or put @OWNER/ before it"),
        _ => $"{path}/{Uri.EscapeDataString(name)}{Query(query)}",
    };

    private static string? NumberOf(ParseResult parsed, Option<int?> option) => parsed.GetValue(option)?.ToString(CultureInfo.InvariantCulture);

    private static (string, string?) BucketOf(ParseResult parsed) => ("bucket", parsed.GetValue(Bucket));

    private static (string, string?) FlagOf(string name, Option<bool> option, ParseResult parsed) => (name, parsed.GetValue(option) ? "true" : null);

    private static (string, string?) CopiesOf(ParseResult parsed) => ("copies", NumberOf(parsed, Copies));

    private static string Unreadable(long count) => $"not listed: {Counted.Of(count, "document")} encrypted with a network key that this peer lacks";

    private static string Query(params IEnumerable<(string Name, string? Value)> given) =>
        "?" + string.Join('&', given.Where(one => one.Value is not null).Select(one => $"{one.Name}={Uri.EscapeDataString(one.Value!)}"));

    private static async Task<string?> OwnerAsync(NodeClient node, ParseResult parsed) =>
        parsed.GetValue(Owner) is { } owner ? (await node.FindAsync(owner)).ToString() : null;
}
