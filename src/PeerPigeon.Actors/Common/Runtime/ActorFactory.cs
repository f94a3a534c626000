using Akka.Actor;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Creates actors from a delegate. Akka.NET's <c>Props.Create</c> parses an expression tree for each actor, which costs more than creating the actor.
/// </summary>
internal sealed class ActorFactory<TActor> : IIndirectActorProducer
    where TActor : ActorBase
{
    private readonly Func<TActor> _create;

    private ActorFactory(Func<TActor> create) => _create = create;

    public Type ActorType => typeof(TActor);

    public static Props Props(Func<TActor> create) => Akka.Actor.Props.CreateBy(new ActorFactory<TActor>(create));

    public ActorBase Produce() => _create();

    public void Release(ActorBase actor)
    {
    }
}
