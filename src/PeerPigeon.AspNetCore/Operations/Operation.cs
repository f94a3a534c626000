using System.Net.Mime;
using Microsoft.AspNetCore.Http;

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
internal abstract record Operation(string? Command, string Method, string Path, string Summary) : RouteDescription(Method, Path, Summary)
{
    public TokenNeed Token { get; init; }

    /// <summary>The fields that HTTP takes from the path.</summary>
    public string[] PathFields => [.. Path.Split('/').Where(segment => segment.StartsWith('{')).Select(segment => segment[1..^1])];

    /// <summary>All its fields, which JSON Lines takes from one object.</summary>
    public string[] Fields => [.. PathFields, .. QueryNames, .. BodyFields!];

    /// <summary>An operation whose request is the body in HTTP.</summary>
    public static Operation<TRequest, TResponse> WithBody<TRequest, TResponse>(
        string? command, string method, string path, string summary, OperationHandler<TRequest, TResponse> run, int status = StatusCodes.Status200OK)
        where TRequest : IBody =>
        new(command, method, path, summary, (mesh, fields, stop) => run(mesh, fields.Read<TRequest>(), stop))
        {
            Body = typeof(TRequest),
            Responses = [(status, typeof(TResponse), MediaTypeNames.Application.Json)],
        };

    /// <summary>An operation whose request is in the path and the query in HTTP.</summary>
    public static Operation<TRequest, TResponse> WithQuery<TRequest, TResponse>(
        string? command, string method, string path, string summary, OperationHandler<TRequest, TResponse> run)
        where TRequest : IBody
    {
        Operation<TRequest, TResponse> operation = WithBody(command, method, path, summary, run);
        return operation with
        {
            Body = null,
            Query = [.. BodyJson.ParametersOf(typeof(TRequest)).ExceptBy(operation.PathFields, parameter => parameter.Name)],
        };
    }

    /// <returns>The response, for <see cref="BodyJson"/>.</returns>
    public abstract ValueTask<object?> RunAsync(MeshCommands mesh, CommandFields fields, CancellationToken stop);
}

/// <summary>An operation with the records of its request and its response, which the tool also uses to call it.</summary>
internal sealed record Operation<TRequest, TResponse>(
    string? Command, string Method, string Path, string Summary, OperationHandler<CommandFields, TResponse> Handle)
    : Operation(Command, Method, Path, Summary)
    where TRequest : IBody
{
    public override async ValueTask<object?> RunAsync(MeshCommands mesh, CommandFields fields, CancellationToken stop) =>
        await Handle(mesh, fields, stop);
}
