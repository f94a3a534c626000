using System.Collections.Concurrent;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Carries commands from any thread to one actor, in order. The queue itself is the actor message, and is sent only when it stops being empty, so a
/// burst of commands costs one message, and shares its packets or its commit.
/// </summary>
/// <remarks>
/// One packet or commit often releases many callers or handlers, each of which adds a command a moment later. The queue is held back until the thread
/// pool has started them all, because a packet or a commit costs far more than a command. A lone command is never held.
/// </remarks>
/// <param name="send">Sends the queue to the actor.</param>
internal sealed class CommandQueue(Action<CommandQueue> send) : MeshProtocol.ICommand, IHasPromise
{
    // Lets the actor transmit and read acknowledgements during a long burst.
    private const int MaxBatch = 512;

    private static readonly TimeSpan MaxHold = TimeSpan.FromMilliseconds(1);

    private readonly ConcurrentQueue<object> _commands = [];
    private object? _current;
    private bool _isSent, _isClosed;
    private int _scheduled;
    private long _holdUntilTicks;

    private MonotonicTime HoldUntil
    {
        get => MonotonicTime.Start + TimeSpan.FromTicks(Volatile.Read(ref _holdUntilTicks));
        set => Volatile.Write(ref _holdUntilTicks, (value - MonotonicTime.Start).Ticks);
    }

    public void Add(object command)
    {
        _commands.Enqueue(command);
        // The full fence pairs with those in OnStarted and Close, so that one side sends the queue.
        bool isHeld = Interlocked.CompareExchange(ref _scheduled, 0, 0) != 0;
        if (Volatile.Read(ref _isClosed))
            send(this);
        else if (!isHeld)
            SendOnce();
    }

    /// <summary>Sends all of its commands now, so that no later message of the caller overtakes them. Later commands need another queue.</summary>
    public void Close()
    {
        Interlocked.Exchange(ref _isClosed, true);
        if (!_commands.IsEmpty)
            send(this);
    }

    /// <summary>Work that will probably add a command has been queued on the thread pool. It must call <see cref="OnStarted"/>.</summary>
    public void OnScheduled(MonotonicTime now)
    {
        bool isFirst = Interlocked.Increment(ref _scheduled) == 1;
        if (isFirst)
            HoldUntil = now + MaxHold;
    }

    public void OnStarted(MonotonicTime now)
    {
        int stillScheduled = Interlocked.Decrement(ref _scheduled);
        bool isHeld = stillScheduled > 0 && now < HoldUntil;
        if (isHeld || _commands.IsEmpty)
            return;
        HoldUntil = now + MaxHold;
        SendOnce();
    }

    /// <summary>Handles a batch, on the actor. If that throws, only the current command fails.</summary>
    public void Run(Action<object> handle)
    {
        int limit = Volatile.Read(ref _isClosed) ? int.MaxValue : MaxBatch;
        for (var i = 0; i < limit && _commands.TryDequeue(out object? command); i++)
        {
            _current = command;
            handle(command);
        }

        _current = null;
        Rearm();
    }

    /// <summary>The actor has thrown while it handled a command, or has stopped before it received the queue.</summary>
    public void Fail(MeshException error)
    {
        if (_current is { } current)
        {
            (current as IHasPromise)?.Fail(error);
            _current = null;
        }
        else
        {
            while (_commands.TryDequeue(out object? command))
                (command as IHasPromise)?.Fail(error);
        }

        Rearm();
    }

    private void Rearm()
    {
        Interlocked.Exchange(ref _isSent, false);
        if (!_commands.IsEmpty)
            SendOnce();
    }

    private void SendOnce()
    {
        if (!Interlocked.Exchange(ref _isSent, true))
            send(this);
    }
}
