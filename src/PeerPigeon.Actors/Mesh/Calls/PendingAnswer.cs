using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Mesh;

/// <summary>
/// A lightweight replacement for <c>Ask</c>, for callers that rarely block. The replying thread resumes the caller after finishing its other work.
/// </summary>
/// <remarks>Akka.NET's <c>Ask</c> wakes the thread pool twice for an answer, and before the links have written the call's message.</remarks>
internal sealed class PendingAnswer : MinimalActorRef, IThreadPoolWorkItem
{
    // RunContinuationsAsynchronously is not needed: only this work item completes the task, never an actor or a cancelling thread.
    private readonly TaskCompletionSource<object> _answer = new();
    private readonly LocalRunQueue _queue;
    private readonly Func<bool> _isQuick;
    private ActorPath? _path;
    private object? _outcome;

    private PendingAnswer(IActorRefProvider provider, LocalRunQueue queue, Func<bool> isQuick)
    {
        Provider = provider;
        _queue = queue;
        _isQuick = isQuick;
    }

    /// <summary>Created on demand, for example for a log line.</summary>
    public override ActorPath Path => LazyInitializer.EnsureInitialized(ref _path, Provider.TempPath);

    public override IActorRefProvider Provider { get; }

    /// <summary>Sends a message to the actor and waits for the first reply.</summary>
    /// <param name="actor">An actor of this process.</param>
    /// <param name="queue">The queue on which the caller resumes.</param>
    /// <param name="isQuick">Called when the reply arrives. If it returns false, the caller might block and resumes on the thread pool.</param>
    /// <param name="cancellationToken">Cancels the wait. The message is sent regardless.</param>
    public static async Task<object> AskAsync(
        IActorRef actor, object message, LocalRunQueue queue, Func<bool> isQuick, CancellationToken cancellationToken)
    {
        PendingAnswer pending = new(((IInternalActorRef)actor).Provider, queue, isQuick);
        await using CancellationTokenRegistration waiting = cancellationToken.UnsafeRegister(
            static (pending, token) => ((PendingAnswer)pending!).Complete(new Cancelled(token)), pending);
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

    protected override void TellInternal(object message, IActorRef sender) => Complete(message);

    [SuppressMessage("ApiDesign", "RS0030", Justification = "A caller that blocks must not hold up links or actors.")]
    private void Complete(object outcome)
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
