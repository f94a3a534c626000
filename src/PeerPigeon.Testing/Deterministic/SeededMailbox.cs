using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using Akka.Streams.Implementation.Fusing;
using PeerPigeon.Actors;

namespace PeerPigeon.TestKit;

/// <summary>The single-threaded mailbox type of a deterministic actor system.</summary>
/// <param name="config">The mailbox's configuration.</param>
internal sealed class SeededMailbox(Settings settings, Config config) : MailboxType(settings, config), IProducesMessageQueue<SeededQueue>
{
    /// <inheritdoc />
    public override IMessageQueue Create(IActorRef owner, ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        VirtualScheduler scheduler = DeterministicSystem.Scheduler(system.Scheduler);
        if (owner is ActorRefWithCell { Underlying.Props.Dispatcher: var id }
            && id != Dispatchers.DefaultDispatcherId && HasThreads(system.Dispatchers.Lookup(id)))
            scheduler.Runtime.Thread.Fail(
                $"{owner} runs on the dispatcher '{id}', which has its own threads, but a deterministic system is single-threaded; "
                + $"configure the test with {id} = {Dispatchers.DefaultDispatcherId}");
        Props? props = (owner as ActorRefWithCell)?.Underlying?.Props;
        if (props is not null && props.Type.Assembly != typeof(MeshOptions).Assembly)
            scheduler.Runtime.RealClockUsers.CheckActor(props);
        RuntimeTaskScheduler? process = system.Scheduler is HostScheduler host ? host.Machine.ProcessOf(owner) : scheduler.Runtime.ProcessOf(owner);
        return new SeededQueue(owner, scheduler, process) { RunsStreams = props?.Type == typeof(ActorGraphInterpreter) };
    }

    // By name, because this assembly does not depend on Akka.TestKit.
    private static bool HasThreads(MessageDispatcher dispatcher) =>
        dispatcher is not SeededDispatcher && dispatcher.GetType().FullName != "Akka.TestKit.CallingThreadDispatcher";
}

/// <summary>A message queue that is numbered in order of creation, which gives actors an order that does not depend on hash codes.</summary>
/// <remarks>
/// A simulation has hundreds of thousands of mailboxes and most hold at most one message, so the first is stored without allocating.
/// </remarks>
internal sealed class SeededQueue : IMessageQueue, IUnboundedDequeBasedMessageQueueSemantics
{
    private readonly DrivingThread _thread;
    private Envelope _head;
    private bool _hasHead;
    private bool _hasTurns;
    private bool _isTurnOver;
    private Queue<Envelope>? _rest;
    private Stack<Envelope>? _first;

    internal SeededQueue(IActorRef owner, VirtualScheduler scheduler, RuntimeTaskScheduler? process)
    {
        Owner = owner;
        _thread = scheduler.Runtime.Thread;
        Number = scheduler.NextQueueNumber();
        Process = process;
    }

    /// <inheritdoc />
    public bool HasMessages => _hasHead || _first is { Count: > 0 };

    /// <inheritdoc />
    public int Count => (_hasHead ? 1 : 0) + (_rest?.Count ?? 0) + (_first?.Count ?? 0);

    internal IActorRef Owner { get; }

    internal long Number { get; }

    internal bool RunsStreams { get; init; }

    /// <summary>The simulated process that the actor is part of, if any.</summary>
    internal RuntimeTaskScheduler? Process { get; }

    /// <summary>
    /// Starts a mailbox run in which only one message can be dequeued. Under a dispatcher that never calls this, there is no limit.
    /// </summary>
    internal void BeginTurn()
    {
        _hasTurns = true;
        _isTurnOver = false;
    }

    /// <inheritdoc />
    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        _thread.Check(receiver, "was sent a message");
        if (Process is { IsDead: true })
            return;
        if (_hasHead)
        {
            _rest ??= new Queue<Envelope>();
            _rest.Enqueue(envelope);
            return;
        }

        _head = envelope;
        _hasHead = true;
    }

    /// <inheritdoc />
    public void EnqueueFirst(Envelope envelope)
    {
        _first ??= new Stack<Envelope>();
        _first.Push(envelope);
    }

    /// <inheritdoc />
    public bool TryDequeue(out Envelope envelope)
    {
        envelope = default;
        if (_isTurnOver)
            return false;
        _isTurnOver = _hasTurns;
        if (!TryTake(out envelope))
            return false;
        Process?.OnMessage?.Invoke(Owner, envelope.Message);
        return true;
    }

    /// <inheritdoc />
    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        ArgumentNullException.ThrowIfNull(deadletters);
        while (TryTake(out Envelope envelope))
            deadletters.Enqueue(owner, envelope);
    }

    private bool TryTake(out Envelope envelope)
    {
        if (_first is not null && _first.TryPop(out envelope))
            return true;
        envelope = _head;
        if (!_hasHead)
            return false;
        _hasHead = _rest is not null && _rest.TryDequeue(out _head);
        if (!_hasHead)
            _head = default;
        return true;
    }
}
