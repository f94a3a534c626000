using System.Collections.Concurrent;
using Akka.Actor;

namespace PeerPigeon.Actors.PubSub;

/// <summary>The Akka.NET extension that holds the <see cref="MeshPubSub"/> of each mesh in an actor system.</summary>
internal sealed class PubSubExtension : IExtension
{
    public ConcurrentDictionary<string, MeshPubSub> Meshes { get; } = new(StringComparer.Ordinal);

    public static PubSubExtension Of(ActorSystem system) => (PubSubExtension)system.RegisterExtension(new Provider());

    private sealed class Provider : ExtensionIdProvider<PubSubExtension>
    {
        public override PubSubExtension CreateExtension(ExtendedActorSystem system) => new();
    }
}
