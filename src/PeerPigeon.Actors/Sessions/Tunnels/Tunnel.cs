using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Protocol.SessionMessage;

namespace PeerPigeon.Actors.Sessions;

/// <summary>
/// A duplex byte stream inside a session. It has its own flow control, so a stalled reader holds up nothing else. This part is what the application
/// uses, from any thread.
/// </summary>
/// <remarks>
/// A clean end means that the writer has finished: a tunnel that is disposed during a write is aborted, and an accepted one is closed only when its
/// handler has returned. A closing tunnel stays in its session until its bytes are acknowledged, so that their loss can be reported.
/// </remarks>
/// <param name="session">The session, which only its actor touches.</param>
/// <param name="id">The tunnel's number in that session.</param>
/// <param name="service">What it is connected to.</param>
/// <param name="budget">Has counted this tunnel, until both the session and the application are done with it.</param>
internal sealed partial class Tunnel(Session session, long id, string service, TunnelBudget budget)
{
    /// <summary>The bytes that each end may send before it has received any credit.</summary>
    public const int InitialWindow = 64 * 1024;

    private const int MaxWindow = 2 * 1024 * 1024, SendBufferBytes = 128 * 1024, MaxFramedBytes = 4 * 1024 * 1024;

    // Bytes that are read and not yet granted again are missing from the window, which limits a long, fast line.
    private const int MaxGrantBytes = 128 * 1024;

    // A reader that takes a quarter of the window within this time may be limited by it.
    private static readonly TimeSpan GrowthInterval = TimeSpan.FromMilliseconds(400);

    private readonly Lock _gate = new();
    private readonly ByteQueue _incoming = new(), _outgoing = new();
    private readonly AsyncSignal _readable = new(), _writable = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile MeshException? _error;
    private TunnelReset? _reset;
    private MonotonicTime _grantedAt = session.Now;
    private MonotonicTime _activeAt = session.Now;
    private int _window = InitialWindow, _consumed, _grant, _charged;
    private long _written;
    private bool _hasFinished, _hasPeerFinished, _isDisposed, _isSignalled, _isDetached, _isReleased;
    private bool _isAccepted, _isHandlerRunning, _isWriteUnfinished, _isCloseAwaited, _isFailureKnown;
    private volatile bool _wasCancelled;

    public long Id => id;

    public string Service => service;

    /// <summary>The proven id of the other end.</summary>
    public PeerId Peer => session.Peer;

    public NetworkName Network => session.Transport.Network;

    /// <summary>The name that the other end claims, if it has one.</summary>
    public string? PeerName { get; init; }

    /// <summary>Reports written bytes that were lost after the application had closed the tunnel without waiting.</summary>
    public Action<string>? ReportLoss { get; init; }

    /// <summary>When bytes last arrived or were acknowledged, or the tunnel was opened or disposed.</summary>
    public MonotonicTime ActiveAt
    {
        get
        {
            lock (_gate)
                return _activeAt;
        }
    }

    public bool IsDisposed => Volatile.Read(ref _isDisposed);

    /// <summary>Completes when nothing more can be written: the other end has closed, or the tunnel is broken.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Why the tunnel is broken; otherwise null.</summary>
    public MeshException? Error => _error;

    private bool IsClosing => _isDisposed && !_isHandlerRunning;

    // A session also acknowledges the bytes of a tunnel that is going to be refused.
    private bool IsDelivered => _written == 0 || (_isAccepted && _acknowledged >= _written);

