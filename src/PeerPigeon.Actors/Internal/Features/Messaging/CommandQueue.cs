using System.Collections.Concurrent;
using Akka.Event;

namespace PeerPigeon.Actors.Internal.Features.Messaging;

/// <summary>
/// Carries commands from any thread to the <see cref="MessagingActor"/>, in order. The queue itself is the actor message, and is sent only when it
/// stops being empty, so a burst of commands costs one message and shares its packets.
/// </summary>
/// <remarks>
/// One packet often releases many callers or handlers, each of which adds a command a moment later. The queue is held back until the thread pool has
/// started them all, because a packet costs far more than a message. A lone command is never held.
/// </remarks>
/// <param name="send">Sends the queue to the actor.</param>
internal sealed class CommandQueue(Action<CommandQueue> send) : MessagingProtocol.ICall, IDeadLetterSuppression
{
    // Lets the actor transmit and read acknowledgements during a long burst.
    private const int MaxBatch = 512;

    private static readonly TimeSpan MaxHold = TimeSpan.FromMilliseconds(1);

    private readonly ConcurrentQueue<object> _commands = [];
    private object? _current;
    private bool _isSent;
    private int _scheduled;
    private long _holdUntil;

    public void Add(object command)
    {
        _commands.Enqueue(command);
        // The full fence pairs with the one in OnStarted, so that one of the two sends the queue.
        if (Interlocked.CompareExchange(ref _scheduled, 0, 0) == 0)
            SendOnce();
    }

    /// <summary>Work that will probably add a command has been queued on the thread pool. It must call <see cref="OnStarted"/>.</summary>
    public void OnScheduled(TimeSpan now)
    {
        if (Interlocked.Increment(ref _scheduled) == 1)
            Volatile.Write(ref _holdUntil, (now + MaxHold).Ticks);
    }

    public void OnStarted(TimeSpan now)
    {
        if ((Interlocked.Decrement(ref _scheduled) > 0 && now.Ticks < Volatile.Read(ref _holdUntil)) || _commands.IsEmpty)
            return;
        Volatile.Write(ref _holdUntil, (now + MaxHold).Ticks);
        SendOnce();
    }

    /// <summary>For the actor: handles a batch. If that throws, only the current command fails.</summary>
    public void Run(Action<object> handle)
    {
        for (var i = 0; i < MaxBatch && _commands.TryDequeue(out object? command); i++)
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
            (current as MessagingProtocol.ICall)?.Fail(error);
            _current = null;
        }
        else
        {
            while (_commands.TryDequeue(out object? command))
                (command as MessagingProtocol.ICall)?.Fail(error);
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
