using System.Net.Http.Headers;
using System.Text;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Cli.Remote;

/// <summary>A request to the HTTP API.</summary>
/// <param name="Path">The path and the query, relative to the node's URL.</param>
internal sealed record NodeRequest(HttpMethod Method, string Path, JToken? Body = null)
{
    public static NodeRequest Backup { get; } = new(HttpMethod.Get, "api/backup") { TokenPurpose = "a backup" };

    /// <summary>The required version of a document. Empty if the document must not exist; null for an unconditional write.</summary>
    public string? IfVersion { get; init; }

    /// <summary>Why the request needs the API's token even on loopback; null if it does not.</summary>
    public string? TokenPurpose { get; init; }

    /// <summary>Puts each field of a request where its operation expects it: into the path, the query or the body.</summary>
    public static NodeRequest Of(Operation operation, IBody request, string? member)
    {
        JObject fields = request.ToJson();
        string path = operation.Path.TrimStart('/');
        foreach (string name in operation.PathFields)
        {
            path = path.Replace($"{{{name}}}", Uri.EscapeDataString((string?)fields[name] ?? member!), StringComparison.Ordinal);
            fields.Remove(name);
        }

        bool hasBody = operation.Body is not null;
        return new(HttpMethod.Parse(operation.Method), hasBody ? path : path + QueryOf(fields), hasBody ? fields : null)
        {
            TokenPurpose = operation.Token == TokenNeed.Always ? "administration" : null,
        };
    }

    public HttpRequestMessage ToMessage()
    {
        HttpRequestMessage message = new(Method, Path);
        if (Body is not null)
            message.Content = new StringContent(JsonText.Of(Body), Encoding.UTF8, "application/json");
        if (IfVersion is "")
            message.Headers.IfNoneMatch.Add(EntityTagHeaderValue.Any);
        else if (IfVersion is not null)
            message.Headers.IfMatch.Add(new($"\"{IfVersion}\""));
        return message;
    }

    private static string QueryOf(JObject fields)
    {
        IEnumerable<string> parameters = fields.Properties()
            .Select(field => $"{field.Name}={Uri.EscapeDataString(NodeJson.Raw(field.Value) ?? JsonText.Of(field.Value))}");
        return fields.HasValues ? $"?{string.Join('&', parameters)}" : "";
    }
}
