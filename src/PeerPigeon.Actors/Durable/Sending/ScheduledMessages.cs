using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Gives scheduled messages their places in their queues when they become due, in the order of their due times.</summary>
internal sealed class ScheduledMessages(QueueContext context, DurableOutbox outbox)
{
    // Each body is sealed again, and stays in memory until its commit, so a backlog takes several commits.
    private const int MessagesPerCommit = 256, BytesPerCommit = 4 << 20;

    private static readonly TimeSpan ReadRetry = TimeSpan.FromSeconds(10);

    private readonly RowIndex<ValueTuple> _byDueTime = new();
    private Deadline? _next;
    private bool _isReleasing;

    private RowPosition? First => _byDueTime.Count == 0 ? null : _byDueTime.Chunks[0][0].Position;

    public void Add(OutgoingMessage message)
    {
        _byDueTime.Add(PositionOf(message));
        AwaitFirst();
    }

    public void Remove(OutgoingMessage message) => _byDueTime.Remove(PositionOf(message));

    private static RowPosition PositionOf(OutgoingMessage message) => new(message.DueAt, message.Row);

    private void AwaitFirst()
    {
        if (_isReleasing || First is not { Sequence: var dueAt } || _next?.At <= dueAt)
            return;
        _next?.Cancel();
        _next = context.Deadlines.Add(dueAt, ReleaseDue);
    }

    private void ReleaseDue()
    {
        _next = null;
        _isReleasing = true;
        try
        {
            ReleaseOneCommit();
            context.Journal.AfterCommit(Continue);
        }
        catch (IOException)
        {
            context.Clock.Once(this, ReadRetry, Continue);
        }

        void Continue()
        {
            _isReleasing = false;
            AwaitFirst();
        }
    }

    private void ReleaseOneCommit()
    {
        for (int count = 0, bytes = 0; count < MessagesPerCommit && bytes < BytesPerCommit; count++)
        {
            if (First is not { } first || first.Sequence > context.Now)
                return;
            OutgoingMessage message = outbox.Table.Reader.Read(first.Row);
            bytes += message.BodySize;
            if (context.ExpiryOf(message.Expires) <= context.Now)
                outbox.Expire(message);
            else
                Requeue(message);
        }
    }

    private void Requeue(OutgoingMessage message)
    {
        if (outbox.Open(message) is not { } content)
        {
            outbox.Finish(message, DurableOutbox.DamagedOwnCopy);
            return;
        }

        if (FindAddressee(message) is not { } addressee)
        {
            outbox.Finish(message, new Outcome(QueueState.Dead, Reason: DurableOutbox.AddresseeRemoved));
            return;
        }

        outbox.Window.Release(message);
        outbox.Resend(message, addressee, content, lifetime: context.ExpiryOf(message.Expires) - context.Now);
    }

    // It has missed the move of its addressee's backlog, if that machine has been replaced meanwhile.
    private (To To, string Key)? FindAddressee(OutgoingMessage message)
    {
        PeerId member = message.Key.To;
        if (!context.IsRemoved(member))
            return outbox.Successions.FindAccepted(message) ?? (member, message.PublicKey);
        if (message.Name.Length == 0 || message.Terms.HasFlag(DeliveryTerms.ById))
            return null;
        try
        {
            (PeerId id, string key) = outbox.Successions.Resolve(To.Name(message.Name), acceptsChange: false);
            outbox.RequireSubscriber(id, message.Topic);
            return (id, key);
        }
        catch (MeshException)
        {
            return null;
        }
    }
}
