using System.Collections.Immutable;
using System.Diagnostics.Metrics;

namespace PeerPigeon.Hub;

/// <summary>
/// Exposes the counters of all hosted hubs in this process as observable .NET metrics. Network names are left out, because some are unlisted.
/// </summary>
internal static class HubMeters
{
    /// <summary>The name of the meter.</summary>
    public const string MeterName = "PeerPigeon.Hub";

    private static readonly Meter Meter = new(MeterName);
    private static ImmutableArray<HubCounters> _hubs = [];

    static HubMeters()
    {
        Meter.CreateObservableUpDownCounter("peerpigeon.hub.sessions", () => Sum(hub => hub.Sessions), "{session}", "Accepted sessions");
        Counter("peerpigeon.hub.relayed", "{message}", "Signals and goodbyes forwarded to another session", hub => hub.Relayed);
        Counter("peerpigeon.hub.introduced", "{message}", "Introductions sent", hub => hub.Introduced);
        Counter("peerpigeon.hub.taken_over", "{session}", "Sessions replaced by a second socket with the same id", hub => hub.TakenOver);
        Counter("peerpigeon.hub.counts_pushed", "{message}", "network-counts messages sent", hub => hub.CountsPushed);
        Counter("peerpigeon.hub.counts_coalesced", "{change}", "Count updates delayed by counts-interval", hub => hub.CountsCoalesced);
        Counter("peerpigeon.hub.contacts_forgotten", "{contact}", "Contacts evicted by introductions.contacts", hub => hub.ContactsForgotten);
        Counter("peerpigeon.hub.unlisted_forgotten", "{network}", "Names evicted by limits.unlisted-names", hub => hub.UnlistedForgotten);
        Counter("peerpigeon.hub.stun_responses", "{response}", "STUN requests answered", hub => hub.Traversal.StunResponses);
        Meter.CreateObservableUpDownCounter(
            "peerpigeon.hub.relay.connections", () => Sum(hub => hub.Traversal.RelayConnections), "{connection}", "Open relay connections");
        Counter("peerpigeon.hub.relay.bytes", "By", "Bytes relayed", hub => hub.Traversal.RelayBytes);
        Counter("peerpigeon.hub.relay.throttled", "{frame}", "Relay frames that waited for a rate limit", hub => hub.Traversal.RelayThrottled);
        Meter.CreateObservableCounter(
            "peerpigeon.hub.relay.dropped",
            () => TraversalCounters.DropReasons.Select(drop => new Measurement<long>(
                Sum(hub => hub.Traversal.Dropped(drop.Reason)), new KeyValuePair<string, object?>("reason", drop.Name))),
            "{frame}",
            "Relay frames dropped, which peers retransmit; no_receiver is normal while a link opens");
        Meter.CreateObservableCounter(
            "peerpigeon.hub.refused",
            () => Enum.GetValues<Refusal>().Select(reason => new Measurement<long>(
                Sum(hub => hub.Of(reason)), new KeyValuePair<string, object?>("reason", HubCounters.NameOf(reason)))),
            "{message}",
            "Refusals, by reason");
    }

    /// <summary>The number of hubs that the metrics currently include.</summary>
    public static int Count => _hubs.Length;

    internal static void Add(HubCounters hub) => ImmutableInterlocked.Update(ref _hubs, static (all, one) => all.Add(one), hub);

    internal static void Remove(HubCounters hub) => ImmutableInterlocked.Update(ref _hubs, static (all, one) => all.Remove(one), hub);

    private static void Counter(string name, string unit, string description, Func<HubCounters, long> read) =>
        Meter.CreateObservableCounter(name, () => Sum(read), unit, description);

    private static long Sum(Func<HubCounters, long> read) => _hubs.Sum(read);
}
