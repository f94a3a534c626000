using System.Collections.Concurrent;
using Akka.Event;

namespace PeerPigeon.Actors;

/// <summary>
/// Carries commands from any thread to the <see cref="MessagingActor"/>, in order. The queue itself is the actor message, and is sent only when it
/// stops being empty, so a burst of commands costs one message and shares its packets.
/// </summary>
/// <param name="send">Sends the queue to the actor.</param>
internal sealed class CommandQueue(Action<CommandQueue> send) : MessagingProtocol.ICall, IDeadLetterSuppression
{
    // Lets the actor transmit and read acknowledgements during a long burst.
    private const int MaxBatch = 512;

    private readonly ConcurrentQueue<object> _commands = [];
    private object? _current;
    private bool _isSent;

    public void Add(object command)
    {
        _commands.Enqueue(command);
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
