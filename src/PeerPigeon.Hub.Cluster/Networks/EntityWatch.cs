using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Where the entity of a network is. Whenever it begins anew, or may have missed something, it is told everything again.</summary>
/// <param name="watch">Watches it.</param>
/// <param name="tellAgain">Tells it everything.</param>
internal sealed class EntityWatch(Action<IActorRef> watch, Action tellAgain)
{
    /// <summary>After so long without a word from it, it is told again: it may have ended just then, before anybody could watch it.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>How long two processes may both have a member: the one whose session is dead loses it meanwhile, as it loses the id.</summary>
    public static readonly TimeSpan Doubt = TimeSpan.FromSeconds(6);

    private IActorRef? _entity;
    private bool _hasEnded;

    /// <summary>Whether there is an entity that knows this process.</summary>
    public bool IsThere => _entity is not null;

    /// <summary>An entity does not know this process.</summary>
    /// <param name="entity">The entity.</param>
    /// <param name="told">How many members it was told of. While an entity moves, some of what is said is lost, and some waits for the new one.</param>
    public void OnBegun(IActorRef entity, int told)
    {
        if (entity.Equals(_entity))
            return;
        bool mayLack = _entity is not null || _hasEnded || told > 1;
        (_entity, _hasEnded) = (entity, false);
        watch(entity);
        if (mayLack)
            tellAgain();
    }

    public void OnTerminated(IActorRef entity)
    {
        if (!entity.Equals(_entity))
            return;
        (_entity, _hasEnded) = (null, true);
        tellAgain();
    }

    /// <returns>Whether the entity may be at that address, and so may have missed messages.</returns>
    public bool OnReunion(Address address)
    {
        if (_entity is not null && !_entity.Path.Address.Equals(address))
            return false;
        tellAgain();
        return true;
    }
}
