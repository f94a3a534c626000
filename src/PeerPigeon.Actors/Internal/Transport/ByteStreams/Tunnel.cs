using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using PeerPigeon.Protocol;
using static PeerPigeon.Protocol.SessionMessage;

namespace PeerPigeon.Actors;

/// <summary>
/// A duplex byte stream inside a session. It has its own flow control, so a stalled reader holds up nothing else. This part is what the application
/// uses, from any thread.
/// </summary>
/// <param name="session">The session, which only its actor touches.</param>
/// <param name="id">The tunnel's number in that session.</param>
/// <param name="service">What it is connected to.</param>
/// <param name="budget">Has counted this tunnel, until both the session and the application are done with it.</param>
internal sealed partial class Tunnel(Session session, long id, string service, TunnelBudget budget)
{
    /// <summary>The bytes that each end may send before it has received any credit.</summary>
    public const int InitialWindow = 64 * 1024;

    private const int MaxWindow = 2 * 1024 * 1024, SendBufferBytes = 128 * 1024, MaxFramedBytes = 4 * 1024 * 1024;

    // A reader that takes a quarter of the window within this time may be limited by it.
    private static readonly TimeSpan GrowthInterval = TimeSpan.FromMilliseconds(400);

    private readonly Lock _gate = new();
    private readonly ByteQueue _incoming = new(), _outgoing = new();
    private readonly AsyncSignal _readable = new(), _writable = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile MeshException? _error;
    private TunnelReset? _reset;
    private TimeSpan _grantedAt = session.Now;
    private int _window = InitialWindow, _consumed, _grant;
    private bool _hasFinished, _hasPeerFinished, _isDisposed, _isSignalled, _isDetached, _isReleased;

    public long Id => id;

    public string Service => service;

    /// <summary>The proven id of the other end.</summary>
    public PeerId Peer => session.Peer;

    public NetworkName Network => session.Transport.Network;

    /// <summary>The name that the other end claims, if it has one.</summary>
    public string? PeerName { get; init; }

    /// <summary>Completes when nothing more can be written: the other end has closed, or the tunnel is broken.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Why the tunnel is broken; otherwise null.</summary>
    public MeshException? Error => _error;

    /// <returns>0 only at the clean end, or for an empty buffer once data is there.</returns>
    /// <exception cref="IOException">The tunnel broke before its end. What had arrived is read first.</exception>
    [SuppressMessage("ApiDesign", "RS0030", Justification = "The signal has chosen the scheduler.")]
    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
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
            cancel.ThrowIfCancellationRequested();
            Task changed;
            lock (_gate)
            {
                ThrowIfUnusable();
                if (_hasFinished)
                    throw new InvalidOperationException("the writes of this stream have been completed");
                if (_isDetached)
                    throw Broken(new(MeshErrors.StreamAborted, "the other end has closed it"));
                int length = Math.Clamp(SendBufferBytes - _outgoing.Count, 0, bytes.Length);
                _outgoing.Add(bytes.Span[..length]);
                Signal();
                bytes = bytes[length..];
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

    /// <summary>Ends both directions cleanly, behind the queued bytes.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _incoming.Clear();
            OnChanged();
        }
    }

    /// <summary>Breaks the tunnel at both ends, unless it has been closed.</summary>
    /// <param name="error">The error that is reported to both ends.</param>
    /// <param name="sendsQueued">Whether the queued bytes precede it, as far as the other end has room for them.</param>
    public void Abort(MeshException error, bool sendsQueued)
    {
        lock (_gate)
        {
            if (_isDisposed || _error is not null)
                return;
            (_error, _reset) = (error, new(id, error.Code, error.Message));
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

    private IOException Broken(MeshException cause) => new($"the stream of '{service}' with {MemberLabel.Of(Peer, PeerName)} is broken: {cause.Message}", cause);

    private void ThrowIfUnusable()
    {
        if (_error is { } error)
            throw Broken(error);
        ObjectDisposedException.ThrowIf(_isDisposed, typeof(ServiceStream));
    }

    private int Consume(int bytes)
    {
        _consumed += bytes;
        if (_consumed < _window / 4 || IsV030 || Ended.IsCompleted)
            return bytes;
        TimeSpan now = session.Now;
        bool grows = _window < MaxWindow && _incoming.Count < _window / 2 && now - _grantedAt < GrowthInterval
            && budget.TryGrow(Peer, _window, session.Transport.Mesh.Settings.Services);
        (_grant, _window) = (_grant + _consumed + (grows ? _window : 0), grows ? 2 * _window : _window);
        (_consumed, _grantedAt) = (0, now);
        Signal();
        return bytes;
    }

    private void OnChanged()
    {
        _readable.Set();
        _writable.Set();
        Signal();
        if (!_isDetached || !_isDisposed || _isReleased)
            return;
        _isReleased = true;
        budget.Remove(Peer, _window - InitialWindow);
    }

    private void Signal()
    {
        if (!_isSignalled && !_isDetached)
            session.Transport.Actor.Tell(new SessionProtocol.TunnelWritten(session, this), ActorRefs.NoSender);
        _isSignalled = true;
    }
}
