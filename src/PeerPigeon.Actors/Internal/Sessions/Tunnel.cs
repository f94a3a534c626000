using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>A two-way, ordered stream of binary messages inside a session. It never skips a message; it closes instead. Thread-safe.</summary>
/// <param name="session">The session, which only its actor touches.</param>
/// <param name="id">The tunnel's number in that session.</param>
/// <param name="actor">The actor that runs the session.</param>
internal sealed class Tunnel(Session session, long id, IActorRef actor)
{
    private const int MaxQueuedBytes = 4 * 1024 * 1024, MessageOverhead = 32, MaxEarlyMessages = 16;

    private readonly Lock _writing = new(), _reading = new();
    private readonly Queue<ReadOnlyMemory<byte>> _outgoing = [];
    private readonly List<ReadOnlyMemory<byte>?> _early = [];
    private Action<ReadOnlyMemory<byte>?>? _reader;
    private long _queuedBytes;
    private bool _isSignalled;
    private bool _isClosed;

    public long Id => id;

    /// <summary>The proven id of the other end.</summary>
    public PeerId Peer => session.Peer;

    /// <summary>Starts reading. The reader gets each message and finally null. It runs on an actor, so it must neither block nor throw.</summary>
    public void Start(Action<ReadOnlyMemory<byte>?> reader)
    {
        lock (_reading)
        {
            _early.ForEach(_reader = reader);
            _early.Clear();
        }
    }

    /// <returns>False if the queue is full or the tunnel is closed.</returns>
    public bool TryWrite(ReadOnlyMemory<byte> message)
    {
        lock (_writing)
        {
            if (_isClosed || _queuedBytes >= MaxQueuedBytes)
                return false;
            _outgoing.Enqueue(message);
            _queuedBytes += message.Length + MessageOverhead;
            Signal();
            return true;
        }
    }

    /// <summary>Closes both directions after the queued messages have been sent.</summary>
    public void Close()
    {
        lock (_writing)
        {
            if (!_isClosed)
                Signal();
            _isClosed = true;
        }
    }

    /// <summary>For the session: takes the next message to send, if any.</summary>
    public SessionMessage? TakeNext()
    {
        lock (_writing)
        {
            _isSignalled = _outgoing.TryDequeue(out ReadOnlyMemory<byte> message);
            if (!_isSignalled)
                return _isClosed ? new SessionMessage.TunnelClose(id) : null;
            _queuedBytes -= message.Length + MessageOverhead;
            return new SessionMessage.TunnelData(id, message);
        }
    }

    /// <summary>For the session: passes a message to the reader, or null when the tunnel has ended.</summary>
    /// <returns>False if too many messages arrived before there was a reader.</returns>
    public bool Deliver(ReadOnlyMemory<byte>? message)
    {
        lock (_reading)
        {
            (_reader ?? _early.Add)(message);
            return _early.Count <= MaxEarlyMessages;
        }
    }

    private void Signal()
    {
        if (!_isSignalled)
            actor.Tell(new SessionProtocol.TunnelWritten(session), ActorRefs.NoSender);
        _isSignalled = true;
    }
}

/// <summary>Accepts the tunnels that members of the home network open for a protocol.</summary>
/// <param name="Protocol">The protocol's name.</param>
/// <param name="TryAccept">Takes or refuses a tunnel. It runs on an actor, so it must neither block nor throw.</param>
internal sealed record TunnelListener(string Protocol, Func<Tunnel, bool> TryAccept);
