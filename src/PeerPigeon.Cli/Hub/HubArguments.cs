using PeerPigeon.Hub.Cluster;

namespace PeerPigeon.Cli.Hub;

/// <summary>The parsed arguments of <c>pigeon hub</c>.</summary>
/// <param name="Listen">The URLs to listen on.</param>
/// <param name="PageToken">The token that browsers need for the dashboard. If null, the hub has no dashboard.</param>
/// <param name="Tokens">The access tokens that the hub accepts from peers, or null for an open hub.</param>
/// <param name="Config">The file that overrides the built-in settings.</param>
/// <param name="Cluster">The cluster options, or null for a single-process hub.</param>
/// <param name="Json">Whether to write events as JSON Lines.</param>
/// <param name="Verbose">Whether to log at debug level.</param>
internal sealed record HubArguments(
    IReadOnlyList<string> Listen, string? PageToken, IReadOnlyList<string>? Tokens, FileInfo? Config, HubClusterOptions? Cluster, bool Json,
    bool Verbose)
{
    /// <summary>The settings that the options for STUN, TURN and the relay stand for.</summary>
    public Akka.Configuration.Config Traversal { get; init; } = Akka.Configuration.Config.Empty;
}
