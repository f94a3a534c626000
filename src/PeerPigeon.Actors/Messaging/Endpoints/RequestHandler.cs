using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>
/// Runs the application's handler for one topic outside the actors, with a concurrency limit. It queues only the requests that it expects to finish
/// in time, and refuses the others, so that an overloaded handler spends no time on replies that would come too late.
/// </summary>
internal abstract class RequestHandler(EndpointRegistry registry, string pattern, ReceiveOptions options)
    : Endpoint(pattern, options), IAsyncDisposable
{
    private static readonly AsyncLocal<HandlerRun?> CurrentRun = new();

    private readonly Lock _gate = new();
    private readonly LinkedList<HandlerRun> _waiting = [];
    private readonly Queue<HandlerRun> _startingInOrder = [];
    private readonly LoadShedder _shedder = new();
    private readonly WorkCounter _pending = new();
    private long _admittedBytes;
    private int _usedSlots;
    private bool _isDisposed, _awaitsTurn;

    public override bool SharesWork => true;

    public override bool AcceptsDurable => Options.AcceptDurable != false;

    /// <summary>The turn of the handler that the calling code belongs to, if any.</summary>
    public static Turn? CurrentTurn => CurrentRun.Value?.Turn;

    private EndpointRegistry Registry => registry;

    /// <summary>The name of the room whose handler has started the calling code, or null.</summary>
    public static string? RunningRoom => CurrentRun.Value?.Handler.Registry.Context?.Mesh.Room;

    private bool HasSlot => _usedSlots < Options.MaxConcurrency;

    /// <summary>Whether the calling code is a running handler of a mesh, which a drain of that mesh would wait for.</summary>
    public static bool IsRunningIn(EndpointRegistry endpoints) => CurrentRun.Value is { IsPending: true } run && run.Handler.Registry == endpoints;

    /// <summary>Starts or queues a run, or refuses it. The handler never runs on the calling thread.</summary>
    public void Start(HandlerRun run)
    {
        lock (_gate)
        {
            bool mayLaunch = !_isDisposed && HasSlot && TryGetTurn(run);
            if (_isDisposed || !(mayLaunch || MayWait(run)))
            {
                run.Complete(new SessionMessage.Reply(0, _isDisposed ? ReplyStatus.NoHandler : ReplyStatus.Busy));
                return;
            }

            run.IsPending = true;
            _admittedBytes += run.Delivery.Payload.Cost;
            _pending.Enter();
            registry.Running.Enter();
            if (mayLaunch)
                Launch(run);
            else if (run.Turn is not null)
                run.Node = _waiting.AddFirst(run);      // the others may be waiting for the turn that it holds
            else
                run.Node = _waiting.AddLast(run);
        }
    }

    /// <summary>Refuses a run if it is still queued, while the refusal can still reach its caller.</summary>
    public void Shed(HandlerRun run)
    {
        lock (_gate)
            Refuse(run, ReplyStatus.Busy);
    }

    /// <summary>Ends a run whose caller no longer waits. A handler that ignores its token keeps its slot, but blocks no disposal.</summary>
    public void Cancel(HandlerRun run)
    {
        lock (_gate)
        {
            Refuse(run, ReplyStatus.Cancelled);
            if (!run.IsPending)
                return;
            run.IsAbandoned = true;
            Finish(run, new SessionMessage.Reply(0, ReplyStatus.Cancelled));
        }

        // Cancelling runs the application's callbacks, which must not block the actor or throw into it.
        _ = Task.Factory.StartNew(run.Cancellation.Cancel, CancellationToken.None, TaskCreationOptions.None, TaskScheduler.Current);
    }

    public override void RefuseWaiting()
    {
        lock (_gate)
        {
            foreach (HandlerRun run in _waiting.Where(run => !run.Delivery.IsPublication).ToArray())
                Refuse(run, ReplyStatus.NoHandler);
        }
    }

    public override async Task<SessionMessage.Reply> DeliverAsync(Delivery delivery, CancellationToken cancel)
    {
        AwaitedRun run = new(this, delivery);
        Start(run);
        await using CancellationTokenRegistration cancelled = cancel.UnsafeRegister(_ => Cancel(run), null);
        return await run.Outcome.Task;
    }

    // A call from inside the handler must not wait, because it would wait for itself.
    public ValueTask DisposeAsync()
    {
        registry.Remove(this);
        lock (_gate)
        {
            _isDisposed = true;
            RefuseWaiting();
            return CurrentRun.Value is { IsPending: true } run && run.Handler == this ? default : new(_pending.WhenIdle());
        }
    }

    /// <summary>Calls the application. The task never fails.</summary>
    protected abstract Task<SessionMessage.Reply> InvokeAsync(Delivery delivery, TimeSpan? timeLeft, CancellationToken cancel);

    private bool MayWait(HandlerRun run)
    {
        if (run.Delivery.IsPublication)
            return true;

        MessagingContext context = run.Delivery.Context;
        bool hasRoom = _waiting.Count < Options.Capacity && !context.Exceeds(_admittedBytes, context.Settings.ReceiveBytes);
        if (!hasRoom)
            return false;

        return run.TimeLeft is not { } timeLeft || _shedder.TryQueue((_waiting.Count + 1.0) / Options.MaxConcurrency, timeLeft);
    }

    // While the host starts, other members' messages hold their turns without running, and the program may be waiting for its own request.
    private bool NeedsTurn(HandlerRun run)
    {
        if (registry.Turns is null || !TakesTurns || run.Turn is not null)
            return false;
        bool passesHold = registry.Hold is { IsCompleted: false } && run.Delivery.From == run.Delivery.Context.Mesh.Self;
        return !passesHold;
    }

    // Without a free turn, the handler joins the host's line, and the run has to wait in the queue.
    private bool TryGetTurn(HandlerRun run)
    {
        if (!NeedsTurn(run))
            return true;
        if (_awaitsTurn)
            return false;
        Turn turn = registry.Turns!.Request(Pattern);
        if (turn.IsGranted)
        {
            run.Turn = turn;
            return true;
        }

        _awaitsTurn = true;
        _ = turn.WhenGrantedAsync(() => OnTurn(turn));
        return false;
    }

    private void OnTurn(Turn turn)
    {
        lock (_gate)
        {
            _awaitsTurn = false;
            if (HasSlot && FindNext() is { Turn: null } next)
                next.Turn = turn;
            else
                turn.Release();
            LaunchWaiting();
        }
    }

    private void Launch(HandlerRun run)
    {
        _usedSlots++;
        run.Outcomes?.OnScheduled(run.Delivery.Context.Now);
        if (!Options.StartsInline)
        {
            _ = ExecuteAsync(run);
            return;
        }

        _startingInOrder.Enqueue(run);
        if (_startingInOrder.Count == 1)
            _ = StartInOrderAsync(run);
    }

    private async Task StartInOrderAsync(HandlerRun first)
    {
        await Task.Yield();
        for (HandlerRun? run = first; run is not null;)
        {
            _ = ExecuteAsync(run);
            lock (_gate)
            {
                _startingInOrder.Dequeue();
                _startingInOrder.TryPeek(out run);
            }
        }
    }

    private async Task ExecuteAsync(HandlerRun run)
    {
        if (!Options.StartsInline)
            await Task.Yield();
        CurrentRun.Value = run;
        MessagingContext context = run.Delivery.Context;
        MonotonicTime start = context.Now;
        run.Outcomes?.OnStarted(start);
        var mayRun = true;
        if (registry.Hold is { } hold && run.Delivery.From != context.Mesh.Self)
        {
            mayRun = await hold;
            start = context.Now;
        }

        SessionMessage.Reply reply = mayRun && run.IsPending
            ? await InvokeAsync(run.Delivery, run.Deadline - start, run.Cancellation.Token)
            : new(0, ReplyStatus.NoHandler);
        run.Turn?.Release();
        lock (_gate)
        {
            _shedder.OnFinished(context.Now - start, wasCancelled: !run.IsPending);
            _admittedBytes -= run.Delivery.Payload.Cost;
            _usedSlots--;
            if (run.IsPending)
                Finish(run, reply);
            else
                run.CompleteLate(reply);
            LaunchWaiting();
        }
    }

    private void LaunchWaiting()
    {
        while (HasSlot && FindNext() is { } next && TryGetTurn(next))
        {
            _waiting.RemoveFirst();
            Launch(next);
        }
    }

    // Refuses the runs at the head of the queue that could no longer finish in time.
    private HandlerRun? FindNext()
    {
        while (_waiting.First?.Value is { } next)
        {
            if (next.TimeLeft is not { } timeLeft || _shedder.MayStart(timeLeft, next.Timeout))
                return next;
            Refuse(next, ReplyStatus.Busy);
        }

        _shedder.OnQueueEmpty();
        return null;
    }

    private void Refuse(HandlerRun run, ReplyStatus status)
    {
        if (run.Node?.List is null)
            return;
        _waiting.Remove(run.Node);
        run.Turn?.Release();
        _admittedBytes -= run.Delivery.Payload.Cost;
        Finish(run, new SessionMessage.Reply(0, status));
    }

    // The reply is on its way before a drain sees that the work has ended.
    private void Finish(HandlerRun run, SessionMessage.Reply reply)
    {
        run.IsPending = false;
        run.Complete(reply);
        _pending.Exit();
        registry.Running.Exit();
    }

    private sealed class AwaitedRun(RequestHandler handler, Delivery delivery) : HandlerRun(handler, delivery)
    {
        public TaskCompletionSource<SessionMessage.Reply> Outcome { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Complete(SessionMessage.Reply reply)
        {
            if (!IsAbandoned || Delivery.IsPublication)
                Outcome.SetResult(reply);
        }

        public override void CompleteLate(SessionMessage.Reply reply) => Outcome.TrySetResult(reply);
    }
}
