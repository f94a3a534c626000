namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>This peer's messages to one addressee or work queue.</summary>
internal sealed class AddresseeQueue
{
    private readonly long[] _counts = new long[(int)QueueState.Dead + 1];
    private int _strict;

    /// <summary>The waiting messages that are in memory, except scheduled ones.</summary>
    public SortedSet<OutgoingMessage> Waiting { get; } = new(OutgoingMessage.InOrder);

    /// <summary>The addressee's name when a message was last enqueued; otherwise empty.</summary>
    public string Name { get; private set; } = "";

    /// <summary>The size of its waiting messages. The shared body of an event counts for each subscriber that keeps it stored.</summary>
    public long Bytes { get; private set; }

    /// <inheritdoc cref="QueueDepth.Scheduled" />
    public int Scheduled { get; private set; }

    /// <summary>Whether a waiting message may have <see cref="CallOptions.StrictOrder"/>.</summary>
    public bool MayHaveStrict => _strict > 0;

    /// <inheritdoc cref="QueueDepth.Failed" />
    public int Failed { get; private set; }

    /// <inheritdoc cref="QueueDepth.Evicted" />
    public long Evicted { get; set; }

    public bool IsIdle => this[QueueState.Waiting] == 0 && Failed == 0;

    /// <summary>The number of waiting messages or of dead letters now. The other states are counted since the start.</summary>
    public long this[QueueState state] => _counts[(int)state];

    public void Count(OutgoingMessage message, int sign)
    {
        _counts[(int)message.State] += sign;
        Failed += message.IsFailed ? sign : 0;
        Name = message.Name.Length > 0 && (Name.Length == 0 || message.State == QueueState.Waiting) ? message.Name : Name;
        if (message.State != QueueState.Waiting)
            return;

        _strict += (message.Terms & (DeliveryTerms.Strict | DeliveryTerms.Unknown)) != DeliveryTerms.None ? sign : 0;
        Scheduled += message.IsScheduled ? sign : 0;
        if (message.IsScheduled || (sign > 0 ? Waiting.Add(message) : Waiting.Remove(message)))
            Bytes += sign * (message.Size + (message.Parent is { IsEvent: true } whole ? whole.Size : 0));
    }

    public void CountArchived(OutgoingMessage message)
    {
        KeepOutcome(message.State);
        if (Name.Length == 0)
            Name = message.Name;
    }

    /// <summary>Goes on counting the outcome of a message that no longer has it.</summary>
    public void KeepOutcome(QueueState state) => _counts[(int)state] += state is QueueState.Waiting or QueueState.Dead ? 0 : 1;
}
