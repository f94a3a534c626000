using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using System.Text.Json;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Telemetry;
using PeerPigeon.Core;

namespace PeerPigeon.Actors;

/// <summary>The metrics of the meshes and bridges that hosts of this process run, a meter per area.</summary>
/// <remarks>
/// The instruments are observable: they read the counters on collection, so they add no cost to counting. <see cref="MeshHistograms"/> are the
/// exception, and cost nothing without a listener. Meshes with the same home network share a series; beyond <see cref="MaxNetworks"/> networks the
/// rest share <see cref="OtherNetworks"/>. The peers of <c>pigeon sim</c> are not reported.
/// </remarks>
internal static class MeshMeters
{
    /// <summary>The maximum number of home networks with their own time series.</summary>
    public const int MaxNetworks = 32;

    /// <summary>The tag of the meshes of all other networks.</summary>
    public const string OtherNetworks = "(other)";

    /// <summary>The prefix of the names of all meters of this library.</summary>
    public const string Prefix = "PeerPigeon.";

    private static readonly Meter Mesh = new("PeerPigeon.Mesh"), Gossip = new("PeerPigeon.Gossip"), Routing = new("PeerPigeon.Routing"),
        Dht = new("PeerPigeon.Dht"), Bridge = new("PeerPigeon.Bridge");

    private static readonly string[] Paths = [MeshPeer.DirectPath, MeshPeer.RelayPath];

    private static readonly Lock Gate = new();
    private static readonly List<Series> Counters = [];

    private static ImmutableArray<MeteredMesh> _meshes = [];
    private static ImmutableArray<BridgeCounters> _bridges = [];

