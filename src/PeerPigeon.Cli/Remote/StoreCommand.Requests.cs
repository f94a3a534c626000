using System.CommandLine;
using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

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
        JObject document = await node.WriteAsync(
            HttpMethod.Put, path, value, parsed.GetValue(IfVersion),
            ("name", JTokenType.String), ("space", JTokenType.String), ("version", JTokenType.String));
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("stored", ("document", document));
        else if (parsed.GetValue(AsDefault))
            ValueInput.Write(document["value"] ?? JValue.CreateNull(), env);
        else
            env.Out.WriteLine($"{NodeJson.Text(document["name"])} written, {NodeJson.Text(document["space"])}, version {NodeJson.Text(document["version"])}");
    }

    private static async Task GetAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        JObject document = await node.GetAsync(
            PathOf(parsed, ("owner", await OwnerAsync(node, parsed)), ("space", parsed.GetValue(InSpace))), ("name", JTokenType.String), ("version", JTokenType.String));
        JToken value = document["value"] ?? JValue.CreateNull();
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("document", ("document", document));
        else
            ValueInput.Write(value, env);
        if (!parsed.GetValue(NodeUrl.Json) && document["conflicts"] is JArray conflicts)
            env.Error.WriteLine($"pigeon store get: this value was chosen over {Counted.Of(conflicts.Count, "concurrent write")}; use --json to see the conflicts");
    }

    private static async Task DeleteAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        JObject answer = await node.WriteAsync(
            HttpMethod.Delete, PathOf(parsed, ("owner", await OwnerAsync(node, parsed)), ("space", parsed.GetValue(InSpace)), CopiesOf(parsed)), null,
            parsed.GetValue(IfVersion), ("deleted", JTokenType.Boolean));
        string name = parsed.GetValue(Name)!;
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("deleted", ("name", name), ("deleted", answer["deleted"]));
        else
            env.Out.WriteLine(NodeJson.Flag(answer["deleted"]) ? $"{Printable.Of(name)} deleted" : $"no document {Printable.Of(name)}");
    }

    private static async Task ListAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string? owner = await OwnerAsync(node, parsed), next = null;
        bool json = parsed.GetValue(NodeUrl.Json);
        int left = parsed.GetValue(Limit) ?? int.MaxValue;
        var isFirst = true;
        do
        {
            JObject page = await node.GetAsync(
                Path + Query(
                    ("prefix", parsed.GetValue(Prefix)), ("owner", owner), ("space", parsed.GetValue(OnlySpace)), ("after", next), BucketOf(parsed),
                    ("limit", Math.Min(left, PageSize).ToString(CultureInfo.InvariantCulture))),
                ("documents", JTokenType.Array));
            JObject[] documents = [.. NodeJson.Objects(page["documents"])];
            if (isFirst && NodeJson.Number(page["unreadable"]) is > 0 and var unreadable)
                env.Error.WriteLine($"pigeon store list: {Unreadable(unreadable)}");
            if (!json && isFirst)
                env.Out.WriteLine(documents.Length == 0 ? "no documents" : env.Colors.Dim(DocumentRow.Header));
            foreach (JObject document in documents)
            {
                if (json)
                    env.WriteEvent("document-listed", ("document", document));
                else
                    env.Out.WriteLine(DocumentRow.Of(document));
            }

            left -= documents.Length;
            next = documents.Length > 0 ? NodeJson.Raw(page["next"]) : null;
            isFirst = false;
        }
        while (next is not null && left > 0);
    }

    private static async Task WatchAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        IAsyncEnumerable<JObject> changes = await node.OpenAsync(
            Path + Query(("watch", "true"), ("prefix", parsed.GetValue(Prefix)), FlagOf("current", Current, parsed), BucketOf(parsed)));
        bool json = parsed.GetValue(NodeUrl.Json);
        if (json)
            env.WriteEvent("ready");
        else if (env.OutIsTerminal)
            env.Out.WriteLine(env.Colors.Dim("watching for changes; press Ctrl+C to stop"));
        await env.Out.FlushAsync(node.Stopping);
        await foreach (JObject change in changes)
        {
            if (json)
                env.WriteEvent("document-changed", change);
            else
                env.Out.WriteLine(DocumentRow.OfChange(change, env.OutIsTerminal));
            await env.Out.FlushAsync(node.Stopping);
        }
    }

    private static async Task ChangeReadersAsync(NodeClient node, ParseResult parsed, CliEnvironment env, string change)
    {
        var reader = (await node.FindAsync(parsed.GetValue(Reader)!)).ToString();
        JObject document = await node.WriteAsync(HttpMethod.Post, PathOf(parsed, (change, reader)), null, null, ("name", JTokenType.String));
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("stored", ("document", document));
        else
        {
            // The owner stays a reader, whatever is revoked.
            bool reads = (document["readers"] as JArray ?? []).Any(id => NodeJson.Raw(id) == reader);
            env.Out.WriteLine($"{NodeJson.Text(document["name"])}: {reader} can {(reads ? "" : "no longer ")}read it");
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
