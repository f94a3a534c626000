using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Protocol.SessionMessage;

namespace PeerPigeon.Actors.Sessions;

// The part that the session's actor uses.
internal sealed partial class Tunnel
{
    private long _credit = InitialWindow;       // what this end may still send
    private int _allowance = InitialWindow;     // what the other end may
    private long _acknowledged;
    private bool _hasSentFirst, _hasSentFinish, _hasSentClose, _hasDroppedBytes;

    public required bool IsIncoming { get; init; }

    /// <summary>On the client: called once, with whether the server has accepted the tunnel or failed to.</summary>
    public Action<bool>? Answered { get; init; }

    /// <summary>The members among which the client has chosen this one, or null if it asked for this one.</summary>
    public To? Selection { get; init; }

    /// <summary>Whether the application has closed it, and written bytes still wait for the other end.</summary>
    public bool IsLingering
    {
        get
        {
            lock (_gate)
                return IsClosing && !IsDelivered;
        }
    }

    /// <summary>Whether <see cref="CloseAsync"/> waits.</summary>
    public bool IsCloseAwaited => Volatile.Read(ref _isCloseAwaited);

    /// <summary>Takes the next message to send, if any. After null, the tunnel signals when it has more.</summary>
    /// <param name="scratch">Holds the bytes of a data message until the next call.</param>
    /// <param name="maxBytes">The most that it may carry.</param>
    public SessionMessage? TakeNext(byte[] scratch, int maxBytes)
    {
        lock (_gate)
        {
            SessionMessage? next = _isDetached || _hasSentClose ? null
                : !_hasSentFirst ? TakeFirst() : TakeStreamMessage(scratch, maxBytes);
            _isSignalled = next is not null;
            return next;
        }
    }

    /// <summary>Whether more than this many bytes wait, and no opening or credit precedes them.</summary>
    public bool HasOnlyDataBeyond(int bytes)
    {
        lock (_gate)
            return _hasSentFirst && _grant == 0 && _outgoing.Count > bytes;
    }

    /// <returns>False if the other end has sent more than it may.</returns>
    public bool OnData(ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            if (!TryAdmit(bytes.Length))
                return false;
            if (_isDisposed)
                Signal();
            else
                _incoming.Add(bytes);
            if (!_isDisposed)
                _activeAt = session.Now;
            ChargeBuffer();
            _readable.Set();
            return true;
        }
    }

    /// <returns>Whether something has waited for the credit.</returns>
    public bool OnCredit(int bytes)
    {
        lock (_gate)
        {
            _credit += bytes;
            if (!IsIncoming && !_isAccepted)
            {
                _isAccepted = true;
                Answered?.Invoke(true);
            }

            return _outgoing.Count > 0 || IsClosing;
        }
    }

    /// <summary>The other member has acknowledged this many further bytes.</summary>
    /// <returns>Whether the session has kept the tunnel only for them.</returns>
    public bool OnAcknowledged(int bytes)
    {
        lock (_gate)
        {
            _acknowledged += bytes;
            _activeAt = session.Now;
            if (IsClosing && IsDelivered)
                _writable.Set();
            return _hasSentClose && IsDelivered;
        }
    }

    public void OnFinish()
    {
        lock (_gate)
        {
            _hasPeerFinished = _error is null;
            _readable.Set();
        }
    }

    /// <summary>The session has dropped the tunnel.</summary>
    /// <param name="error">Null after a clean close.</param>
    public void Detach(MeshException? error)
    {
        lock (_gate)
        {
            if (error is not null && !_isAccepted)
                Answered?.Invoke(false);
            bool isLossUnreported = IsLingering && !_isCloseAwaited && !_isFailureKnown;
            if (error is { Code: MeshErrors.PeerUnreachable } && isLossUnreported)
                ReportLoss?.Invoke($"the last bytes of a closed stream may not have arrived: {error.Message}");
            _isDetached = true;
            _error ??= error;
            _hasDroppedBytes = _outgoing.Count > 0;
            _hasPeerFinished |= _error is null;
            _outgoing.Clear();
            _ended.TrySetResult();
            OnChanged();
        }
    }

    private SessionMessage? TakeFirst()
    {
        if (IsIncoming && !_isAccepted)
            return _reset;
        _hasSentFirst = true;
        return IsIncoming ? new TunnelCredit(id, 0) : new TunnelConnect(id, service);
    }

    private bool TryAdmit(int bytes)
    {
        if (_hasPeerFinished)
            return false;

        _allowance -= bytes;
        return _allowance >= 0;
    }

    private SessionMessage? TakeStreamMessage(byte[] scratch, int maxBytes)
    {
        if (_grant > 0)
        {
            TunnelCredit credit = new(id, _grant);
            _allowance += _grant;
            _grant = 0;
            return credit;
        }

        if (_outgoing.Count > 0 && _credit > 0)
        {
            int length = _outgoing.Take(scratch.AsSpan(0, (int)Math.Min(_credit, maxBytes)));
            _credit -= length;
            if (_outgoing.Count <= SendBufferBytes / 2)
                _writable.Set();
            return new TunnelData(id, scratch.AsMemory(0, length));
        }

        // Akka.Remote always reads, so its last frames can wait for credit.
        if (_reset is not null)
            return _outgoing.Count == 0 || service != ServiceNames.Remoting ? _reset : null;
        if (_outgoing.Count > 0)
        {
            bool isDeadlocked = _isDisposed && _allowance == 0;
            return isDeadlocked ? new TunnelReset(id, MeshErrors.StreamAborted, "it was closed while neither end was reading") : null;
        }

        // A server that has received the close could no longer refuse the tunnel.
        _hasSentClose = IsClosing && (_isAccepted || _written == 0);
        if (_hasSentClose)
            return new TunnelClose(id);
        if (!(_hasFinished || IsClosing) || _hasSentFinish)
            return null;
        _hasSentFinish = true;
        return new TunnelFinish(id);
    }
}
