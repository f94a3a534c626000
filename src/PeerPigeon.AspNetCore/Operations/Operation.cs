using Newtonsoft.Json.Linq;

namespace PeerPigeon.AspNetCore;

internal delegate ValueTask<JToken> OperationHandler(MeshCommands mesh, CommandFields fields, CancellationToken stop);

/// <summary>When an operation needs the API's token also on loopback, where every program and user could otherwise act as an admin.</summary>
internal enum TokenNeed
{
    None,
    InManagedNetwork,
    Always,
}

/// <summary>A call that takes fields and returns one JSON value, in the same way through HTTP and JSON Lines.</summary>
/// <param name="Command">Its name in JSON Lines; null if it has none.</param>
internal sealed record Operation(string? Command, string Method, string Path, string Summary, OperationHandler Run)
    : RouteDescription(Method, Path, Summary)
{
    public TokenNeed Token { get; init; }

    /// <summary>The fields that HTTP takes from the path.</summary>
    public string[] PathFields => [.. Path.Split('/').Where(segment => segment.StartsWith('{')).Select(segment => segment[1..^1])];

    /// <summary>All its fields, which JSON Lines takes from one object.</summary>
    public string[] Fields => [.. PathFields, .. QueryNames, .. BodyFields!];
}
