using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>
/// The sender of one call to an actor, for a caller that seldom blocks. The thread that answers resumes it, after all its other work.
/// </summary>
/// <remarks>Akka.NET's <c>Ask</c> wakes the thread pool twice for an answer, and before the links have written what the call was about.</remarks>
internal sealed class PendingAnswer : MinimalActorRef, IThreadPoolWorkItem
{
    // Without RunContinuationsAsynchronously: only a work item of its own completes it, never an actor or whoever cancels.
    private readonly TaskCompletionSource<object> _answer = new();
    private readonly LocalRunQueue _queue;
    private readonly Func<bool> _isQuick;
    private ActorPath? _path;
    private object? _outcome;

    private PendingAnswer(IActorRefProvider provider, LocalRunQueue queue, Func<bool> isQuick) =>
        (Provider, _queue, _isQuick) = (provider, queue, isQuick);

    /// <summary>Made when somebody needs it, such as a line of the log.</summary>
    public override ActorPath Path => LazyInitializer.EnsureInitialized(ref _path, Provider.TempPath);

    public override IActorRefProvider Provider { get; }

    /// <summary>Tells the actor, and waits for its first answer.</summary>
    /// <param name="actor">An actor of this process.</param>
    /// <param name="message">What it is told.</param>
    /// <param name="queue">Where the caller goes on.</param>
    /// <param name="isQuick">Asked when the answer comes: whether the caller would not block now. If it might, the pool resumes it.</param>
    /// <param name="cancellationToken">Ends the wait. The actor is told all the same.</param>
    public static async Task<object> AskAsync(
        IActorRef actor, object message, LocalRunQueue queue, Func<bool> isQuick, CancellationToken cancellationToken)
    {
        PendingAnswer pending = new(((IInternalActorRef)actor).Provider, queue, isQuick);
        await using CancellationTokenRegistration waiting = cancellationToken.UnsafeRegister(
            static (pending, token) => ((PendingAnswer)pending!).Take(new Cancelled(token)), pending);
        actor.Tell(message, pending);
        return await pending._answer.Task;
    }

    void IThreadPoolWorkItem.Execute()
    {
        if (_outcome is Cancelled cancelled)
            _answer.SetCanceled(cancelled.Token);
        else
            _answer.SetResult(_outcome!);
    }

    protected override void TellInternal(object message, IActorRef sender) => Take(message);

    [SuppressMessage("ApiDesign", "RS0030", Justification = "A caller that blocks must not hold up links or actors.")]
    private void Take(object outcome)
    {
        if (Interlocked.CompareExchange(ref _outcome, outcome, null) is not null)
            return;
        if (_isQuick())
            _queue.AddLast(this);
        else
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private sealed record Cancelled(CancellationToken Token);
}
