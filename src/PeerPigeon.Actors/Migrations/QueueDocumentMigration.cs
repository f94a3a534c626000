using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Migrations;

/// <summary>Moves the durable messages that are stored as documents, in the format of version 0.3.0, into the outbox and the inbox.</summary>
/// <remarks>
/// A pass skips what the queues know, so it can be repeated after a crash, and whenever such a document changes. It leaves the documents to
/// expire: an addressee would take the deletion of one for the news that it has been handled.
/// </remarks>
internal sealed class QueueDocumentMigration(QueueContext context, DurableOutbox outbox, DurableInbox inbox)
{
    private static readonly TimeSpan BatchDelay = TimeSpan.FromSeconds(1), RetryDelay = TimeSpan.FromSeconds(10);

    private readonly HashSet<PeerIdentity> _heldBack = [];      // the senders whose later messages wait for the next pass
    private bool _isRunning;
    private DurableId? _handled;

    /// <summary>Converts the listed messages, and calls back with null or with the error.</summary>
    public void Convert(QueueDocument[] documents, Action<string?> then)
    {
        _isRunning = true;
        _heldBack.Clear();
        Array.ForEach(documents, RecordOutcome);
        ConvertNext(new Queue<QueueDocument>(documents), error =>
        {
            _isRunning = false;
            if (error is not null || _heldBack.Count > 0)
                Schedule(context.IsCatchingUp ? BatchDelay : RetryDelay);
            then(error);
        });
    }

    public void OnDocumentsChanged() => Schedule(BatchDelay);

    /// <summary>Whether a message was handled as a document. That is known only during the callback of <see cref="LookUp"/>.</summary>
    /// <remarks>The store remembers only ranges of deleted messages, so their ids cannot be listed and converted.</remarks>
    public bool WasHandled(DurableId id) => id == _handled;

    public void LookUp(DurableId id, Action then) => context.ReadDocuments(
        bucket => QueueDocuments.IsDeleted(bucket, new QueueKey(context.Self, context.Self, id)),
        isDeleted =>
        {
            _handled = isDeleted ? id : null;
            then();
            _handled = null;
        },
        _ => then());

    private static ItemKey ItemOf(QueueDocument document) => new(document.Key.From, document.Key.To, document.Key.Id);

    private static Outcome OutcomeOf(string code) => code switch
    {
        QueueDocument.Handled => new Outcome(QueueState.Handled, Attempts: 1),
        MeshErrors.Expired => new Outcome(QueueState.Expired),
        MeshErrors.NoState => new Outcome(QueueState.Rejected, Cause: RejectionCause.NoState),
        _ => new Outcome(QueueState.Rejected, Reason: "the addressee's log has the details", Cause: RejectionCause.Content),
    };

    private void Schedule(TimeSpan delay)
    {
        if (!context.Clock.IsRunning(this))
            context.Clock.Once(this, delay, Repeat);
    }

    private void Repeat()
    {
        if (_isRunning)
            Schedule(BatchDelay);
        else
            context.ReadDocuments(QueueDocuments.List, OnListed, _ => Schedule(RetryDelay));

        void OnListed(QueueDocument[] documents)
        {
            if (_isRunning)
                Schedule(BatchDelay);
            else
                Convert(documents, static _ => { });
        }
    }

    // An earlier version may have handled a message that its upgraded sender now sends again.
    private void RecordOutcome(QueueDocument document)
    {
        ItemKey item = ItemOf(document);
        if (item.To != context.Self)
            return;
        IncomingMessage? waiting = inbox.Find(item);
        if (document.Receipt is null or MeshErrors.Expired)
        {
            if (document.Failure is not null && waiting is not null)
                inbox.OnCancellation(item);
        }
        else if (waiting is not null)
        {
            inbox.Finish(waiting, OutcomeOf(document.Receipt).State);
        }
        else if (!inbox.Knows(item))
        {
            inbox.Record(item, OutcomeOf(document.Receipt).State, item.Id.Expires);
        }
    }

    private void ConvertNext(Queue<QueueDocument> documents, Action<string?> then)
    {
        while (documents.TryDequeue(out QueueDocument? document))
        {
            bool isOwn = document.Key.From == context.Self;
            if (document.HasContent && (isOwn ? IsMissingInOutbox(document) : IsMissingInInbox(document)))
            {
                context.ReadDocuments(bucket => QueueDocuments.Read(bucket, document.Key), content => OnRead(document, content), then);
                return;
            }

            if (isOwn)
                AddToOutbox(document, content: null);
        }

        then(null);

        void OnRead(QueueDocument document, QueueDocuments.Content? content)
        {
            if (content is null)
                context.Warn(document.Key.Id, "it is stored as a document that cannot be decrypted, or is malformed");
            else if (document.Key.From == context.Self)
                AddToOutbox(document, content);
            else if (IsMissingInInbox(document) && !TryAddToInbox(ItemOf(document), content))
                _heldBack.Add(document.Key.From);
            ConvertNext(documents, then);
        }
    }

    private bool IsMissingInOutbox(QueueDocument document) =>
        context.Now < document.Key.Id.RetainedUntil && !outbox.HasFinished(document.Key.Id) && outbox.Find(document.Key.Id) is null;

    // A message that has expired only by this clock is not lost: its sender offers it with the time that is left.
    private bool IsMissingInInbox(QueueDocument document) => context.Mesh.HasState && !_heldBack.Contains(document.Key.From) && IsWaiting(document);

    private bool IsWaiting(QueueDocument document) =>
        document is { Failure: null, Receipt: null } && context.Now < document.Key.Id.Expires && !inbox.Knows(ItemOf(document));

    private void AddToOutbox(QueueDocument document, QueueDocuments.Content? content)
    {
        QueueKey key = document.Key;
        if (document.Failure is { } failure && IsMissingInOutbox(document))
        {
            outbox.Adopt(key.To, key.Id, OutcomeOf(failure));
        }
        else if (content is { Envelope: var envelope } && IsMissingInOutbox(document))
        {
            MessageContent message = new(key.Id, envelope.FromName, envelope.Payload) { After = envelope.After is [var last, ..] ? last : null };
            outbox.Adopt(key.To, content.OtherKey, message, onRefused: () => Schedule(RetryDelay));
        }

        if (document.Receipt is { } receipt && outbox.FindListed(key.Id) is { IsWork: false } waiting && waiting.Key == ItemOf(document))
            outbox.Finish(waiting, OutcomeOf(receipt));
    }

    private bool TryAddToInbox(ItemKey item, QueueDocuments.Content content)
    {
        // Other members may still bring its cancellation, or a predecessor.
        if (context.IsCatchingUp || content.Predecessors.Any(IsWaiting))
            return false;
        MessageContent message = new(item.Id, content.Envelope.FromName, content.Envelope.Payload);
        byte[] body = context.Cipher.Seal(item, content.OtherKey, message.Encode(context));
        if (context.Journal.Fault is not null || !inbox.Quota.Allows(item.From, item.To, body.Length + QueueQuota.Overhead))
            return false;
        inbox.Intake.Add(item, message, body, item.Id.Expires - context.ClockStep, onRefused: () => Schedule(RetryDelay));
        return true;
    }
}
