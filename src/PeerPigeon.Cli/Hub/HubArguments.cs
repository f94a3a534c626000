using PeerPigeon.Hub.Cluster;

namespace PeerPigeon.Cli.Hub;

/// <summary>What <c>hub</c> was asked for.</summary>
/// <param name="Listen">Where.</param>
/// <param name="PageToken">What browsers from beyond this machine must have to see the page; null: they do not see it.</param>
/// <param name="Tokens">What peers must have one of to use the hub; null: it is open.</param>
/// <param name="Config">Settings over the built-in ones.</param>
/// <param name="Cluster">Which part of a hub of several processes this is; null: the hub is this process alone.</param>
/// <param name="Json">Events as JSON Lines.</param>
/// <param name="Verbose">Log more.</param>
internal sealed record HubArguments(
    IReadOnlyList<string> Listen, string? PageToken, IReadOnlyList<string>? Tokens, FileInfo? Config, HubClusterOptions? Cluster, bool Json,
    bool Verbose)
{
    /// <summary>The settings that the options for STUN, TURN and the relay stand for.</summary>
    public Akka.Configuration.Config Traversal { get; init; } = Akka.Configuration.Config.Empty;
}
