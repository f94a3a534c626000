using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Shows the incoming messages that need an operator, and retries or purges the failed ones among them.</summary>
/// <remarks>Those are the <see cref="KeptMessages"/>, those that keep failing, and those that wait because their sender has been removed.</remarks>
internal sealed class InboxCommands(QueueContext context, DurableInbox inbox, HeldItems custody)
{
    /// <summary>How long a sender may take to confirm a failed message, before health reports it here.</summary>
    public static readonly TimeSpan ConfirmationTime = TimeSpan.FromMinutes(1);

    private const string RejectedByOperator = "an operator has rejected it, because it kept failing";
    private const string DecryptRemedy = "run `pigeon queue decrypt DIR` with that machine's state directory, or with a restored backup of it";

    private KeptMessages Kept => inbox.Kept;

    private IEnumerable<PeerId> HeldSenders => inbox.Senders.Keys.Select(sender => sender.Id).Where(context.IsOnHold);

    private IEnumerable<IncomingMessage> Failing =>
        inbox.Senders.Where(sender => !context.IsOnHold(sender.Key.Id)).SelectMany(sender => sender.Value.Failing);

    /// <summary>Whether the warning can change merely because time passes.</summary>
    public bool MayAge => Kept.Senders.Any(sender => !IsOverdue(sender));

    public IncomingMessage? Find(string messageId) => DurableId.Parse(messageId) is not { } id ? null
        : Kept.Senders.Select(sender => Kept.Find(new ItemKey(sender, context.Self, id)))
            .Concat(HeldSenders.Select(sender => inbox.Find(new ItemKey(sender, context.Self, id))))
            .FirstOrDefault(message => message is not null) ?? FindFailing(id);

    /// <exception cref="MeshException">The query's position is not a message id.</exception>
    public QueuedMessage[] List(QueueQuery query)
    {
        DurableId? after = OutboxReports.PositionOf(query);
        IEnumerable<IncomingMessage> held = HeldSenders.Select(sender => inbox.Senders[sender]).SelectMany(one => one.Messages.Concat(one.Tails.All));
        return
        [
            .. Kept.All.Concat(held).Concat(Failing).Where(message => Matches(message, query.From!.Value, query.State)
                    && (after is null || DurableId.BySequence.Compare(message.Key.Id, after) > 0))
                .Order(IncomingMessage.InOrder).Take(query.Limit).Select(Describe),
        ];
    }

    public QueuedMessage Describe(IncomingMessage message) =>
        new(message.Key.Id.ToString(), NameOf(context.Self), message.Topic, StateOf(message))
        {
            To = context.Self, From = message.Key.From, Sender = NameOf(message.Key.From), Attempts = message.Attempts, Bytes = message.Size,
            Reason = message.Failure switch
            {
                null when context.IsOnHold(message.Key.From) => "its sender is no longer a member",
                null => message.Reason.Length > 0 ? message.Reason : null,
                { Reason: { Length: > 0 } reason } => reason,
                _ => null,
            },
            HasContent = !message.IsDeferred && !message.IsForPredecessor,
            EnqueuedAt = DateTimeOffset.FromUnixTimeMilliseconds(message.StoredAt), ExpiresAt = message.Key.Id.ExpiresAt,
        };

    /// <exception cref="MeshException">It is damaged, or the disk cannot be read at the moment.</exception>
    public TopicPayload GetContent(IncomingMessage message)
    {
        if (inbox.Read(message, out bool isDamaged)?.Content.Payload is { } payload)
            return payload;
        if (message.IsForPredecessor)
            throw Encrypted(MeshErrors.BadContent, message);
        if (isDamaged)
            throw DurableOutbox.Damaged(message.Key.Id);
        throw new MeshException(MeshErrors.Busy, "the disk cannot be read at the moment; try again");
    }

    /// <exception cref="MeshException">No such message keeps failing, or it cannot be read.</exception>
    public QueueState Reject(string messageId)
    {
        if (DurableId.Parse(messageId) is not { } id || FindFailing(id) is not { } message)
        {
            throw new MeshException(
                MeshErrors.NotFound,
                $"no incoming message {Labels.Quote(messageId)} keeps failing at this peer; use an id from `pigeon queue list --incoming`");
        }

        if (inbox.Read(message, out _) is not var (content, senderKey))
            throw new MeshException(MeshErrors.Busy, $"message {id} cannot be read at the moment; try again");
        inbox.Complete(message, content, senderKey, new Outcome(QueueState.Rejected, message.Attempts, RejectedByOperator));
        return QueueState.Rejected;
    }

    /// <exception cref="MeshException">The id is not that of a failed message.</exception>
    public Total Retry(RetryMessages command)
    {
        IncomingMessage[] chosen = Choose(command.MessageId, command.Query);
        if (command.MessageId is not null && chosen[0].IsForPredecessor)
            throw Encrypted(MeshErrors.Conflict, chosen[0]);
        foreach (IncomingMessage message in chosen)
        {
            DurableId id = message.Key.Id;
            long lifetime = command.Lifetime ?? Math.Max(id.Expires - id.Sequence, TimeSpan.MillisecondsPerHour);
            Kept.Restore(message, context.Steady + Math.Min(lifetime, DurableId.MaxRetention));
        }

        return new(chosen.Length);
    }

