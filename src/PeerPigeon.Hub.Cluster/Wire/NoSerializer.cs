using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Replaces Akka.NET's fallback serializer for arbitrary objects, and refuses to serialize or deserialize anything.</summary>
internal sealed class NoSerializer : Serializer
{
    /// <param name="system">The actor system that makes the serializer.</param>
    /// <param name="settings">The settings of the replaced serializer; ignored.</param>
    public NoSerializer(ExtendedActorSystem system, Config settings)
        : base(system)
    {
        _ = settings;
    }

    /// <inheritdoc />
    public override int Identifier => 1;

    /// <inheritdoc />
    public override bool IncludeManifest => false;

    /// <inheritdoc />
    public override byte[] ToBinary(object obj) =>
        throw new SerializationException($"{obj?.GetType()} has no serializer, and must not be sent to another process of the hub");

    /// <inheritdoc />
    public override object FromBinary(byte[] bytes, Type type) => throw new SerializationException("the message uses a serializer that the hub does not accept");
}
