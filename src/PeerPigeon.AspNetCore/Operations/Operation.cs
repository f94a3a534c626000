using System.Net.Mime;
using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.AspNetCore;

internal delegate ValueTask<TResponse> OperationHandler<in TRequest, TResponse>(MeshCommands mesh, TRequest request, CancellationToken stop);

/// <summary>When an operation needs the API's token also on loopback, where every program and user could otherwise act as an admin.</summary>
internal enum TokenNeed
{
    None,
    InManagedNetwork,
    Always,
}

/// <summary>A call that takes fields and returns one JSON value, in the same way through HTTP and JSON Lines.</summary>
/// <param name="Command">Its name in JSON Lines; null if it has none.</param>
internal sealed record Operation(string? Command, string Method, string Path, string Summary, OperationHandler<CommandFields, JToken> Run)
    : RouteDescription(Method, Path, Summary)
{
    public TokenNeed Token { get; init; }

    /// <summary>The fields that HTTP takes from the path.</summary>
    public string[] PathFields => [.. Path.Split('/').Where(segment => segment.StartsWith('{')).Select(segment => segment[1..^1])];

    /// <summary>All its fields, which JSON Lines takes from one object.</summary>
    public string[] Fields => [.. PathFields, .. QueryNames, .. BodyFields!];

    /// <summary>An operation whose documented response is the record that its handler returns.</summary>
    public static Operation Of<TResponse>(
        string? command, string method, string path, string summary, OperationHandler<CommandFields, TResponse> run,
        int status = StatusCodes.Status200OK) =>
        new(command, method, path, summary, async (mesh, fields, stop) => BodyJson.Of(await run(mesh, fields, stop)))
        {
            Responses = [(status, typeof(TResponse), MediaTypeNames.Application.Json)],
        };

    /// <summary>The same with a body, which is the record that its handler takes.</summary>
    public static Operation Of<TRequest, TResponse>(
        string? command, string method, string path, string summary, OperationHandler<TRequest, TResponse> run, int status = StatusCodes.Status200OK)
        where TRequest : IBody =>
        Of<TResponse>(command, method, path, summary, (mesh, fields, stop) => run(mesh, fields.Read<TRequest>(), stop), status) with
        {
            Body = typeof(TRequest),
        };
}
