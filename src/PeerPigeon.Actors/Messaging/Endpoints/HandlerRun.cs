using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>One message at a <see cref="RequestHandler"/>, whose lock guards its state.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and the application may keep its token.")]
internal abstract class HandlerRun(RequestHandler handler, Delivery delivery)
{
    public RequestHandler Handler => handler;

    public Delivery Delivery => delivery;

    /// <summary>The caller's deadline on the clock of <see cref="MessagingContext.Now"/>. Only a request has one.</summary>
    public MonotonicTime? Deadline { get; init; }

    /// <summary>The last moment at which a reply would still reach the caller before the deadline.</summary>
    public MonotonicTime? ReplyBy { get; init; }

    public TimeSpan? TimeLeft => ReplyBy - delivery.Context.Now;

    /// <summary>The time that the caller had left when it sent the request.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>The queue that will carry its outcome, if it has one.</summary>
    public CommandQueue? Outcomes { get; init; }

    public CancellationTokenSource Cancellation { get; } = new();

    /// <summary>Its place in the handler's queue, if it had to wait.</summary>
    public LinkedListNode<HandlerRun>? Node { get; set; }

    /// <summary>Its turn under the limit of the host, once it has one.</summary>
    public Turn? Turn { get; set; } = delivery.Turn;

    /// <summary>Whether it was admitted, and has no outcome yet.</summary>
    public bool IsPending { get; set; }

    /// <summary>Whether it was cancelled after it had got a slot.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>Receives the outcome, once and under the handler's lock.</summary>
    public abstract void Complete(SessionMessage.Reply reply);

    /// <summary>Receives the handler's own result, if the run was cancelled after it had got a slot.</summary>
    public virtual void CompleteLate(SessionMessage.Reply reply)
    {
    }
}
