namespace Tenants;

/// <summary>A mistake that the scenario must find.</summary>
public enum Bug
{
    None,

    /// <summary>A starting replica takes the outbox's rows for leftovers, and deletes them.</summary>
    OutboxIsEmptiedAtStart,

    /// <summary>The tills send their orders without an ordering key.</summary>
    OrderingKeyIsMissing,
}
