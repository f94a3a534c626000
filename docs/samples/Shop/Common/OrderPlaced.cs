namespace Shop;

/// <summary>The event that ordering publishes, without knowing who subscribes to it.</summary>
public sealed record OrderPlaced(Guid OrderId, string Item, decimal Price)
{
    /// <summary>The topic of the event.</summary>
    public const string Topic = "order.placed";
}
