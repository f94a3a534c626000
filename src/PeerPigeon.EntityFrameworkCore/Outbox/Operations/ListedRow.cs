using System.Linq.Expressions;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>A row without its content, or one subscriber's part of it, as an operator sees it.</summary>
internal sealed record ListedRow(OutboxMessage Row, int Bytes)
{
    public static readonly Expression<Func<OutboxMessage, ListedRow>> Projection = row => new ListedRow(
        new OutboxMessage
        {
            Sequence = row.Sequence, Id = row.Id, Addressee = row.Addressee, Topic = row.Topic, CreatedAt = row.CreatedAt, State = row.State,
            MessageId = row.MessageId, Error = row.Error, Attempts = row.Attempts, IsRejected = row.IsRejected, IsSelected = row.IsSelected,
        },
        row.Payload.Length);

    /// <summary>Null for the whole row.</summary>
    public DeliveryRow? Part { get; init; }

    /// <summary>The parts of a whole event that have no outcome, or have failed.</summary>
    public ListedRow[] Parts { get; private init; } = [];

    public RowId Id => RowId.Of(Row.Sequence, Row.Id, Part);

    /// <summary>Null if its addressee is malformed.</summary>
    public To? To => Part is { } part ? Actors.To.ParseSubscriber(part.Subscriber) : StoredAddressee.TryParse(Row.Addressee);

    public QueueState State => (Row.State, Part?.State) switch
    {
        (OutboxState.Discarding, _) or (_, DeliveryState.Discarding) => QueueState.Cancelled,
        (OutboxState.Retrying, _) => QueueState.Waiting,
        (_, DeliveryState.Failed) => FailedState(Part!.IsRejected),
        (_, not null) => QueueState.Waiting,
        _ when Parts.Length > 0 => StateOfParts(),
        (OutboxState.Failed, _) => FailedState(Row.IsRejected == true),
        (OutboxState.Handled, _) => QueueState.Handled,
        _ => QueueState.Waiting,
    };

    public bool HasFailed => State is QueueState.Dead or QueueState.Rejected;

    public ListedRow With(IEnumerable<DeliveryRow> parts) => this with
    {
        Parts =
        [
            .. parts.Where(part => part.State != DeliveryState.Finished).Select(part => this with { Part = part })
                .OrderBy(part => part.Id.Lane, StringComparer.Ordinal),
        ],
    };

    public QueuedMessage Describe(string prefix) => new(Id.Format(prefix), To?.Label ?? Row.Addressee, Row.Topic, State)
    {
        To = To?.MemberId,
        Attempts = Part?.Attempts ?? Row.Attempts ?? 0,
        Reason = Part is null ? Row.Error : Part.Error,
        Bytes = Bytes,
        HasContent = State != QueueState.Cancelled,
        ParentId = Part is null ? null : RowId.Of(Row.Sequence, Row.Id).Format(prefix),
        Parts = Parts.Length == 0 ? null : Enum.GetValues<QueueState>().ToDictionary(state => state, state => Parts.Count(one => one.State == state)),
        EnqueuedAt = Row.CreatedAt,
        NotBefore = Row.State == OutboxState.Scheduled ? Row.CreatedAt : null,
        ExpiresAt = DateTimeOffset.MaxValue,
    };

    private static QueueState FailedState(bool isRejected) => isRejected ? QueueState.Rejected : QueueState.Dead;

    private QueueState StateOfParts() =>
        ((QueueState[])[QueueState.Waiting, QueueState.Dead, QueueState.Rejected]).FirstOrDefault(HasPartIn, QueueState.Cancelled);

    private bool HasPartIn(QueueState state) => Array.Exists(Parts, part => part.State == state);
}
