using Akka.Actor;
using PeerPigeon.Actors.Durable;

namespace PeerPigeon.Actors;

/// <summary>The result of a liveness probe of a mesh's actors.</summary>
/// <param name="IsAlive">Whether all probed actors answered.</param>
/// <param name="Detail">Which one did not, or in which state the mesh is.</param>
internal sealed record MeshVitality(bool IsAlive, string Detail);

/// <summary>Probes the liveness of a mesh's actors for health checks. It has no side effects.</summary>
internal static class MeshProbe
{
    // A stuck actor does not answer, and neither do its children, because the probe passes through it.
    private static readonly string[] Parts = ["signaling", "fallback", "global-router", "networks"];

    /// <summary>
    /// Probes the mesh actor, its children, and the router, membership and DHT of the active network, and checks that event handlers return.
    /// </summary>
    /// <param name="mesh">The mesh; any implementation other than <see cref="PeerPigeonMesh"/> counts as alive.</param>
    /// <param name="bound">The timeout after which an actor counts as stuck.</param>
    /// <param name="cancellationToken">Cancels the probe.</param>
    public static async Task<MeshVitality> AskAsync(IPeerPigeonMesh mesh, TimeSpan bound, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        if (mesh is not PeerPigeonMesh concrete)
            return new(IsAlive: true, "live");
        if (!concrete.Actor.IsCompleted)
            return new(IsAlive: true, "starting");
        if (!concrete.Actor.IsCompletedSuccessfully)
            return new(IsAlive: false, $"did not start: {concrete.Actor.Exception?.GetBaseException().Message}");

        IActorRef actor = await concrete.Actor;
        string network = $"networks/{Uri.EscapeDataString(mesh.NetworkName.Value)}";
        bool isInNetwork = mesh.GetStatus().IsActive;
        string[] paths = isInNetwork ? ["", .. Parts, network, $"{network}/router", $"{network}/members", $"{network}/dht"] : ["", .. Parts];
        Task<bool> handling = concrete.View.Events.Handlers.FlushAsync(bound);
        bool[] answers = await Task.WhenAll(paths.Select(path => AnswersAsync(actor, path, bound, cancellationToken)));
        List<string> unresponsive = [
            .. paths.Where((_, i) => !answers[i])
            .Select(path => path.Length == 0 ? "mesh" : path.Replace(network, "network", StringComparison.Ordinal))];
        // A handler that never returns blocks all further events, and eventually stops the links from being read.
        if (!await handling)
            unresponsive.Add("an event handler of the application");
        return unresponsive.Count == 0
            ? new(IsAlive: true, "live")
            : new(IsAlive: false, $"no answer within {bound.TotalSeconds:0.###} s from {string.Join(", ", unresponsive)}");
    }

    /// <summary>Why the last disk write of records or documents failed; null if both succeeded, or without a state directory.</summary>
    public static string? StorageFaultOf(IPeerPigeonMesh mesh) => (mesh as PeerPigeonMesh)?.View.StorageFault?.ToString();

    /// <summary>A warning if the document store, its file or its disk is nearly full; otherwise null.</summary>
    public static string? StorageShortageOf(IPeerPigeonMesh mesh) => (mesh as PeerPigeonMesh)?.View.StorageShortage?.ToString();

    /// <inheritdoc cref="QueueView" />
    internal static QueueView? QueueOf(IPeerPigeonMesh mesh) => (mesh as PeerPigeonMesh)?.QueueView;

    // An actor that does not exist, yet or any more, is not stuck; only the mesh actor must exist.
    private static async Task<bool> AnswersAsync(IActorRef mesh, string path, TimeSpan bound, CancellationToken stop)
    {
        try
        {
            ActorIdentity answer = path.Length == 0
                ? await mesh.Ask<ActorIdentity>(new Identify(path), bound, stop)
                : await new ActorSelection(mesh, path).Ask<ActorIdentity>(new Identify(path), bound, stop);
            return path.Length > 0 || answer.Subject is not null;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }
}
