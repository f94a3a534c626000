using PeerPigeon.Actors;
using PeerPigeon.Actors.Durable;

namespace PeerPigeon.AspNetCore;

/// <summary>The totals of a mesh's durable messages, for its health checks.</summary>
/// <param name="Warning">Why an operator should look at them; otherwise null.</param>
/// <param name="Figures">The totals by name. The oldest age is null if no message is waiting.</param>
internal sealed record QueueHealth(string? Warning, IReadOnlyList<(string Name, long? Value)> Figures)
{
    /// <summary>Reads the latest snapshot, so a busy storage actor does not delay a health check.</summary>
    public static QueueHealth Of(IPeerPigeonMesh mesh)
    {
        QueueSnapshot? snapshot = MeshProbe.QueueOf(mesh)?.Snapshot;
        QueueUsage? loaded = snapshot?.Usage?.Invoke();
        QueueUsage usage = loaded ?? new([], [], [], 0);
        return new(
            snapshot is not null && loaded is null ? "the durable messages are not loaded, so their numbers are unknown" : snapshot?.Warning,
            [
                ("waiting", usage.Outgoing.Sum(depth => depth.Waiting)),
                ("oldestAgeMs", (long?)usage.Outgoing.Max(depth => depth.OldestAge)?.TotalMilliseconds),
                ("dead", usage.Outgoing.Sum(depth => depth.Dead)),
                ("failed", usage.Outgoing.Sum(depth => depth.Failed)),
                ("incoming", usage.Incoming.Sum(depth => depth.Waiting)),
                ("custody", usage.Custody.Sum(depth => depth.Waiting)),
                ("blockedTopics", usage.Blocked.Count),
            ]);
    }
}
