using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Options for writing a value to the distributed hash table (DHT).</summary>
public sealed record DhtPutOptions
{
    /// <summary>The default options: a shared key in the home network, with a lifetime of 24 hours.</summary>
    public static DhtPutOptions Default { get; } = new();

    /// <summary>
    /// The storage space, named as in PeerPigeon 1.1.3. <see cref="RecordSpace.Private"/> and <see cref="RecordSpace.Frozen"/> create an owned key.
    /// </summary>
    /// <remarks>
    /// A private record is encrypted for this peer and its <see cref="Readers"/>. A frozen record cannot have readers, and its key can be reused
    /// 24 hours after its deletion or last publication. A peer with an explicit id cannot own keys.
    /// </remarks>
    public RecordSpace Space { get; init; }

    /// <summary>
    /// Whether only this peer may write the key. The hash of its public key becomes part of the full key (<see cref="DhtPutResult.Key"/>).
    /// </summary>
    public bool Owned { get; init; }

    /// <summary>The peers that can read the value, in addition to this peer. If empty, every member can read it, unless it is private.</summary>
    /// <remarks>
    /// Each reader must have announced an encryption key, or the call fails with <see cref="MeshErrors.NotEncrypted"/>. Those keys rotate, so each
    /// renewal encrypts the value for the latest ones that this peer knows.
    /// </remarks>
    public ImmutableArray<PeerId> Readers { get; init => field = value.IsDefault ? [] : value; } = [];

    /// <summary>Whether the value is encrypted for this peer and <see cref="Readers"/>.</summary>
    internal bool RestrictsReaders => Space == RecordSpace.Private || !Readers.IsEmpty;

    /// <summary>The lifetime of the record. If null, it is 24 hours and the record is renewed while this peer runs.</summary>
    /// <value>From 1 ms to 24 hours. A record with an explicit lifetime is not renewed.</value>
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>Whether the call fails with <see cref="MeshErrors.HomeAway"/> while the peer has fallen back to the global network.</summary>
    public bool HomeOnly { get; init; }

    /// <summary>
    /// Whether the record is written to the global network while the peer has fallen back there. Anyone there can read it. The default is false:
    /// it is written at home.
    /// </summary>
    public bool InGlobal { get; init; }
}

/// <summary>Options that identify a DHT key to read, delete or subscribe to.</summary>
public sealed record DhtGetOptions
{
    /// <summary>The default options: a shared key or a full key in the home network.</summary>
    public static DhtGetOptions Default { get; } = new();

    /// <summary>The owner of the key. Null for a shared key, or for a full key as returned in <see cref="DhtPutResult.Key"/>.</summary>
    public PeerId? Owner { get; init; }

    /// <summary>Whether the owned key is frozen (write-once).</summary>
    public bool Frozen { get; init; }

    /// <summary>Whether the call fails with <see cref="MeshErrors.HomeAway"/> while the peer has fallen back to the global network.</summary>
    public bool HomeOnly { get; init; }

    /// <summary>
    /// Whether the call uses the records of the global network while the peer has fallen back there. Anyone there can write them. The default is
    /// false: it uses the records of the home network.
    /// </summary>
    public bool InGlobal { get; init; }
}

/// <summary>The result of writing or deleting a DHT value.</summary>
/// <param name="Key">The full key, including its owner if it has one. Any peer can read the value with this key.</param>
/// <param name="NetworkName">The network in which the value was written.</param>
/// <param name="Owners">The number of other members that acknowledged a replica, at most 3. Members with a state directory have stored it on disk.
/// The copy of this peer is not counted.</param>
public sealed record DhtPutResult(string Key, NetworkName NetworkName, int Owners)
{
    /// <summary>
    /// Explains why no member accepted the value when <see cref="Owners"/> is 0; otherwise null. This peer keeps its own copy and retries the
    /// replication.
    /// </summary>
    public string? Shortfall { get; init; }
}

/// <summary>A value read from the DHT, with its metadata.</summary>
/// <param name="Key">The full key, including its owner if it has one.</param>
/// <param name="Value">The value.</param>
/// <param name="Publisher">The peer that wrote the value. It is authenticated only if <paramref name="Verified"/> is true.</param>
/// <param name="Timestamp">The time of the write by the publisher's clock, in milliseconds since the Unix epoch. Renewing the record does not change
/// it.</param>
/// <param name="NetworkName">The network in which the value was found.</param>
/// <param name="Verified">Whether the record has a valid signature of <paramref name="Publisher"/>.</param>
/// <param name="Expires">The expiry time, in milliseconds since the Unix epoch.</param>
public sealed record DhtValue(
    string Key, JToken Value,
    PeerId Publisher, long Timestamp, NetworkName NetworkName, bool Verified, long Expires)
{
    /// <summary>The value as a token tree, which is built on first use. <see cref="GetValue{T}"/> needs much less memory.</summary>
    [JsonConverter(typeof(ContentConverter))]
    public JToken Value { get => Json.Tree; init => Json = new(value); }

    // These are declared only to keep their place behind Value in serialized output.

    /// <summary>The peer that wrote the value. It is authenticated only if <see cref="Verified"/> is true.</summary>
    public PeerId Publisher { get; init; } = Publisher;

    /// <summary>The time of the write by the publisher's clock, in milliseconds since the Unix epoch. Renewing the record does not change
    /// it.</summary>
    public long Timestamp { get; init; } = Timestamp;

    /// <summary>The network in which the value was found.</summary>
    public NetworkName NetworkName { get; init; } = NetworkName;

    /// <summary>Whether the record has a valid signature of <see cref="Publisher"/>.</summary>
    public bool Verified { get; init; } = Verified;

    /// <summary>The expiry time, in milliseconds since the Unix epoch.</summary>
    public long Expires { get; init; } = Expires;

    internal LazyJson Json { get; private init; } = new(Value);

    /// <summary>Deserializes the value to <typeparamref name="T"/> with the serializer of the mesh.</summary>
    /// <exception cref="Newtonsoft.Json.JsonException">The value cannot be converted to that type.</exception>
    public T? GetValue<T>() => EnumValues.ReadStored<T>(Json.Raw);

    internal static DhtValue? From(ProvenRecord? found) => found is not { Record: { IsTombstone: false } record } ? null : new(
        record.Key.Name, RawTokens.Of(record.Value), record.Publisher, record.Written, record.Network, found.Proof.Level == ProofLevel.Verified,
        record.Expires);
}

/// <summary>A change of a DHT key that the application subscribed to.</summary>
/// <param name="Key">The full key, including its owner if it has one.</param>
/// <param name="Value">The new value, or null if it was deleted.</param>
public sealed record DhtChange(string Key, DhtValue? Value);
