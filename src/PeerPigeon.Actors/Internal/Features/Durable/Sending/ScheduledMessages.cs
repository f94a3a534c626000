using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Gives a scheduled message its place in its queue when it becomes due, as if it had been enqueued then.</summary>
internal sealed class ScheduledMessages(QueueContext context, DurableOutbox outbox)
{
    private static readonly TimeSpan ReadRetry = TimeSpan.FromSeconds(10);

    /// <param name="message">It is spilled.</param>
    public void OnDue(OutgoingMessage message)
    {
        // Only an order needs a new id, for which the content must be sealed again.
        if (message.IsWork && !outbox.Table.Addressees[message.To].MayHaveStrict)
        {
            ReleaseWork(message);
            return;
        }

        try
        {
            Requeue(message);
        }
        catch (IOException)
        {
            outbox.Window.Defer(message, ReadRetry);
        }
    }

    private void ReleaseWork(OutgoingMessage work)
    {
        outbox.Window.Release(work);
        outbox.Table.Update(work, () =>
        {
            work.EnqueuedAt = work.DueAt;
            work.DueAt = 0;
        });
        outbox.Window.Resume(work);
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
        if (message.To.MemberId is not { } member)
            return (message.To, message.PublicKey);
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
