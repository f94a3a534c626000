using PeerPigeon.Simulation;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>A fixture with members that keep different buckets.</summary>
public abstract class BucketBench(string settings = "") : DocumentBench(settings)
{
    protected static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    private readonly Dictionary<SimulatedPeer, MeshOptions> _options = [];

    internal NetworkKey? Key { get; set; }

    internal static IMeshStorage In(SimulatedPeer peer, string bucket) => peer.Mesh.Storage.Bucket(bucket);

    internal SimulatedPeer Add(params string[] buckets) => Add(NodeType.Member, buckets);

    internal SimulatedPeer Add(NodeType type, params string[] buckets)
    {
        MeshOptions options =
            new MeshOptions { NetworkName = "family", AllowGlobalFallback = false, Buckets = buckets, NodeType = type }.SetSecrets(Key?.ToText());
        SimulatedPeer peer = World.Add(options, TimeSpan.Zero);
        _options[peer] = options;
        World.Advance(TimeSpan.Zero);
        return peer;
    }

    /// <summary>Restarts a peer with other buckets, without connecting it.</summary>
    internal void Reconfigure(SimulatedPeer peer, params string[] buckets)
    {
        RestartOffline(peer, () => _options[peer].Buckets = buckets);
        World.Advance(Second);
    }

    internal void Put(SimulatedPeer peer, string bucket, string name, string value) => Do(() => In(peer, bucket).StoreAsync(name, value, Shared));

    internal string? Get(SimulatedPeer peer, string bucket, string name) => Run(() => In(peer, bucket).GetAsync<string>(name));

    internal StorageUsage Usage(SimulatedPeer peer, string bucket = "default") => Run(() => In(peer, bucket).GetUsageAsync());

    internal BucketUsage UsageOf(SimulatedPeer peer, string bucket) => Usage(peer, bucket).Buckets.Single(one => one.Name == bucket);
}
