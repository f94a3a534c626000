using System.Reflection;
using Akka.Actor;
using Akka.Routing;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.PubSub;

/// <summary>Sends to an application's actor only while its mailbox is short, so that the excess waits in the mesh's bounded queues.</summary>
internal sealed class SubscriberMailbox
{
    public const int MaxMessages = 1000;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);

    // A restart replaces the actor's instance. Akka.NET reports it only to the supervisor, and has no public way to observe it.
    private static readonly PropertyInfo? Instance = typeof(ActorCell).GetProperty("Actor", MemberSetters.Instance);

    private readonly ActorRefWithCell _actor;
    private readonly IScheduler _scheduler;
    private readonly CancellationToken _terminated;
    private Task _lastSent = Task.CompletedTask;

    /// <exception cref="ArgumentException">The length of the actor's mailbox cannot be observed.</exception>
    public SubscriberMailbox(IActorRef actor, ExtendedActorSystem system, CancellationToken terminated)
    {
        _scheduler = system.Scheduler;
        _terminated = terminated;
        // A test probe only wraps its actor.
        _actor = (actor as ActorRefWithCell ?? system.Provider.ResolveActorRef(actor.Path)) is
            ActorRefWithCell { Underlying.Props.RouterConfig: not Group } local
                ? local
                : throw new ArgumentException($"{actor.Path} is not a running local actor or pool router; subscribe one that is", nameof(actor));
    }

    public bool IsTerminated => _actor.Underlying.IsTerminated;

    public IScheduler Scheduler => _scheduler;

    private IActorRef[] Receivers => _actor.Underlying.Props.RouterConfig is Pool ? [.. _actor.Children] : [_actor];

    private int Length => _actor.Underlying.NumberOfMessages + (_actor.Underlying.Props.RouterConfig is Pool
        ? _actor.Children.OfType<ActorRefWithCell>().Sum(routee => routee.Underlying.NumberOfMessages)
        : 0);

    /// <param name="messages">The messages for the actor.</param>
    /// <param name="durableOf">Returns the delivery of a durable message, whose receipt must wait for the actor; otherwise null.</param>
    public async Task ForwardAsync<T>(IAsyncEnumerable<T> messages, Func<T, Delivery?> durableOf, CancellationToken stop) where T : class
    {
        await foreach (T message in messages.WithCancellation(stop))
        {
            await WaitForRoomAsync(stop);
            Delivery? durable = durableOf(message);
            // The mediator learns of the stop later, and the buffered messages would all become dead letters.
            if (durable is null && IsTerminated)
                return;
            if (durable is null)
                _actor.Tell(message, ActorRefs.NoSender);
            else if (!await TryProcessAsync(message))
                durable.Completion?.TrySetResult(
                    new SessionMessage.Reply(0, ReplyStatus.Failed, Body: "the actor has stopped or restarted"u8.ToArray()));
        }
    }

    /// <summary>Sends a request behind the earlier ones, and waits until the actor replies or stops.</summary>
    public async Task<object> AskAsync(object request, CancellationToken cancel)
    {
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancel, _terminated);
        try
        {
            Task<object> answer = await SendInOrderAsync(request, abandoned.Token);
            return await answer switch
            {
                Status.Failure failure => throw failure.Cause,
                Status.Success success => success.Status,
                var reply => reply,
            };
        }
        catch (OperationCanceledException stopped) when (_terminated.IsCancellationRequested && !cancel.IsCancellationRequested)
        {
            throw new InvalidOperationException("the actor stopped before it replied", stopped);
        }
    }

    /// <summary>Waits until the actor has processed all requests so far, or has stopped.</summary>
    public async Task WhenProcessedAsync()
    {
        await Volatile.Read(ref _lastSent);
        await WaitForMailboxesAsync(Receivers);
    }

    private static object? InstanceOf(IActorRef actor) => actor is ActorRefWithCell { Underlying: ActorCell cell } ? Instance?.GetValue(cell) : null;

    /// <returns>False if the actor, or a routee of the pool, has stopped or restarted meanwhile.</returns>
    private async Task<bool> TryProcessAsync(object message)
    {
        // The first wait keeps the actor's start, and the failures of earlier messages, from counting against this one.
        IActorRef[] actors = Receivers;
        if (!await WaitForMailboxesAsync(actors))
            return false;
        object?[] before = Array.ConvertAll(actors, InstanceOf);
        _actor.Tell(message, ActorRefs.NoSender);
        return await WaitForMailboxesAsync(actors) && before.SequenceEqual(actors.Select(InstanceOf), ReferenceEqualityComparer.Instance);
    }

    // Every actor answers Identify in mailbox order, without the application's code seeing it. The result is false if one has stopped.
    private async Task<bool> WaitForMailboxesAsync(IActorRef[] actors)
    {
        try
        {
            foreach (IActorRef actor in actors)
            {
                if (await actor.Ask<object>(new Identify(null), Timeout.InfiniteTimeSpan, _terminated) is ActorIdentity { Subject: null })
                    return false;
            }

            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    // While the mailbox is full, only the oldest request polls it.
    private async ValueTask<Task<object>> SendInOrderAsync(object request, CancellationToken stop)
    {
        var sent = new TaskCompletionSource();
        try
        {
            await Interlocked.Exchange(ref _lastSent, sent.Task);
            await WaitForRoomAsync(stop);
            stop.ThrowIfCancellationRequested();
            return _actor.Ask<object>(request, Timeout.InfiniteTimeSpan, stop);
        }
        finally
        {
            sent.SetResult();
        }
    }

    private async ValueTask WaitForRoomAsync(CancellationToken stop)
    {
        while (Length >= MaxMessages)
            await _scheduler.DelayAsync(Poll, stop);
    }
}
