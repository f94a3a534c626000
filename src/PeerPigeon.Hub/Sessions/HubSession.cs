using Akka.Actor;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>
/// The state of one client socket, shared by the socket's reader and the hub's actors. Session state and cleanup are tied to this object, never to
/// the peer id, which a later socket may reuse.
/// </summary>
internal sealed class HubSession(IHubSocket socket, int unhandledLimit) : IHubSession
{
    private readonly Lock _attaching = new();
    private List<object>? _early = [];
    private IActorRef? _actor;
    private IActorRef? _probeObserver;
    private TaskCompletionSource? _reader;
    private int _unhandled;
    private int _wakeBelow;
    private bool _paused;
    private bool _finished;
    private bool _active;
    private bool _isClientClosed;

    public IHubSocket Socket { get; } = socket;

    /// <summary>Read at the start: the web server reuses a request's context once its connection has ended.</summary>
    public string? RemoteAddress { get; } = socket.RemoteAddress;

    /// <summary>Distinguishes sessions with the same id in messages between processes.</summary>
    public long Number { get; init; }

    /// <summary>Whether this is a placeholder for a session whose socket is at another process of the hub.</summary>
    public bool IsRemote { get; init; }

    /// <summary>Its actor is gone, or it never had one.</summary>
    public bool IsFinished => Volatile.Read(ref _finished);

    /// <summary>Whether the client has closed its socket. Set at once, before the session actor notifies the hub actor.</summary>
    public bool IsClientClosed => Volatile.Read(ref _isClientClosed);

    /// <summary>The peer id from the query string; set by the hub before any other actor sees the session.</summary>
    public PeerId Peer { get; set; }

    /// <summary>The ticket for entering networks; null if all are open.</summary>
    public AdmissionTicket? Ticket { get; init; }

    /// <summary>The lease that counts the connection against its address; null if it is not counted.</summary>
    public ConnectionLease? Lease { get; init; }

    public IActorRef Actor => _actor ?? throw new InvalidOperationException($"session of {Peer} has no actor yet");

    /// <summary>How many more messages the reader may batch before it must pass them on.</summary>
    public int RemainingCapacity => Volatile.Read(ref _paused) ? 0 : unhandledLimit - Volatile.Read(ref _unhandled);

    /// <summary>Whether every message is handled, and the next one may be read.</summary>
    public bool IsDrained => HasFewer(1);

    /// <summary>Whether a rate limit holds the reader back.</summary>
    public bool IsPaused => Volatile.Read(ref _paused);

    public ValueTask OnMessageAsync(ReadOnlyMemory<byte> utf8, bool isBinary)
    {
        OnMessages([utf8.ToArray()]);
        return MayReadAsync();
    }

    /// <summary>Passes on a batch of received messages. The session takes ownership of the list and its arrays.</summary>
    public void OnMessages(List<byte[]> messages)
    {
        Interlocked.Add(ref _unhandled, messages.Count);
        Post(new SessionProtocol.Received(messages));
    }

    /// <summary>Completes when the next message may be read.</summary>
    public ValueTask MayReadAsync() => HasFewer(unhandledLimit) ? ValueTask.CompletedTask : new(WaitAsync(unhandledLimit - (unhandledLimit / 2)));

    /// <summary>Like <see cref="MayReadAsync"/>, but also waits until every message is handled.</summary>
    public ValueTask DrainAsync() => IsDrained ? ValueTask.CompletedTask : new(WaitAsync(1));

    public void OnActivity()
    {
        if (!Volatile.Read(ref _active))
            Volatile.Write(ref _active, true);
        if (Volatile.Read(ref _probeObserver) is not null && Interlocked.Exchange(ref _probeObserver, null) is { } hub)
            hub.Tell(new HubProtocol.Responded(this));
    }

    public void OnTooLarge() => Post(SessionProtocol.TooLarge.Instance);