    static MeshMeters()
    {
        Gauge("peerpigeon.mesh.hub.sessions", "{session}", "Open hub connections", mesh => mesh.Status.Connected ? 1 : 0);
        Gauge("peerpigeon.mesh.links", "{link}", "Open links", mesh => mesh.Status.ConnectedCount);
        Gauge("peerpigeon.mesh.links.connecting", "{link}", "Links being opened", mesh => mesh.Status.TotalPeerCount - mesh.Status.ConnectedCount);
        Tagged(
            Mesh, "peerpigeon.mesh.links.paths", "{link}", "Open links, by path", "path", Paths, isCounter: false,
            mesh => path => mesh.Peers.Count(peer => peer.Path == Paths[path]));
        Tagged(
            Mesh, "peerpigeon.mesh.links.on_demand", "{link}", "Open links for busy sessions and streams, by path", "path", Paths, isCounter: false,
            mesh => path => mesh.Counters.OnDemandLinks.Open.Count(entry => entry.Link!.IsRelayed == (Paths[path] == MeshPeer.RelayPath)));
        Tagged(
            Mesh, "peerpigeon.mesh.traffic.sent", "By", "Bytes of frames and hub messages sent, by purpose", "purpose", Names<TrafficPurpose>(),
            isCounter: true, mesh => purpose => mesh.Counters.Traffic[(TrafficPurpose)purpose].Sent);
        Tagged(
            Mesh, "peerpigeon.mesh.traffic.received", "By", "Bytes of frames and hub messages received, by purpose", "purpose",
            Names<TrafficPurpose>(), isCounter: true, mesh => purpose => mesh.Counters.Traffic[(TrafficPurpose)purpose].Received);
        Mesh.CreateObservableGauge("peerpigeon.mesh.links.rtt", RoundTrips, "s", "Round-trip time of the slowest open link, by path");
        Gauge("peerpigeon.mesh.backlog", "By", "Broadcast bytes queued for slow neighbours", mesh => mesh.Counters.Gossip.BacklogBytes);
        Gauge(
            "peerpigeon.mesh.peers.unreachable", "{peer}", "Known peers to which no link could be opened",
            mesh => mesh.Status.UnreachablePeers.Length);
        Gauge("peerpigeon.mesh.peers.discovered", "{peer}", "Peers discovered in the active network", mesh => mesh.Status.DiscoveredCount);
        Gauge("peerpigeon.mesh.members", "{peer}", "Estimated size of the active network, including this peer", mesh => mesh.Members);
        Gauge(
            "peerpigeon.mesh.home.peers", "{peer}", "Other peers in the home network; 0 if unknown",
            mesh => mesh.Status.Fallback.HomePeers ?? 0);
        Tagged(
            Mesh, "peerpigeon.mesh.fallback.state", "{mesh}", "Meshes in each fallback state", "state", Names<FallbackPhase>(),
            isCounter: false,
            mesh => state => mesh.Status.Fallback.State == (FallbackPhase)state ? 1 : 0);
        Tagged(
            Mesh, "peerpigeon.mesh.messaging", "{message}", "Topic messages and requests, by event", "event", Names<MessagingEvent>(),
            isCounter: true, mesh => what => mesh.Counters.Messaging[(MessagingEvent)what]);
        Counter(Mesh, "peerpigeon.mesh.fallbacks", "{switch}", "Fallbacks to the global network", mesh => mesh.Fallbacks);
        Counter(Mesh, "peerpigeon.mesh.returns", "{switch}", "Returns to the home network", mesh => mesh.Returns);
        Counter(Mesh, "peerpigeon.mesh.hub.losses", "{attempt}", "Lost or failed hub connections", mesh => mesh.HubLosses);
        Counter(Mesh, "peerpigeon.mesh.messages.delivered", "{message}", "Messages given to the application", mesh => mesh.Counters.Delivered);
        Counter(Mesh, "peerpigeon.mesh.messages.published", "{message}", "Messages accepted by at least one link", mesh => mesh.Counters.Published);
        Counter(
            Mesh, "peerpigeon.mesh.messages.escalated", "{message}", "Messages sent in the global network instead of the home network",
            mesh => mesh.Counters.Escalated);
        Counter(
            Mesh, "peerpigeon.mesh.frames.forwarded", "{frame}", "Frames forwarded, counted once per link", mesh => mesh.Counters.Forwarded);
        Tagged(
            Mesh, "peerpigeon.mesh.frames.dropped", "{frame}", "Frames and signals dropped, by reason", "reason", Names<DropReason>(),
            isCounter: true,
            mesh => reason => mesh.Counters.Drops((DropReason)reason));
        Tagged(
            Mesh, "peerpigeon.mesh.misbehaviour", "{act}", "Violations that lowered a neighbour's score, by kind", "kind", Names<Misbehaviour>(),
            isCounter: true,
            mesh => kind => mesh.Counters.Acts((Misbehaviour)kind));
        Tagged(
            Mesh, "peerpigeon.mesh.links.given_up", "{link}", "Links closed to misbehaving or idle neighbours", "reason", ["misbehaved", "barren"],
            isCounter: true,
            mesh => reason => reason == 0 ? mesh.Counters.Refused : mesh.Counters.BarrenLinks);
        Tagged(
            Mesh, "peerpigeon.mesh.signatures", "{frame}", "Signed frames, verified or forwarded unverified over the budget", "result",
            ["checked", "unchecked"],
            isCounter: true, mesh => result => result == 0 ? mesh.Counters.CheckedSignatures : mesh.Counters.UncheckedSignatures);
        DefineGossip();
        DefineRoutingAndRecords();
        DefineDocuments();
        // Queues that are not loaded have no series, because their depth is unknown.
        QueueMeters.Define(Mesh, static () => ByNetwork().Where(network => network.Any(mesh => mesh.AreQueuesLoaded)));
        FleetMeters.Define(Mesh, ByNetwork);
        RoomMeters.Define(Mesh, static () => _meshes);
        Bridge.CreateObservableCounter(
            "peerpigeon.bridge.messages", () => Names<BridgeVerdict>().Select((name, verdict) =>
                new Measurement<long>(_bridges.Sum(bridge => bridge.Of((BridgeVerdict)verdict)), new KeyValuePair<string, object?>("verdict", name))),
            "{message}", "Messages received by bridges, by verdict");
        Bridge.CreateObservableCounter(
            "peerpigeon.bridge.failed", () => _bridges.Sum(bridge => bridge.Failed), "{message}",
            "Bridged messages that could not be sent in the other network");
    }

