using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Akka.Cluster.Sharding;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// Maps a network name to its entity id and shard. The id is a hash, because ids appear in logs and a network may be unlisted.
/// </summary>
internal sealed class NetworkExtractor : IMessageExtractor
{
    private const int Shards = 100;

    public string? EntityId(object message) =>
        message is NetworkMessages.ToNetwork known ? Convert.ToHexStringLower(HashOf(known.Network)[..16]) : null;

    public object? EntityMessage(object message) => message;

    public string? ShardId(object message) => EntityId(message) is { } id ? ShardId(id, message) : null;

    public string ShardId(string entityId, object? messageHint = null) =>
        $"{BinaryPrimitives.ReadUInt32BigEndian(Convert.FromHexString(entityId.AsSpan(0, 8))) % Shards}";

    private static ReadOnlySpan<byte> HashOf(NetworkName network) => SHA256.HashData(Encoding.UTF8.GetBytes(network.WireName));
}
