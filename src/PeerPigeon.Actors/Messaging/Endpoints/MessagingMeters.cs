using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The durations of handlers and calls, by OpenTelemetry's messaging conventions. No clock is read without a listener.</summary>
internal static class MessagingMeters
{
    /// <summary>The maximum number of patterns, and of topics, with their own time series.</summary>
    public const int MaxDestinations = 200;

    /// <summary>The tag of all other patterns or topics.</summary>
    public const string OtherDestinations = "(other)";

    private static readonly InstrumentAdvice<double> Seconds = new()
    {
        HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10],
    };
    private static readonly Meter Meter = new("PeerPigeon.Routing");
    private static readonly BoundedNames Patterns = new(), Topics = new(), Rooms = new();

    public static readonly Histogram<double> ProcessDuration = Meter.CreateHistogram(
        "messaging.process.duration", "s", "Time that a handler or subscription loop spent on a message", null, Seconds);

    public static readonly Histogram<double> OperationDuration = Meter.CreateHistogram(
        "messaging.client.operation.duration", "s", "Duration of a call that publishes, asks or enqueues", null, Seconds);

    /// <returns>A timestamp, or null without a listener.</returns>
    public static long? StartProcessing() => ProcessDuration.Enabled ? TimeProvider.System.GetTimestamp() : null;

    /// <inheritdoc cref="StartProcessing" />
    public static long? StartOperation() => OperationDuration.Enabled ? TimeProvider.System.GetTimestamp() : null;

    public static void EndProcessing(long? started, Endpoint endpoint, Delivery delivery, bool isRequest, string? errorType)
    {
        if (started is not { } timestamp)
            return;
        TagList tags = new()
        {
            { "messaging.operation.name", "process" },
            { "messaging.operation.type", "process" },
            { "messaging.destination.template", Patterns.Limit(endpoint.Pattern) },
            { "peerpigeon.message.kind", delivery.MessageId is not null ? "durable" : isRequest ? "request" : "publication" },
        };
        errorType ??= delivery.Decline is not { } decline ? null : decline.RetryAfter is null ? MeshErrors.Rejected : "retry";
        Record(ProcessDuration, timestamp, ref tags, errorType, delivery.Context.Mesh);
    }

    /// <param name="mesh">Null before the mesh has started.</param>
    public static void EndOperation(long? started, string operation, string? topic, string? errorType, MeshContext? mesh)
    {
        if (started is not { } timestamp)
            return;
        TagList tags = new()
        {
            { "messaging.operation.name", operation },
            { "messaging.operation.type", "send" },
            { "messaging.destination.name", topic is null || errorType == MeshErrors.BadTopic ? OtherDestinations : Topics.Limit(topic) },
        };
        Record(OperationDuration, timestamp, ref tags, errorType, mesh);
    }

    /// <summary>The value of <c>error.type</c> for an exception.</summary>
    public static string TypeOf(Exception error) => error switch
    {
        MeshException known => known.Code,
        OperationCanceledException => MeshErrors.Cancelled,
        _ => error.GetType().ToString(),
    };

    private static void Record(Histogram<double> histogram, long started, ref TagList tags, string? errorType, MeshContext? mesh)
    {
        tags.Add("messaging.system", "peerpigeon");
        if (errorType is not null)
            tags.Add("error.type", errorType);

        // Exporters keep a histogram's series for ever, so a room that has closed keeps its place.
        if (mesh?.Room is { } room)
            tags.Add(RoomTags.MetricKey, Rooms.Limit(room, mesh.Settings.MaxMeteredRooms));
        histogram.Record(TimeProvider.System.GetElapsedTime(started).TotalSeconds, tags);
    }

    /// <summary>Admits the first names that it sees, because an application may use a new topic for every job.</summary>
    internal sealed class BoundedNames
    {
        private readonly ConcurrentDictionary<string, bool> _admitted = new(StringComparer.Ordinal);
        private readonly Lock _gate = new();
        private volatile int _count;

        public string Limit(string name, int max = MaxDestinations) =>
            _admitted.ContainsKey(name) || (_count < max && TryAdmit(name, max)) ? name : OtherDestinations;

        private bool TryAdmit(string name, int max)
        {
            lock (_gate)
            {
                if (_count < max && _admitted.TryAdd(name, true))
                    _count++;
                return _admitted.ContainsKey(name);
            }
        }
    }
}