    /// <summary>The number of meshes currently reported.</summary>
    public static int Count => _meshes.Length;

    /// <summary>Reports a mesh until the returned registration is disposed.</summary>
    internal static IDisposable Add(MeshView view, MeshCounters counters, Func<bool> isStorageFailing, int maxRooms)
    {
        lock (Gate)
        {
            // The choice is final, because a counter must not move between time series when another mesh closes.
            HashSet<string> named = [.. _meshes.Where(other => other.HasOwnSeries).Select(other => other.Network)];
            named.Add(view.Status.OriginalNetworkName.Value);
            MeteredMesh mesh = new(view, counters, isStorageFailing) { HasOwnSeries = named.Count <= MaxNetworks, MaxRooms = maxRooms };
            _meshes = _meshes.Add(mesh);
            return new Registration(() => Remove(mesh));
        }
    }

    /// <summary>Reports a bridge until the returned registration is disposed.</summary>
    internal static IDisposable Add(BridgeCounters bridge)
    {
        ImmutableInterlocked.Update(ref _bridges, static (all, one) => all.Add(one), bridge);
        return new Registration(() => ImmutableInterlocked.Update(ref _bridges, static (all, one) => all.Remove(one), bridge));
    }

    private static void Remove(MeteredMesh mesh)
    {
        lock (Gate)
        {
            _meshes = _meshes.Remove(mesh);
            if (!mesh.HasOwnSeries)
                Counters.ForEach(series => series.Retire(mesh));
        }

        mesh.Dispose();
    }

    private static void DefineGossip()
    {
        Counter(Gossip, "peerpigeon.gossip.frames.sent", "{frame}", "Full gossip frames sent", mesh => mesh.Counters.Gossip.Sent);
        Counter(
            Gossip, "peerpigeon.gossip.frames.received", "{frame}", "Gossip frames received for the first time",
            mesh => mesh.Counters.Gossip.Received);
        Counter(Gossip, "peerpigeon.gossip.frames.duplicate", "{frame}", "Duplicate gossip frames received", mesh => mesh.Counters.Gossip.Duplicates);
        Counter(
            Gossip, "peerpigeon.gossip.frames.slowed", "{frame}", "Gossip frames delayed by scoring.frames-per-second",
            mesh => mesh.Counters.Gossip.Slowed);
        Counter(Gossip, "peerpigeon.gossip.missed", "{message}", "Broadcasts that this peer missed", mesh => mesh.Counters.Gossip.Missed);
        Counter(Gossip, "peerpigeon.gossip.ids.sent", "{id}", "Frame ids announced to neighbours", mesh => mesh.Counters.Gossip.IdsSent);
        Counter(
            Gossip, "peerpigeon.gossip.ids.repeated", "{id}", "Frame ids announced again to a neighbour that seemed to lack the frame",
            mesh => mesh.Counters.Gossip.IdsRepeated);
        Counter(Gossip, "peerpigeon.gossip.pulls", "{frame}", "Frames requested from neighbours", mesh => mesh.Counters.Gossip.Pulls);
        Counter(Gossip, "peerpigeon.gossip.served", "{frame}", "Frames sent on request", mesh => mesh.Counters.Gossip.Served);
        Counter(Gossip, "peerpigeon.gossip.repairs", "{frame}", "Requested frames received", mesh => mesh.Counters.Gossip.Repairs);
        Counter(
            Gossip, "peerpigeon.gossip.grafts", "{link}", "Links added to a broadcast tree at a neighbour's request",
            mesh => mesh.Counters.Gossip.Grafts);
        Counter(
            Gossip, "peerpigeon.gossip.prunes", "{link}", "Links removed from a broadcast tree at a neighbour's request",
            mesh => mesh.Counters.Gossip.Prunes);
        Counter(
            Gossip, "peerpigeon.gossip.promises.broken", "{frame}", "Frames that a neighbour announced but did not send on request",
            mesh => mesh.Counters.Gossip.BrokenPromises);
        Counter(
            Gossip, "peerpigeon.gossip.pulls.refused", "{frame}",
            "Requested frames withheld: over gossip.serve-bytes, or sent before the neighbour joined",
            mesh => mesh.Counters.Gossip.PullsRefused);
        Counter(
            Gossip, "peerpigeon.gossip.history.forgotten", "{frame}",
            "Frames evicted early by gossip.history-frames, history-bytes or service-frames",
            mesh => mesh.Counters.Gossip.Forgotten);
        Counter(
            Gossip, "peerpigeon.gossip.missing.overflows", "{id}", "Missing frame ids dropped at the gossip.missing limit",
            mesh => mesh.Counters.Gossip.Overflows);
        Counter(
            Gossip, "peerpigeon.gossip.confirmations.shed", "{frame}", "Broadcast confirmations dropped at the gossip.confirmations limit",
            mesh => mesh.Counters.Gossip.ConfirmationsShed);
        Counter(
            Gossip, "peerpigeon.gossip.seen.forgotten", "{generation}",
            "Generations of seen frame ids evicted early, which can cause duplicates",
            mesh => mesh.Counters.Gossip.SeenForgotten);
    }

