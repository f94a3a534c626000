using Akka.Actor;

namespace PeerPigeon.Actors.Tests;

/// <summary>An actor reference without an actor, which records the messages sent to it.</summary>
internal sealed class Listener : MinimalActorRef
{
    public List<object> Messages { get; } = [];

    public Action<object>? Received { get; init; }

    public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / "listener";

    public override IActorRefProvider Provider => throw new NotSupportedException("no actor system is behind it");

    public T Only<T>() => Assert.Single(Messages.OfType<T>());

    protected override void TellInternal(object message, IActorRef sender)
    {
        Messages.Add(message);
        Received?.Invoke(message);
    }
}
