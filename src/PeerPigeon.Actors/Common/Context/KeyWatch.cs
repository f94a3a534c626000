using Akka.Actor;
using Akka.Event;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>Sends an actor <see cref="Rotated"/> whenever the mesh gets a rotated network key, until it is stopped.</summary>
internal sealed class KeyWatch
{
    private readonly NetworkCiphers? _ciphers;
    private readonly IActorRef _actor;

    /// <param name="ciphers">Null if the mesh has no key.</param>
    public KeyWatch(NetworkCiphers? ciphers, IActorRef actor)
    {
        _ciphers = ciphers;
        _actor = actor;
        ciphers?.Rekeyed += Notify;
    }

    public void Stop() => _ciphers?.Rekeyed -= Notify;

    private void Notify(bool hasDroppedKey) => _actor.Tell(new Rotated(hasDroppedKey), ActorRefs.NoSender);

    /// <summary>The ciphers already use the new message keys.</summary>
    internal sealed record Rotated(bool HasDroppedKey) : IDeadLetterSuppression;
}
