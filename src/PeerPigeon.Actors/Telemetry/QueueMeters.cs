using System.Diagnostics.Metrics;

namespace PeerPigeon.Actors.Telemetry;

/// <summary>The metrics of durable messages.</summary>
internal static class QueueMeters
{
    /// <summary>The maximum number of addressees of one mesh with their own time series.</summary>
    public const int MaxAddressees = 200;

    /// <summary>The tag of all other addressees. Its series always exists.</summary>
    public const string OtherAddressees = "(other)";

    private static readonly (string Name, Func<QueueDepth, long> Count)[] Outcomes =
    [
        ("handled", depth => depth.Handled), ("rejected", depth => depth.Rejected), ("expired", depth => depth.Expired),
        ("cancelled", depth => depth.Cancelled),
    ];

    public static void Define(Meter meter, Func<IEnumerable<IGrouping<string, MeteredMesh>>> networks)
    {
        meter.CreateObservableUpDownCounter(
            "peerpigeon.queue.waiting", () => Measure(ByAddressee(), Waiting), "{message}", "This peer's durable messages that have no outcome yet");
        meter.CreateObservableUpDownCounter(
            "peerpigeon.queue.size", () => Measure(ByAddressee(), Bytes), "By", "Size of this peer's waiting messages, as quotas count it");
        meter.CreateObservableGauge(
            "peerpigeon.queue.oldest_age", () => Measure(ByAddressee(), OldestAge), "s",
            "Age of this peer's oldest waiting message; 0 if there is none");
        meter.CreateObservableUpDownCounter(
            "peerpigeon.queue.dead_letters", () => Measure(ByAddressee(), depths => depths.Sum(depth => (long)depth.Dead)), "{message}",
            "Dead letters kept");
        meter.CreateObservableUpDownCounter(
            "peerpigeon.queue.failed", () => Measure(ByAddressee(), depths => depths.Sum(depth => (long)depth.Failed)), "{message}",
            "Dead, rejected and expired messages that are kept to be retried");
        meter.CreateObservableCounter(
            "peerpigeon.queue.evicted", () => Measure(ByAddressee(), depths => depths.Sum(depth => depth.Evicted)), "{message}",
            "Rejected and expired messages whose content was erased to make room");
        meter.CreateObservableCounter(
            "peerpigeon.queue.outcomes",
            () => ByAddressee().SelectMany(series => Outcomes.Select(outcome =>
                new Measurement<long>(series.Depths.Sum(outcome.Count), [.. series.Tags, new("outcome", outcome.Name)]))),
            "{message}", "This peer's finished durable messages, by outcome");
        meter.CreateObservableUpDownCounter(
            "peerpigeon.queue.held", () => Measure(ByRole(), Waiting), "{message}",
            "Durable messages held for this peer's handlers (incoming) or for other members (custody)");
        meter.CreateObservableUpDownCounter(
            "peerpigeon.queue.held.size", () => Measure(ByRole(), Bytes), "By", "Size of the held messages, as quotas count it");
        meter.CreateObservableGauge(
            "peerpigeon.queue.held.oldest_age", () => Measure(ByRole(), OldestAge), "s", "Age of the oldest held message; 0 if there is none");
        meter.CreateObservableUpDownCounter(
            "peerpigeon.queue.blocked_topics",
            () => networks().SelectMany(network => Enum.GetValues<BlockedReason>().Select(reason => new Measurement<long>(
                network.Sum(mesh => mesh.Queues.Blocked.Count(topic => topic.Reason == reason)),
                new KeyValuePair<string, object?>("network", network.Key), new KeyValuePair<string, object?>("reason", NameOf(reason))))),
            "{topic}", "Topics whose durable messages are not getting through at this peer");
        meter.CreateObservableUpDownCounter(
            "peerpigeon.queue.limit",
            () => networks().Select(network => new Measurement<long>(
                network.Sum(mesh => mesh.Queues.MaxBytes), new KeyValuePair<string, object?>("network", network.Key))),
            "By", "storage.queue-bytes, the limit for each of outgoing, incoming and custody");

        IEnumerable<Series> ByAddressee() => networks().SelectMany(network =>
        {
            ILookup<string, QueueDepth> depths = network
                .SelectMany(mesh => mesh.Queues.Outgoing.Select(depth => (Tag: mesh.TagOf(depth.Member), Depth: depth)))
                .ToLookup(row => row.Tag, row => row.Depth, StringComparer.Ordinal);
            return depths.Select(group => group.Key).Union([OtherAddressees], StringComparer.Ordinal)
                .Select(addressee => new Series([new("network", network.Key), new("addressee", addressee)], depths[addressee]));
        });

        IEnumerable<Series> ByRole() => networks().SelectMany(network => (Series[])
        [
            new([new("network", network.Key), new("role", "incoming")], network.SelectMany(mesh => mesh.Queues.Incoming)),
            new([new("network", network.Key), new("role", "custody")], network.SelectMany(mesh => mesh.Queues.Custody)),
        ]);
    }

    /// <summary>The name of a reason in metrics and JSON.</summary>
    public static string NameOf(BlockedReason reason) => reason switch
    {
        BlockedReason.NoReceiver => "no_receiver",
        BlockedReason.Failing => "failing",
        BlockedReason.Postponed => "postponed",
        _ => "long_running",
    };

    private static IEnumerable<Measurement<T>> Measure<T>(IEnumerable<Series> all, Func<IEnumerable<QueueDepth>, T> read) where T : struct =>
        all.Select(series => new Measurement<T>(read(series.Depths), series.Tags));

    private static long Waiting(IEnumerable<QueueDepth> depths) => depths.Sum(depth => (long)depth.Waiting);

    private static long Bytes(IEnumerable<QueueDepth> depths) => depths.Sum(depth => depth.Bytes);

    private static double OldestAge(IEnumerable<QueueDepth> depths) => depths.Max(depth => depth.OldestAge)?.TotalSeconds ?? 0;

    private sealed record Series(KeyValuePair<string, object?>[] Tags, IEnumerable<QueueDepth> Depths);
}