    public void OnTooSlow() => Post(SessionProtocol.TooSlow.Instance);

    /// <summary>The client has closed its side. Called before the close frame is answered, because the client may then reconnect at once.</summary>
    public void OnClientClosed()
    {
        Volatile.Write(ref _isClientClosed, true);
        Lease?.Release();
    }

    public void OnClosed(int? code, string reason)
    {
        OnClientClosed();
        Post(new SessionProtocol.SocketClosed(reason));
    }

    /// <summary>Whether any byte arrived since the last call.</summary>
    public bool TakeActivity() => Interlocked.Exchange(ref _active, false);

    /// <summary>Pings the client; the next byte that arrives is reported to <paramref name="hub"/>, once.</summary>
    public void Probe(IActorRef hub)
    {
        Volatile.Write(ref _probeObserver, hub);
        Socket.Ping();
    }

    /// <summary>Queues a frame for the client, from any thread; a client that reads too slowly is dropped.</summary>
    public void Send(ReadOnlyMemory<byte> utf8)
    {
        if (Socket.TrySend(utf8) == SendOutcome.Full)
            Post(SessionProtocol.Overrun.Instance);
    }

    /// <summary>Attaches the session's actor, and sends it the messages buffered so far.</summary>
    public void Attach(IActorRef actor)
    {
        lock (_attaching)
        {
            foreach (object message in _early ?? [])
                actor.Tell(message);
            _early = null;
            Volatile.Write(ref _actor, actor);
        }
    }

    /// <summary>Closes a socket that gets no actor, and discards its messages.</summary>
    public void Refuse(int code, string reason)
    {
        lock (_attaching)
            _early = null;
        Finish();
        Socket.Close(code, reason);
    }

    /// <summary>Marks messages as handled, so that the reader may continue unless it is paused.</summary>
    public void Handled(int messages = 1)
    {
        Interlocked.Add(ref _unhandled, -messages);
        WakeReader();
    }

    /// <summary>Nothing more is read until <see cref="Resume"/>.</summary>
    public void Pause() => Volatile.Write(ref _paused, true);

    /// <summary>Ends a pause.</summary>
    public void Resume()
    {
        Volatile.Write(ref _paused, false);
        WakeReader();
    }

    /// <summary>Called when the actor has stopped. Further messages are discarded, and a waiting reader is released to observe the close.</summary>
    public void Finish()
    {
        Volatile.Write(ref _finished, true);
        WakeReader();
    }

    private bool HasFewer(int messages) =>
        Volatile.Read(ref _finished) || (!Volatile.Read(ref _paused) && Volatile.Read(ref _unhandled) < messages);

    // The waiter is stored before the condition is checked again, so that no wake-up is lost. WakeReader enforces that order.
    private Task WaitAsync(int wakeBelow)
    {
        Volatile.Write(ref _wakeBelow, wakeBelow);
        TaskCompletionSource reader = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _reader, reader);
        WakeReader();
        return reader.Task;
    }

    // A waiting reader resumes once half of the messages are handled, because waking it for each would cost more than handling one.
    // The reader stores its waiter, other threads store the state that it waits for, and each then reads the other's value. Without the barrier both
    // could read before their own store is visible, and the wake-up would be lost.
    private void WakeReader()
    {
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref _reader) is { } reader && HasFewer(Volatile.Read(ref _wakeBelow))
            && Interlocked.CompareExchange(ref _reader, null, reader) == reader)
            reader.TrySetResult();
    }

    // Before the hub has made the actor, messages wait here, at most `unhandledLimit` of them.
    private void Post(object message)
    {
        if (Volatile.Read(ref _finished))
            return;
        if (Volatile.Read(ref _actor) is { } actor)
        {
            actor.Tell(message);
            return;
        }

        lock (_attaching)
        {
            if (_actor is not null)
                _actor.Tell(message);
            else
                _early?.Add(message);
        }
    }
}
