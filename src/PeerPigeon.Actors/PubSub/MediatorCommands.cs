using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.PubSub;

/// <summary>A mediator command with a single result. The command makes the call itself, because only it knows the type arguments.</summary>
internal interface IMediatorCall : INoSerializationVerificationNeeded
{
    /// <returns>The reply, or null for none.</returns>
    Task<object?> RunAsync(IPeerPigeonMesh mesh);
}

/// <summary>A mediator command that feeds an actor until it is cancelled.</summary>
internal interface IRegistration : INoSerializationVerificationNeeded
{
    Registration Key { get; }

    /// <summary>Starts the feed. An invalid command throws synchronously.</summary>
    Task RunAsync(IPeerPigeonMesh mesh, SubscriberMailbox mailbox, CancellationToken stop);
}

internal enum RegistrationKind
{
    Subscription,
    Handler,
    Events,

    /// <summary>Broadcasts and direct messages.</summary>
    Messages,
}

/// <summary>Identifies one feed of an actor. The topic is null for events and messages.</summary>
internal readonly record struct Registration(IActorRef Actor, string? Topic, RegistrationKind Kind)
{
    /// <summary>The durable subscriber of a handler. An actor can serve one topic for several.</summary>
    public string? Subscriber { get; init; }

    public bool Has(string? topic) => Topics.Comparer.Equals(Topic, topic);

    public bool Equals(Registration other) =>
        Equals(Actor, other.Actor) && Has(other.Topic) && Kind == other.Kind && Subscriber == other.Subscriber;

    public override int GetHashCode() => (Actor?.GetHashCode() ?? 0) ^ (Topic is null ? 0 : Topics.Comparer.GetHashCode(Topic));
}