    /// <inheritdoc cref="Retry" />
    public Total Purge(PurgeMessages command)
    {
        IncomingMessage[] chosen = Choose(command.MessageId, command.Query);
        Array.ForEach(chosen, inbox.Purge);
        return new(chosen.Length);
    }

    public IEnumerable<QueueDepth> Depths()
    {
        Dictionary<PeerId, int> waiting = inbox.Depths.Report(context.Now, _ => null).Where(depth => context.IsOnHold(depth.Id!.Value))
            .Select(depth => (Id: depth.Id!.Value, Count: depth.Waiting)).Concat(custody.Senders.Where(sender => context.IsOnHold(sender.Id)))
            .GroupBy(sender => sender.Id).ToDictionary(same => same.Key, same => same.Sum(sender => sender.Count));
        return waiting.Keys.Union(Kept.Senders).Select(sender => new QueueDepth(NameOf(sender), sender)
        {
            Waiting = waiting.GetValueOrDefault(sender), Failed = Kept.Of(sender).Count,
        });
    }

    /// <summary>Describes the first sender of <see cref="Depths"/> that needs an operator; null if there is none.</summary>
    public Diagnosis? WarningOf(IReadOnlyList<QueueDepth> depths)
    {
        if (custody.FindUnreadable() is { } key)
        {
            return new(
                $"durable messages from '{NameOf(key.From)}' to '{NameOf(key.To)}' are kept here, because both machines have been removed",
                $"they go to the next member with the addressee's name, unless `pigeon queue discard {key.From}` at an admin erases them");
        }

        if (depths.FirstOrDefault(depth => depth.Waiting > 0 && context.Managed!.Roster.RemovalOf(depth.Id!.Value) is not null) is { } removed)
        {
            return new(
                $"{Plural.Of(removed.Waiting, "durable message")} of the removed member '{removed.Member}' "
                + $"{(removed.Waiting == 1 ? "is" : "are")} held here",
                $"at an admin, run `pigeon queue release {removed.Id}` or `pigeon queue discard {removed.Id}`");
        }

        if (Kept.All.Where(message => message.IsForPredecessor && IsOverdue(message.Key.From)).ToArray() is [var first, ..] encrypted)
        {
            return new(
                $"{Plural.Of(encrypted.Length, "durable message is", "durable messages are")} encrypted for the machine that this one has "
                + $"replaced, and '{NameOf(first.Key.From)}' has not sent its messages again",
                $"if it cannot, {DecryptRemedy}");
        }

        if (depths.FirstOrDefault(depth => depth.Failed > 0 && IsOverdue(depth.Id!.Value)) is { } gone)
        {
            return new(
                $"{Plural.Of(gone.Failed, "durable message")} from '{gone.Member}' {(gone.Failed == 1 ? "has" : "have")} failed here, and the "
                + "sender has not confirmed that it still has a copy",
                "if it has none, see `pigeon queue list --incoming`, and retry or purge them");
        }

        return null;
    }

    private static QueueState StateOf(IncomingMessage message) =>
        message is { Failure: { } failure, IsForPredecessor: false } ? failure.State : QueueState.Waiting;

    private static MeshException Encrypted(string code, IncomingMessage message) =>
        new(code, $"message {message.Key.Id} is encrypted for the machine that this one has replaced; {DecryptRemedy}");

    private IncomingMessage? FindFailing(DurableId id) => Failing.FirstOrDefault(message => message.Key.Id == id);

    private bool IsOverdue(PeerId sender) => context.Clock.Now - Kept.SinceOf(sender) >= ConfirmationTime;

    private string NameOf(PeerId member) => context.Members.NameOf(member) ?? member.ToString();

    private bool Matches(IncomingMessage message, To from, QueueState? state)
    {
        bool matchesState = state is null || state == StateOf(message);
        bool selectsAll = !from.IsSingle && !from.IsForSubscribers;
        return matchesState && (selectsAll || from.Matches(message.Key.From, NameOf(message.Key.From), MemberProfile.NoTags));
    }

    private IncomingMessage[] Choose(string? messageId, FailedQuery query)
    {
        if (messageId is null)
            return [.. Kept.All.Where(IsChosen).Order(IncomingMessage.InOrder)];
        if (Find(messageId) is { Failure: not null } one)
            return [one];
        string state = Failing.Contains(Find(messageId)) ? "is still being retried; reject it first" : "is held; an admin can release or discard it";
        throw new MeshException(MeshErrors.Conflict, $"message {messageId} has not failed, but {state}");

        bool IsChosen(IncomingMessage message)
        {
            if (message.IsForPredecessor || !Matches(message, query.From!.Value, query.State))
                return false;
            return query.Topic is null || Topics.Matches(query.Topic, message.Topic);
        }
    }
}
