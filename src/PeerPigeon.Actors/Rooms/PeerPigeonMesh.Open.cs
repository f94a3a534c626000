using System.ComponentModel.DataAnnotations;
using Akka.Actor;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.Actors;

public sealed partial class PeerPigeonMesh
{
    /// <summary>Starts a peer without a host. The handle owns its actor system, which writes warnings to standard output.</summary>
    /// <remarks>The task completes when the peer has started. It connects in the background, and retries while its hub is down.</remarks>
    /// <example>
    /// <code>
    /// await using MeshHandle game = await PeerPigeonMesh.OpenAsync(
    ///     new MeshOptions { SignalingUrl = new("ws://localhost:3000"), NetworkName = "gaming" });
    /// await game.Mesh.PublishAsync("chat", "hello");
    /// </code>
    /// </example>
    /// <param name="options">The options, which are copied.</param>
    /// <param name="cancellationToken">Cancels the opening. It has no effect afterwards.</param>
    /// <exception cref="ValidationException">An option is invalid.</exception>
    /// <exception cref="IOException">The state directory is in use or cannot be written, or an address cannot be bound.</exception>
    public static Task<MeshHandle> OpenAsync(MeshOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new MeshRegistry(new StandaloneRooms()).OpenUnnamedAsync(options, cancellationToken);
    }

    /// <summary>Starts a peer in your actor system, with its settings and loggers. Disposing the handle leaves that system running.</summary>
    /// <inheritdoc cref="OpenAsync(MeshOptions, CancellationToken)" />
    public static Task<MeshHandle> OpenAsync(MeshOptions options, ActorSystem system, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        return MeshRegistry.For(system).OpenUnnamedAsync(options, cancellationToken);
    }
}
