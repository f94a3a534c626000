using System.Collections.Concurrent;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Actor.Internal;

namespace PeerPigeon.Remote;

/// <summary>
/// The inbound half of strict serialization. Akka.NET checks bindings only when it sends, so a receiver would construct any type that a message
/// names.
/// </summary>
internal sealed class InboundTypes(ExtendedActorSystem system)
{
    private readonly bool _isStrict = !system.Settings.Config.GetBoolean("akka.actor.serialization-settings.allow-unregistered-types", true);
    private readonly ConcurrentDictionary<Type, bool> _bound = [];

    /// <summary>
    /// Whether the bytes that are being read must be checked. Only Akka.Remote's endpoint actors count, because Akka.Persistence reads its own
    /// journal through the same serializers, and needs no bindings for that.
    /// </summary>
    public bool MustCheck => _isStrict && InternalCurrentActorCellKeeper.Current?.Self.Path.Elements is ["system", "endpointManager", ..];

    public bool IsBound(Type type) => _bound.GetOrAdd(type, HasSerializer);

    public static SerializationException Refusal(string? type) => new(
        $"a remote message names the type '{type}', which strict serialization does not accept; bind a serializer to it if the type is expected");

    private bool HasSerializer(Type type)
    {
        try
        {
            return type != typeof(object) && system.Serialization.FindSerializerForType(type) is not null;
        }
        catch (SerializationException)
        {
            return false;
        }
    }
}
