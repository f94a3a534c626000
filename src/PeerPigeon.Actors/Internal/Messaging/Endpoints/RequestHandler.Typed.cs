using System.Diagnostics;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Deserializes a request, calls the application's delegate in a consumer span, and serializes its result or exception.</summary>
internal sealed class RequestHandler<TRequest, TReply>(
    MeshView view, string pattern, ReceiveOptions options, Func<TRequest, TopicMessage<TRequest>, CancellationToken, Task<TReply>> handler)
    : RequestHandler(view.Endpoints, pattern, options)
{
    protected override async Task<SessionMessage.Reply> InvokeAsync(Delivery delivery, TimeSpan? timeLeft, CancellationToken cancel)
    {
        PayloadSerializer serializer = view.Serializer.Or(Options.Serializer);
        using Activity? span = MeshActivities.StartConsumer(delivery);
        TopicMessage<TRequest>? request = null;
        try
        {
            request = delivery.Read<TRequest>(serializer, timeLeft);
            TReply reply = await handler(request.Value, request, cancel);
            if (delivery is { MessageId: null, Decline: { } decline })
                return new(0, ReplyStatus.Failed, typeof(MeshException).ToString(), BodyOf(decline.Reason));
            return new(0, ReplyStatus.Ok, Body: delivery.MessageId is null ? Payloads.Serialize(reply, serializer) : default);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            return new(0, ReplyStatus.Cancelled);
        }
        catch (Exception error)
        {
            MeshActivities.SetError(span, error);
            if (request is not null)
                MeshLog.RequestHandlerThrew.To(delivery.Context.Log, error, delivery.Payload.Topic, delivery.Sender);
            return new(
                0, request is null ? ReplyStatus.BadContent : ReplyStatus.Failed, Labels.Escape(error.GetType().ToString(), 256),
                BodyOf(error.Message));
        }
    }

    private static byte[] BodyOf(string text) => Encoding.UTF8.GetBytes(Labels.Escape(text, ProtocolLimits.MaxTextLength));
}
