using PeerPigeon.Protocol;
using static PeerPigeon.Protocol.SessionMessage;

namespace PeerPigeon.Actors;

// The part that the session's actor uses.
internal sealed partial class Tunnel
{
    private long _credit = InitialWindow;       // what this end may still send
    private int _allowance = InitialWindow;     // what the other end may
    private bool _hasSentFirst, _hasSentFinish;

    public required bool IsIncoming { get; init; }

    /// <summary>Takes the next message to send, if any. After null, the tunnel signals when it has more.</summary>
    /// <param name="scratch">Holds the bytes of a data message until the next call.</param>
    public SessionMessage? TakeNext(byte[] scratch)
    {
        lock (_gate)
        {
            SessionMessage? next = _isDetached ? null : !_hasSentFirst ? TakeFirst() : IsV030 ? TakeFrame() : TakeStreamMessage(scratch);
            _isSignalled = next is not null;
            return next;
        }
    }

    /// <returns>False if the other end has sent more than it may.</returns>
    public bool OnData(ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            if (IsV030 ? _incoming.Count > 2 * MaxFramedBytes : _hasPeerFinished || (_allowance -= bytes.Length) < 0)
                return false;
            if (_isDisposed)
                Signal();
            else if (IsV030)
                AddFrame(_incoming, bytes);
            else
                _incoming.Add(bytes);
            _readable.Set();
            return true;
        }
    }

    /// <returns>Whether bytes are waiting for the credit.</returns>
    public bool OnCredit(int bytes)
    {
        lock (_gate)
        {
            _credit += bytes;
            return _outgoing.Count > 0;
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
            (_isDetached, _error) = (true, _error ?? error);
            _hasPeerFinished |= _error is null;
            _outgoing.Clear();
            _ended.TrySetResult();
            OnChanged();
        }
    }

    private SessionMessage TakeFirst()
    {
        _hasSentFirst = true;
        return IsV030 ? new TunnelOpen(id, service) : IsIncoming ? new TunnelCredit(id, 0) : new TunnelConnect(id, service);
    }

    private SessionMessage? TakeStreamMessage(byte[] scratch)
    {
        if (_grant > 0)
        {
            TunnelCredit credit = new(id, _grant);
            (_allowance, _grant) = (_allowance + _grant, 0);
            return credit;
        }

        if (_outgoing.Count > 0 && _credit > 0)
        {
            int length = _outgoing.Take(scratch.AsSpan(0, (int)Math.Min(_credit, scratch.Length)));
            _credit -= length;
            if (_outgoing.Count <= SendBufferBytes / 2)
                _writable.Set();
            return new TunnelData(id, scratch.AsMemory(0, length));
        }

        // Akka.Remote always reads, so its last frames can wait for credit.
        if (_reset is not null)
            return _outgoing.Count == 0 || service != ServiceNames.Remoting ? _reset : null;
        if (_outgoing.Count > 0)
            return _isDisposed && _allowance == 0 ? new TunnelReset(id, MeshErrors.StreamAborted, "it was closed while neither end was reading") : null;
        if (_isDisposed)
            return new TunnelClose(id);
        if (!_hasFinished || _hasSentFinish)
            return null;
        _hasSentFinish = true;
        return new TunnelFinish(id);
    }
}
