using Akka.Actor;
using Akka.Remote.Serialization;
using Akka.Serialization;
using Google.Protobuf;

namespace PeerPigeon.Remote;

/// <summary>Akka.Remote's Protobuf serializer, which constructs the type in the manifest before it looks at what kind of type that is.</summary>
internal sealed class StrictProtobufSerializer(ExtendedActorSystem system) : ProtobufSerializer(system)
{
    private readonly InboundTypes _inbound = new(system);

    public override int Identifier { get; } = SerializerIdentifierHelper.GetSerializerIdentifierFromConfig(typeof(ProtobufSerializer), system);

    public override object FromBinary(byte[] bytes, Type type) => !typeof(IMessage).IsAssignableFrom(type) && _inbound.MustCheck
        ? throw InboundTypes.Refusal(type?.FullName)
        : base.FromBinary(bytes, type);
}
