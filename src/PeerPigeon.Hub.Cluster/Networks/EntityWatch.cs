using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Tracks the sharded entity of a network, and triggers a resend of all local state when it restarts or may have missed messages.</summary>
/// <param name="watch">Starts watching the entity.</param>
/// <param name="resend">Resends all local state.</param>
internal sealed class EntityWatch(Action<IActorRef> watch, Action resend)
{
    /// <summary>State is resent if the entity has not replied in this time, because it may have stopped before it could be watched.</summary>
    public static readonly TimeSpan ResendTimeout = TimeSpan.FromSeconds(2);

    /// <summary>How long two processes may both claim a member. Within this time the one with the dead session loses it, along with the id.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(6);

    private IActorRef? _entity;
    private bool _hasEnded;

    /// <summary>Whether there is an entity that knows this process.</summary>
    public bool IsKnown => _entity is not null;

    /// <summary>An entity has acknowledged this process, possibly for the first time.</summary>
    /// <param name="sentCount">How many members were sent to it. While an entity moves, some messages are lost and others are buffered for the new
    /// one.</param>
    public void OnAcknowledged(IActorRef entity, int sentCount)
    {
        if (entity.Equals(_entity))
            return;
        bool mayLack = _entity is not null || _hasEnded || sentCount > 1;
        _entity = entity;
        _hasEnded = false;
        watch(entity);
        if (mayLack)
            resend();
    }

    public void OnTerminated(IActorRef entity)
    {
        if (!entity.Equals(_entity))
            return;
        _entity = null;
        _hasEnded = true;
        resend();
    }

    /// <returns>Whether the entity may be at that address, and so may have missed messages.</returns>
    public bool OnReconnected(Address address)
    {
        if (_entity is not null && !_entity.Path.Address.Equals(address))
            return false;
        resend();
        return true;
    }
}
