using System.Diagnostics;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Passes several durable messages to one call of the application. Any other message is a batch of one.</summary>
internal abstract class BatchHandler<T>(MessagingView view, string pattern, ReceiveOptions options) : RequestHandler<T>(view, pattern, options)
{
    public override int BatchSize => Options.MaxBatchSize;

    public override bool IsBatchHandler => true;

    /// <returns>The reply, if the batch is a request.</returns>
    protected abstract ValueTask<ReadOnlyMemory<byte>> CallBatchAsync(IReadOnlyList<TopicMessage<T>> messages, CancellationToken cancel);

    protected override ValueTask<ReadOnlyMemory<byte>> CallAsync(TopicMessage<T> message, CancellationToken cancel) =>
        CallBatchAsync([message], cancel);

    protected override Task<SessionMessage.Reply> InvokeAsync(Delivery delivery, TimeSpan? timeLeft, CancellationToken cancel) =>
        delivery.Batch is { } batch ? InvokeBatchAsync(batch, cancel) : base.InvokeAsync(delivery, timeLeft, cancel);

    private async Task<SessionMessage.Reply> InvokeBatchAsync(Delivery[] batch, CancellationToken cancel)
    {
        using Activity? span = ConsumerSpans.Start(batch[0]);
        using IDisposable? logScope = BeginLogScope();
        long? started = MessagingMeters.StartProcessing();
        List<TopicMessage<T>> messages = new(batch.Length);
        foreach (Delivery delivery in batch)
        {
            try
            {
                messages.Add(delivery.Read<T>(Serializer, this).In(span));
            }
            catch (Exception error)
            {
                delivery.OwnReply = Errors.OnUnreadable(error, delivery);
            }
        }

        SessionMessage.Reply reply = new(0, ReplyStatus.Ok);
        string? errorType = null;
        try
        {
            if (messages.Count > 0)
                await CallBatchAsync(messages, cancel);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            reply = new(0, ReplyStatus.Cancelled);
            errorType = MeshErrors.Cancelled;
        }
        catch (Exception error)
        {
            reply = Errors.OnThrown(error, batch[0]);
            errorType = MessagingMeters.TypeOf(error);
            MeshActivities.SetError(span, error);
        }

        // A handler may stop at a message that it postpones, so its return does not confirm the later ones.
        Decline? postponed = null;
        foreach (Delivery delivery in batch)
        {
            delivery.Decline ??= delivery.OwnReply is null ? postponed : null;
            postponed = delivery.Decline is { RetryAfter: not null } ? delivery.Decline with { Kind = DeclineKind.BehindPostponed } : postponed;
            MessagingMeters.EndProcessing(started, this, delivery, isRequest: false, delivery.OwnReply?.ErrorType ?? errorType);
        }

        return reply;
    }
}

/// <summary>The handler that <c>HandleBatch</c> registers. A request gets an empty reply.</summary>
internal sealed class DelegateBatchHandler<T>(
    MessagingView view, string pattern, ReceiveOptions options, Func<IReadOnlyList<TopicMessage<T>>, CancellationToken, Task> handler)
    : BatchHandler<T>(view, pattern, options)
{
    protected override async ValueTask<ReadOnlyMemory<byte>> CallBatchAsync(IReadOnlyList<TopicMessage<T>> messages, CancellationToken cancel)
    {
        // The application could cast the list, and change it.
        TopicMessage<T> first = messages[0];
        await handler(messages, cancel);
        return ReplyTo(first, null);
    }
}
