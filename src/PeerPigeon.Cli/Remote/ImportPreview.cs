using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary>Finds the shared data that an import would overwrite.</summary>
/// <remarks>It compares values, not times: the export of a restored backup is new, although its data is old.</remarks>
internal sealed class ImportPreview(NodeClient node)
{
    // The fields of a map follow each other in the file.
    private (string Path, IBody? Answer) _last;

    /// <summary>Describes the first item that has another value at the peer; null if there is none.</summary>
    public async Task<string?> FindOverwrittenAsync(IAsyncEnumerable<JObject> items)
    {
        await foreach (JObject item in items)
        {
            if (BackupFile.IsShared(item) && await ReadValueAsync(item) is { } present && !JToken.DeepEquals(present, item["value"]))
                return $"{item["kind"]} '{CliOptions.Shown((string)item["name"]!)}'";
        }

        return null;
    }

    // Null if nothing would be lost: a set only gains elements, and a default or a counter at zero is as good as absent.
    private async Task<JToken?> ReadValueAsync(JObject item)
    {
        string name = Uri.EscapeDataString((string)item["name"]!);
        string bucket = StoreBackup.BucketQuery(NodeJson.Raw(item["bucket"]));
        switch (NodeJson.Raw(item["kind"]))
        {
            case "document":
                DocumentBody? document = await ReadAsync<DocumentBody>($"api/storage/{name}?space=shared{bucket}");
                return document?.Provisional == true ? null : document?.Value?.Token;
            case "map":
                CollectionBody? map = await ReadAsync<CollectionBody>($"api/maps/{name}?{bucket}");
                return (map?.Value?.Token as JObject)?[(string)item["field"]!];
            case "counter":
                JToken? count = (await ReadAsync<CollectionBody>($"api/counters/{name}?{bucket}"))?.Value?.Token;
                return NodeJson.Number(count) == 0 ? null : count;
            default:
                return null;
        }
    }

    private async Task<T?> ReadAsync<T>(string path)
        where T : class, IBody
    {
        if (_last.Path == path)
            return (T?)_last.Answer;
        try
        {
            _last = (path, await node.GetAsync<T>(path));
        }
        catch (CliException refused) when (refused.ErrorCode is not null)
        {
            // The item is absent, or the import reports the same refusal.
            _last = (path, null);
        }

        return (T?)_last.Answer;
    }
}
