namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>The order of the waiting work of each <see cref="CallOptions.OrderingKey"/>. It keeps 24 bytes for each message.</summary>
internal sealed class KeyOrder(QueueContext context)
{
    // The rows, sorted by the key and then by the sequence number.
    private readonly RowIndex<long> _rows = new();

    /// <summary>Raised with the selection and the position of a message that has become the first of its key.</summary>
    public event Action<To, RowPosition>? Advanced;

    /// <summary>Whether no earlier work with its key is waiting.</summary>
    public bool Allows(OutgoingMessage message) => message.OrderingKey == 0 || FirstOf(message.OrderingKey) == message.Position;

    /// <summary>Counts a message that has entered (1) or left (-1) its state.</summary>
    public void Count(OutgoingMessage message, int sign)
    {
        if (message.OrderingKey == 0 || message.State != QueueState.Waiting)
            return;
        RowPosition place = new(message.OrderingKey, message.Id.Sequence);
        if (sign > 0)
        {
            _rows.Add(place, message.Row);
            return;
        }

        // After a crash, a message whose outcome was not stored would run again behind its successor. The caller is about to store it.
        To selection = message.To;
        context.Clock.Next(() => context.Journal.AfterCommit(() => Remove(selection, place)));
    }

    private RowPosition? FirstOf(long key) =>
        _rows.WithSequence(key).Select(entry => (RowPosition?)new RowPosition(entry.Position.Row, entry.Value)).FirstOrDefault();

    private void Remove(To selection, RowPosition place)
    {
        _rows.Remove(place);
        if (FirstOf(place.Sequence) is { } next)
            Advanced?.Invoke(selection, next);
    }
}
