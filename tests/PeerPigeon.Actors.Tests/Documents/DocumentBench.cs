using Akka.Configuration;
using Newtonsoft.Json.Linq;
using PeerPigeon.Simulation;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>A fixture with the members of one network, in virtual time. Their disks survive restarts.</summary>
public abstract class DocumentBench : IDisposable
{
    protected static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Minute = TimeSpan.FromMinutes(1), Day = TimeSpan.FromDays(1);

    private readonly SimulationTrace _trace = new();
    private readonly string _settings;
    private SimulatedWorld? _world;

    // Large values in these tests are filler that stands for data which does not compress.
    protected DocumentBench(string settings = "") => _settings = $"peerpigeon.messaging.compression = off\n{settings}";

    /// <summary>The seed of the world. Set it before the first peer is added.</summary>
    protected ulong Seed { get; set; } = 3;

    internal SimulatedWorld World => _world ??= new(Seeds.Of(Seed), _trace, config: ConfigurationFactory.ParseString(_settings));

    public void Dispose()
    {
        _world?.Dispose();
        _trace.Dispose();
        GC.SuppressFinalize(this);
    }

    internal SimulatedPeer[] Members(int count, NetworkKey? key = null)
    {
        SimulatedPeer[] peers =
        [
            .. Enumerable.Range(0, count).Select(_ => World.Add(
                new MeshOptions { NetworkName = "family", AllowGlobalFallback = false }.SetSecrets(key?.ToText()), TimeSpan.Zero))
        ];
        World.Advance(Minute);
        return peers;
    }

    internal SimulatedPeer Add(Action<MeshOptions>? configure = null)
    {
        MeshOptions options = new() { NetworkName = "family", AllowGlobalFallback = false };
        configure?.Invoke(options);
        return World.Add(options, TimeSpan.Zero);
    }

    /// <summary>The bytes on all links during an action.</summary>
    internal long Meter(Action act)
    {
        long before = World.Links.Counters.BytesDelivered;
        act();
        return World.Links.Counters.BytesDelivered - before;
    }

    /// <summary>The time until a condition holds; the limit if it does not.</summary>
    internal TimeSpan TimeUntil(Func<bool> condition, TimeSpan limit)
    {
        DateTimeOffset start = World.Now;
        while (!condition() && World.Now - start < limit)
            World.Advance(limit / 200);
        return World.Now - start;
    }

    internal SimulatedPeer[] NeighboursOf(SimulatedPeer peer) =>
        [.. World.Peers.Where(other => peer.Mesh.GetPeers().Any(link => link.PeerId == other.Id))];

    internal T Run<T>(Func<Task<T>> call) => World.Runtime.Run(call, Minute);

    internal void Do(Func<Task> call) => Run(async () =>
    {
        await call();
        return true;
    });

    /// <summary>Disconnects peers, lets them act, and connects them again.</summary>
    internal void Apart(SimulatedPeer[] peers, Action act)
    {
        foreach (SimulatedPeer peer in peers)
            peer.Leave();
        World.Advance(Second);
        act();
        foreach (SimulatedPeer peer in peers)
            peer.Join();
        World.Advance(3 * Minute);
    }

    /// <summary>Restarts a peer without connecting it.</summary>
    internal static void RestartOffline(SimulatedPeer peer, Action? whileDown = null)
    {
        peer.Crash();
        whileDown?.Invoke();
        peer.StartOffline();
    }

    internal Document Store(SimulatedPeer peer, string name, JToken value, DocumentSpace? space = DocumentSpace.Shared) =>
        Run(() => peer.Mesh.Storage.StoreAsync(name, value, new() { Space = space }));

    internal void LimitUpload(SimulatedPeer peer, long bytesPerSecond) => World.Links.LimitBandwidth(peer.Id, bytesPerSecond, null);

    internal bool Delete(SimulatedPeer peer, string name) => Run(() => peer.Mesh.Storage.DeleteAsync(name));

    internal string? Read(SimulatedPeer peer, string name) => (string?)Run(() => peer.Mesh.Storage.GetAsync(name))?.Value;

    /// <summary>The value of a document, and then its conflicts.</summary>
    internal string[] Values(SimulatedPeer peer, string name) => Run(() => peer.Mesh.Storage.GetAsync(name)) is { } found
        ? [.. found.Conflicts.Prepend(found).Select(version => (string)version.Value!)]
        : [];

    /// <summary>Connects a peer, and lets it synchronize.</summary>
    internal void Visit(SimulatedPeer peer)
    {
        peer.Join();
        World.Advance(Minute / 2);
    }

    /// <summary>Restarts peers, and lets them run for a long time, until their periodic maintenance is done.</summary>
    internal void SkipAhead(TimeSpan time, params SimulatedPeer[] peers)
    {
        Restart(peers);
        World.Advance(2 * Minute);
        World.Runtime.Scheduler.Skip(time);
        World.Advance(TimeSpan.FromHours(6.5));
    }

    internal string[] Names(SimulatedPeer peer) =>
        [.. Run(() => peer.Mesh.Storage.ListAsync(new() { Limit = 1000 })).Documents.Select(document => document.Name)];

    internal static string Refused(Action call) => Assert.Throws<MeshException>(call).Code;

    internal static void Restart(params SimulatedPeer[] peers)
    {
        foreach (SimulatedPeer peer in peers)
            peer.Crash();
        foreach (SimulatedPeer peer in peers)
            peer.Join();
    }
}
