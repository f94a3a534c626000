using System.Diagnostics.Metrics;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Telemetry;

/// <summary>The few series that each room has of its own, also if its network counts towards <see cref="MeshMeters.OtherNetworks"/>.</summary>
/// <remarks>All are gauges, so a room can take over the place of one that has closed.</remarks>
internal static class RoomMeters
{
    public const string Prefix = "peerpigeon.room.";

    /// <param name="meshes">All meshes, in the order of their start.</param>
    public static void Define(Meter meter, Func<IEnumerable<MeteredMesh>> meshes)
    {
        Gauge("hub.sessions", "{session}", "1 if the room is connected to its hub", rooms => rooms.Count(room => room.Status.Connected));
        Gauge("links", "{link}", "The room's open links", rooms => rooms.Sum(room => room.Status.ConnectedCount));
        Gauge("problems", "{problem}", "The room's problems", rooms => rooms.Sum(room => room.Problems.Length));
        Gauge("documents.size", "By", "Bytes of the room's documents", rooms => rooms.Sum(room => room.Counters.Documents.Bytes));
        QueueGauge("waiting", "{message}", "The room's own durable messages that have no outcome yet",
            queues => queues.SelectMany(queue => queue.Outgoing).Sum(depth => (long)depth.Waiting));
        QueueGauge("failed", "{message}", "The room's dead, rejected and expired messages that are kept to be retried",
            queues => queues.SelectMany(queue => queue.Outgoing).Sum(depth => (long)depth.Failed));
        QueueGauge("incoming", "{message}", "Durable messages held for the room's handlers",
            queues => queues.SelectMany(queue => queue.Incoming).Sum(depth => (long)depth.Waiting));
        QueueGauge("oldest_age", "s", "Age of the room's oldest waiting or incoming message; 0 if there is none",
            queues => queues.SelectMany(queue => queue.Outgoing.Concat(queue.Incoming)).Max(depth => depth.OldestAge)?.TotalSeconds ?? 0);

        void Gauge(string name, string unit, string description, Func<IEnumerable<MeteredMesh>, double> read) =>
            meter.CreateObservableGauge(Prefix + name, () => ByRoom(meshes()).Select(rooms => Measure(rooms.Key, read(rooms))), unit, description);

        // Queues that are not loaded have no series, because their depth is unknown.
        void QueueGauge(string name, string unit, string description, Func<IEnumerable<QueueUsage>, double> read) => meter.CreateObservableGauge(
            $"{Prefix}queue.{name}",
            () => ByRoom(meshes())
                .Where(rooms => rooms.Any(room => room.AreQueuesLoaded))
                .Select(rooms => Measure(rooms.Key, read(rooms.Select(room => room.Queues)))),
            unit, description);
    }

    /// <summary>Groups the rooms by their tag. Those that have been open longest have their own.</summary>
    private static IEnumerable<IGrouping<string, MeteredMesh>> ByRoom(IEnumerable<MeteredMesh> meshes) => meshes
        .Where(mesh => mesh.Room is not null)
        .Index()
        .GroupBy(room => room.Index < room.Item.MaxRooms ? room.Item.Room! : RoomTags.OtherRooms, room => room.Item, StringComparer.Ordinal);

    private static Measurement<double> Measure(string room, double value) => new(value, KeyValuePair.Create(RoomTags.MetricKey, (object?)room));
}
