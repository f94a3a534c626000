using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Bridge;

/// <summary>The parsed arguments of <c>pigeon bridge</c>.</summary>
internal sealed record BridgeArguments
{
    public required NetworkName A { get; init; }

    public required NetworkName B { get; init; }

    public required FileInfo Config { get; init; }

    /// <summary>The hub, or null to use the one in the configuration.</summary>
    public Uri? Hub { get; init; }

    /// <summary>Provides the hub's access token; null if none is needed.</summary>
    public Func<CancellationToken, ValueTask<string?>>? HubToken { get; init; }

    public string? StatePath { get; init; }

    public bool Unlisted { get; init; }

    public bool Json { get; init; }

    public bool Verbose { get; init; }
}