    private static void DefineRoutingAndRecords()
    {
        Tagged(
            Routing, "peerpigeon.routing.events", "{event}", "Direct message and routing events", "event",
            Names<RoutingEvent>(), isCounter: true,
            mesh => what => mesh.Counters.Routing.Of((RoutingEvent)what));
        Tagged(
            Dht, "peerpigeon.dht.commands", "{command}", "Puts, gets and deletions of the application, by outcome", "outcome",
            ["written", "found", "nothing", "refused"], isCounter: true,
            mesh => outcome => outcome switch
            {
                0 => mesh.Counters.Dht.Written,
                1 => mesh.Counters.Dht.Read - mesh.Counters.Dht.ReadNothing,
                2 => mesh.Counters.Dht.ReadNothing,
                _ => mesh.Counters.Dht.CommandsRefused,
            });
        Gauge("peerpigeon.dht.records", "{record}", "Records held", mesh => mesh.Counters.Dht.Held);
        Tagged(
            Dht, "peerpigeon.dht.refused", "{record}", "Records rejected, by verdict", "verdict", Names<RecordVerdict>(), isCounter: true,
            mesh => verdict => mesh.Counters.Dht.Refused((RecordVerdict)verdict));
        Tagged(
            Dht, "peerpigeon.dht.repaired", "{record}", "Records sent to holders that lacked them, by trigger", "by", ["look_up", "digest"],
            isCounter: true,
            mesh => by => by == 0 ? mesh.Counters.Dht.Repaired : mesh.Counters.Dht.Replicated);
        Counter(
            Dht, "peerpigeon.dht.handed_over", "{record}", "Records dropped after handover to their holders", mesh => mesh.Counters.Dht.HandedOver);
        Counter(Dht, "peerpigeon.dht.adopted", "{record}", "Records adopted from 1.1.3 neighbours", mesh => mesh.Counters.Dht.Adopted);
        Counter(
            Dht, "peerpigeon.dht.put_off", "{request}", "Requests delayed by the limit on requests in flight",
            mesh => mesh.Counters.Dht.PutOff);
        Counter(
            Dht, "peerpigeon.dht.sent", "By", "Bytes of requests and responses sent, excluding framing", mesh => mesh.Counters.Dht.BytesSent);
        Tagged(
            Dht, "peerpigeon.dht.neighbours.asked", "{look-up}", "Lookups that fell back to querying 1.1.3 neighbours, by outcome",
            "outcome",
            ["found", "nothing", "unanswered"], isCounter: true, mesh => outcome => mesh.Counters.Dht.LegacyOutcomes(outcome));
        Gauge(
            "peerpigeon.dht.store.failing", "{mesh}", "Meshes whose last write of records or documents failed, for example on a full disk",
            mesh => mesh.IsStorageFailing ? 1 : 0);
        Gauge("peerpigeon.dht.store.losses", "{loss}", "Reports of damaged storage that no operator has cleared", mesh => mesh.StorageLosses);
    }