    /// <returns>0 only at the clean end, or for an empty buffer once data is there.</returns>
    /// <exception cref="IOException">The tunnel broke before its end. What had arrived is read first.</exception>
    [SuppressMessage("ApiDesign", "RS0030", Justification = "The signal has chosen the scheduler.")]
    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        while (true)
        {
            ThrowIfCancelled(cancel);
            Task changed;
            lock (_gate)
            {
                if (_incoming.Count > 0)
                    return Consume(_incoming.Take(buffer.Span));
                if (_hasPeerFinished && !_isDisposed)
                    return 0;
                ThrowIfUnusable();
                changed = _readable.WaitAsync(cancel);
            }

            await changed.ConfigureAwait(false);
        }
    }

    /// <summary>Completes when the bytes are queued.</summary>
    /// <exception cref="IOException">The other end has closed, or the tunnel is broken.</exception>
    [SuppressMessage("ApiDesign", "RS0030", Justification = "The signal has chosen the scheduler.")]
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        while (true)
        {
            ThrowIfCancelled(cancel);
            Task changed;
            lock (_gate)
            {
                ThrowIfUnusable();
                if (_hasFinished)
                    throw new InvalidOperationException("the writes of this stream have been completed");
                if (_isDetached)
                    throw Broken(new MeshException(MeshErrors.StreamAborted, "the other end has closed it"));
                int length = Math.Clamp(SendBufferBytes - _outgoing.Count, 0, bytes.Length);
                _outgoing.Add(bytes.Span[..length]);
                _written += length;
                Signal();
                bytes = bytes[length..];
                _isWriteUnfinished = !bytes.IsEmpty;
                if (bytes.IsEmpty)
                    return;
                changed = _writable.WaitAsync(cancel);
            }

            await changed.ConfigureAwait(false);
        }
    }

    /// <summary>For Akka.Remote, which cannot wait: queues a whole frame behind its length, in four bytes.</summary>
    /// <returns>False if the queue is full or the tunnel has ended.</returns>
    public bool TryWriteFrame(ReadOnlySpan<byte> frame)
    {
        lock (_gate)
        {
            if (_isDisposed || Ended.IsCompleted || _outgoing.Count >= MaxFramedBytes)
                return false;
            AddFrame(_outgoing, frame);
            Signal();
            return true;
        }
    }

    /// <summary>Ends this direction behind the queued bytes.</summary>
    public void CompleteWrites()
    {
        lock (_gate)
        {
            _hasFinished = true;
            OnChanged();
        }
    }

    /// <summary>On the server: accepts the tunnel. Until then an abort refuses it, and the client can go elsewhere.</summary>
    public void Accept()
    {
        lock (_gate)
        {
            _isAccepted = true;
            Signal();
        }
    }

    /// <summary>Postpones a clean close until <see cref="EndHandler"/>, because a handler also disposes its stream when it throws.</summary>
    public void BeginHandler()
    {
        lock (_gate)
            _isHandlerRunning = true;
    }

    public void EndHandler()
    {
        lock (_gate)
        {
            Close();
            _isHandlerRunning = false;
        }
    }

    /// <summary>Ends both directions behind the queued bytes: cleanly, unless a write was cancelled halfway or is still running.</summary>
    public void Close()
    {
        lock (_gate)
        {
            if (_isWriteUnfinished && !_hasFinished && !_isDetached)
            {
                _isFailureKnown = true;
                Abort(new MeshException(MeshErrors.StreamAborted, "it was closed in the middle of a write"), sendsQueued: true);
            }

            if (!_isDisposed)
            {
                _isDisposed = true;
                _activeAt = session.Now;
            }

            _incoming.Clear();
            ChargeBuffer();
            OnChanged();
        }
    }

    /// <summary>Closes the tunnel, and waits until the other member has the written bytes.</summary>
    /// <remarks>A handler does not wait, nor does a caller that has cancelled its last read or write, because its timeout has passed.</remarks>
    /// <exception cref="IOException">They may not have arrived, and no read or write has reported that.</exception>
    [SuppressMessage("ApiDesign", "RS0030", Justification = "The signal has chosen the scheduler.")]
    public async ValueTask CloseAsync()
    {
        Close();
        while (true)
        {
            Task changed;
            lock (_gate)
            {
                bool callerDoesNotWait = _isHandlerRunning || _wasCancelled;
                if (IsDelivered || _isFailureKnown || callerDoesNotWait)
                    return;
                if (_error is not null || _hasDroppedBytes)
                    throw Broken(_error ?? new(MeshErrors.StreamAborted, "the other end has not read all bytes"));
                if (_isDetached)
                    return;
                _isCloseAwaited = true;
                changed = _writable.WaitAsync(CancellationToken.None);
            }

            await changed.ConfigureAwait(false);
        }
    }

    /// <summary>Breaks the tunnel at both ends, unless it has been closed.</summary>
    /// <param name="error">The error that is reported to both ends.</param>
    /// <param name="sendsQueued">Whether the queued bytes precede it, as far as the other end has room for them.</param>
    public void Abort(MeshException error, bool sendsQueued)
    {
        lock (_gate)
        {
            if (IsClosing || _error is not null)
                return;
            _error = error;
            _reset = new(id, error.Code, error.Message);
            _isFailureKnown |= !sendsQueued;
            if (!sendsQueued)
                _outgoing.Clear();
            _ended.TrySetResult();
            OnChanged();
        }
    }

    private static void AddFrame(ByteQueue queue, ReadOnlySpan<byte> frame)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, frame.Length);
        queue.Add(length);
        queue.Add(frame);
    }

    private IOException Broken(MeshException cause)
    {
        _isFailureKnown = true;
        return new($"the stream of '{service}' with {MemberLabel.Of(Peer, PeerName)} is broken: {cause.Message}", cause);
    }

    private void ThrowIfCancelled(CancellationToken cancel)
    {
        bool isCancelled = cancel.IsCancellationRequested;
        _wasCancelled = isCancelled;
        if (isCancelled)
            throw new OperationCanceledException(cancel);
    }

    private void ThrowIfUnusable()
    {
        if (_error is { } error)
            throw Broken(error);
        ObjectDisposedException.ThrowIf(_isDisposed, typeof(Stream));
    }

    private int Consume(int bytes)
    {
        _consumed += bytes;
        ChargeBuffer();
        if (_consumed < Math.Min(_window / 4, MaxGrantBytes) || Ended.IsCompleted)
            return bytes;
        MonotonicTime now = session.Now;
        int growth = _incoming.Count < _window / 2 && now - _grantedAt < GrowthInterval ? Math.Min(_window, MaxWindow - _window) : 0;
        int change = budget.Resize(Peer, growth, spare: Math.Min(_consumed, _window - InitialWindow), session.Transport.Mesh.Settings.Services);
        _grant += _consumed + change;
        _window += change;
        _consumed = 0;
        _grantedAt = now;
        Signal();
        return bytes;
    }

    private void ChargeBuffer()
    {
        int bytes = Math.Max(0, _incoming.Count - InitialWindow);
        if (bytes != _charged)
            budget.OnBuffered(Peer, bytes - _charged);
        _charged = bytes;
    }

    private void OnChanged()
    {
        _readable.Set();
        _writable.Set();
        Signal();
        if (!_isDetached || !_isDisposed || _isReleased)
            return;
        _isReleased = true;
        budget.Remove(Peer, service, _window - InitialWindow);
    }

    private void Signal()
    {
        if (!_isSignalled && !_isDetached)
            session.Transport.Actor.Tell(new SessionProtocol.TunnelWritten(session, this), ActorRefs.NoSender);
        _isSignalled = true;
    }
}
