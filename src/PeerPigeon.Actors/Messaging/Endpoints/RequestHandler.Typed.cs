using System.Diagnostics;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Deserializes a message, calls the application in a consumer span, and turns its result or exception into a reply.</summary>
internal abstract class RequestHandler<TRequest>(MessagingView view, string pattern, ReceiveOptions options)
    : RequestHandler(view.Endpoints, pattern, options)
{
    public override bool TakesTurns => true;

    protected PayloadSerializer Serializer => view.Serializer.Or(Options.Serializer);

    protected HandlerErrors Errors => view.Errors;

    /// <summary>Runs the application's code.</summary>
    /// <returns>The result of <see cref="ReplyTo"/>.</returns>
    protected abstract ValueTask<ReadOnlyMemory<byte>> CallAsync(TopicMessage<TRequest> message, CancellationToken cancel);

    /// <summary>Serializes the application's result. Only a request has a caller that reads it.</summary>
    protected ReadOnlyMemory<byte> ReplyTo(TopicMessage<TRequest> message, object? result)
    {
        if (result is not null && UnfinishedWork.DescribeUnstarted(result.GetType()) is { } fault)
            throw new MeshException(MeshErrors.BadContent, $"the handler of '{Pattern}' {fault}");
        return message.TimeLeft is null || message.Handle.Delivery?.Decline is not null ? default : Payloads.Serialize(result, Serializer);
    }

    protected override async Task<SessionMessage.Reply> InvokeAsync(Delivery delivery, TimeSpan? timeLeft, CancellationToken cancel)
    {
        using Activity? span = ConsumerSpans.Start(delivery);
        using IDisposable? logScope = BeginLogScope();
        long? started = MessagingMeters.StartProcessing();
        TopicMessage<TRequest>? request = null;
        string? errorType = null;
        try
        {
            request = delivery.Read<TRequest>(Serializer, this, timeLeft).In(span);
            ReadOnlyMemory<byte> reply = await CallAsync(request, cancel);
            return delivery is { MessageId: null, Decline: { } decline }
                ? HandlerErrors.Addressed(ReplyStatus.Failed, decline.Reason)
                : new(0, ReplyStatus.Ok, Body: reply);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            errorType = MeshErrors.Cancelled;
            return new(0, ReplyStatus.Cancelled);
        }
        catch (Exception error)
        {
            errorType = MessagingMeters.TypeOf(error);
            MeshActivities.SetError(span, error);
            return request is null ? Errors.OnUnreadable(error, delivery) : Errors.OnThrown(error, delivery);
        }
        finally
        {
            MessagingMeters.EndProcessing(started, this, delivery, isRequest: timeLeft is not null, errorType);
        }
    }

    protected IDisposable? BeginLogScope() => view.LogScope?.Begin();
}

/// <summary>The handler that <c>Handle</c> registers.</summary>
internal sealed class RequestHandler<TRequest, TReply>(
    MessagingView view, string pattern, ReceiveOptions options, Func<TRequest, TopicMessage<TRequest>, CancellationToken, Task<TReply>> handler)
    : RequestHandler<TRequest>(view, pattern, options)
{
    protected override async ValueTask<ReadOnlyMemory<byte>> CallAsync(TopicMessage<TRequest> message, CancellationToken cancel) =>
        ReplyTo(message, await handler(message.Value, message, cancel));
}