    private static void DefineDocuments()
    {
        Gauge("peerpigeon.documents.held", "{document}", "Documents, parts, items and tombstones held", mesh => mesh.Counters.Documents.Held);
        Gauge("peerpigeon.documents.size", "By", "Bytes counted towards storage.bytes", mesh => mesh.Counters.Documents.Bytes);
        Gauge(
            "peerpigeon.documents.pending", "{document}", "Local changes that no other member is known to have",
            mesh => mesh.Counters.Documents.Pending);
        Tagged(
            Mesh, "peerpigeon.documents.refused", "{document}", "Documents from other members rejected, by verdict", "verdict",
            Names<RecordVerdict>(), isCounter: true, mesh => verdict => mesh.Counters.Documents.Refused((RecordVerdict)verdict));
    }

    // Not by peer: ids come and go, and each would leave a time series behind.
    private static IEnumerable<Measurement<double>> RoundTrips() => ByNetwork().SelectMany(network => Paths.Select(path => new Measurement<double>(
        (network.SelectMany(mesh => mesh.Peers).Where(peer => peer.Path == path).Max(peer => peer.RttMs) ?? 0) / 1000,
        new KeyValuePair<string, object?>("network", network.Key), new KeyValuePair<string, object?>("path", path))));

    private static string[] Names<T>() where T : struct, Enum => [.. Enum.GetNames<T>().Select(JsonNamingPolicy.SnakeCaseLower.ConvertName)];

    private static void Gauge(string name, string unit, string description, Func<MeteredMesh, long> read) =>
        (name.StartsWith("peerpigeon.dht.", StringComparison.Ordinal) ? Dht : Mesh).CreateObservableUpDownCounter(
            name, Observe([new Series(read)]), unit, description);

    private static void Counter(Meter meter, string name, string unit, string description, Func<MeteredMesh, long> read)
    {
        Series series = new(read);
        Counters.Add(series);
        meter.CreateObservableCounter(name, Observe([series]), unit, description);
    }

    private static void Tagged(
        Meter meter, string name, string unit, string description, string tag,
        string[] values, bool isCounter, Func<MeteredMesh, Func<int, long>> read)
    {
        Series[] series = [.. values.Select((value, i) => new Series(mesh => read(mesh)(i), KeyValuePair.Create(tag, (object?)value)))];
        if (!isCounter)
        {
            meter.CreateObservableUpDownCounter(name, Observe(series), unit, description);
            return;
        }

        Counters.AddRange(series);
        meter.CreateObservableCounter(name, Observe(series), unit, description);
    }

    private static Func<IEnumerable<Measurement<long>>> Observe(Series[] series) => () =>
    {
        lock (Gate)
            return [.. ByNetwork().SelectMany(network => series.Select(one => one.Measure(network)))];
    };

    private static IGrouping<string, MeteredMesh>[] ByNetwork()
    {
        // Meshes that shared a network can switch to different ones, so the limit applies here too.
        IEnumerable<string> networks = _meshes.Where(mesh => mesh.HasOwnSeries).Select(mesh => mesh.Network);
        HashSet<string> named = [.. networks.Distinct(StringComparer.Ordinal).Take(MaxNetworks)];
        return [.. _meshes.GroupBy(mesh => mesh.HasOwnSeries && named.Contains(mesh.Network) ? mesh.Network : OtherNetworks, StringComparer.Ordinal)];
    }

    /// <summary>One figure of every mesh, summed by network.</summary>
    private sealed class Series(Func<MeteredMesh, long> read, params KeyValuePair<string, object?>[] tags)
    {
        private long _retired;

        /// <summary>Keeps the count of a closed mesh in <see cref="OtherNetworks"/>, because a counter that falls looks like a restart.</summary>
        public void Retire(MeteredMesh mesh) => _retired += read(mesh);

        public Measurement<long> Measure(IGrouping<string, MeteredMesh> network)
        {
            long retired = network.Key == OtherNetworks ? _retired : 0;
            KeyValuePair<string, object?>[] all = [KeyValuePair.Create("network", (object?)network.Key), .. tags];
            return new(network.Sum(read) + retired, all);
        }
    }

    private sealed class Registration(Action end) : IDisposable
    {
        public void Dispose() => end();
    }
}
