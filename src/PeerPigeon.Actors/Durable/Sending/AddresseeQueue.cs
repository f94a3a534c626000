namespace PeerPigeon.Actors.Durable;

/// <summary>This peer's messages to one addressee.</summary>
internal sealed class AddresseeQueue
{
    /// <summary>The waiting messages that are in memory, except scheduled ones.</summary>
    public SortedSet<OutgoingMessage> Waiting { get; } = new(OutgoingMessage.InOrder);

    /// <summary>The addressee's name when a message was last enqueued; otherwise empty.</summary>
    public string Name { get; private set; } = "";

    public QueueCounts Counts { get; } = new();

    public void Count(OutgoingMessage message, int sign)
    {
        Counts.Count(message.State, sign);
        Counts.Failed += message.IsFailed ? sign : 0;
        Name = message.Name.Length > 0 && (Name.Length == 0 || message.State == QueueState.Waiting) ? message.Name : Name;
        if (message.State != QueueState.Waiting)
            return;
        Counts.Scheduled += message.IsScheduled ? sign : 0;
        if (message.IsScheduled || (sign > 0 ? Waiting.Add(message) : Waiting.Remove(message)))
            Counts.Bytes += sign * message.Size;
    }

    public void CountArchived(OutgoingMessage message)
    {
        Counts.KeepOutcome(message.State);
        if (Name.Length == 0)
            Name = message.Name;
    }
}
