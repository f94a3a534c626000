using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Logs the exceptions of the application's handlers, and decides what other members learn about them. Thread-safe.</summary>
internal sealed class HandlerErrors
{
    private int _count;

    /// <inheritdoc cref="MeshOptions.EnableDetailedErrors" />
    public bool AreDetailed { get; set; }

    /// <summary>A reply with a text that is meant for the caller.</summary>
    public static SessionMessage.Reply Addressed(ReplyStatus status, string text) => new(0, status, typeof(MeshException).ToString(), BodyOf(text));

    /// <summary>The reply for a handler that has thrown.</summary>
    public SessionMessage.Reply OnThrown(Exception error, Delivery delivery)
    {
        ApplicationFaults.Report(error, isAnswered: !delivery.IsPublication);
        string reference = Log(error, delivery.Context, delivery.Payload.Topic, delivery.Sender);
        if (error is AddressedException)
            return Addressed(ReplyStatus.Failed, error.Message);
        return AreDetailed
            ? new(0, ReplyStatus.Failed, Labels.Escape(error.GetType().ToString(), 256), BodyOf(error.Message))
            : new(0, ReplyStatus.Failed, Body: BodyOf(reference));
    }

    /// <summary>The error with which the stream of a handler that has thrown is broken.</summary>
    public MeshException OnThrown(Exception error, MessagingContext context, string service, string member)
    {
        ApplicationFaults.Report(error, isAnswered: true);
        string reference = Log(error, context, service, member);
        string detail = $"its handler threw {error.GetType().Name}: {Labels.Escape(error.Message, 300)}";
        return new(MeshErrors.HandlerFailed, AreDetailed ? detail : reference);
    }

    /// <summary>The reply for a payload that could not be deserialized.</summary>
    /// <remarks>A JSON library describes the caller's own payload. Any other exception may come from the application's constructors.</remarks>
    public SessionMessage.Reply OnUnreadable(Exception error, Delivery delivery)
    {
        bool staysLocal = delivery.IsPublication;
        bool describesPayload = error.InnerException is Newtonsoft.Json.JsonException or System.Text.Json.JsonException;
        if (AreDetailed || staysLocal || describesPayload)
            return Addressed(ReplyStatus.BadContent, error.Message);

        string reference = Log(error, delivery.Context, delivery.Payload.Topic, delivery.Sender);
        return Addressed(ReplyStatus.BadContent, $"the payload cannot be read, because {reference}");
    }

    private static byte[] BodyOf(string text) => Encoding.UTF8.GetBytes(Labels.Escape(text, ProtocolLimits.MaxTextLength));

    // The id takes nothing from the mesh's random source, which belongs to the actors. The time keeps it unique across restarts.
    private string Log(Exception error, MessagingContext context, string topic, string member)
    {
        int number = Interlocked.Increment(ref _count) & 0xFFFF;
        var id = $"{context.UtcNow.ToUnixTimeMilliseconds():x}{number:x4}";
        MeshLog.RequestHandlerThrew.To(context.Log, error, topic, member, id);
        return $"an exception was thrown; search the receiver's log for error id {id}";
    }
}

/// <summary>Fails a handler of this library or of the tool with a text that is meant for the caller, and so is never hidden.</summary>
internal sealed class AddressedException(string message) : InvalidOperationException(message);
