using System.Globalization;
using Akka.Cluster.Sharding;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Routes a sharding message to the id registry for its peer id. Each registry is one entity in its own shard.</summary>
internal sealed class IdRegistryExtractor : IMessageExtractor
{
    public string? EntityId(object message) =>
        message is IIdRegistryMessage known ? IdRegistry.Of(known.Peer).ToString(CultureInfo.InvariantCulture) : null;

    public object? EntityMessage(object message) => message;

    public string? ShardId(object message) => EntityId(message);

    public string ShardId(string entityId, object? messageHint = null) => entityId;
}
