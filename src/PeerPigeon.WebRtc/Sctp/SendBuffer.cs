namespace PeerPigeon.WebRtc;

/// <summary>
/// Accounts for queued and unacknowledged data against the send limit and the low-water mark, and pools message objects.
/// </summary>
internal sealed class SendBuffer(SctpOptions options, ISctpObserver observer)
{
    private const int SpareMessages = 1024;
    private const int SpareMessagesWhileIdle = 16;

    private readonly Stack<OutMessage> _spares = new();
    private bool _wasAboveLow;

    public long Bytes { get; private set; }

    public int Messages { get; private set; }

    /// <summary>Whether a message of <paramref name="bytes"/> exceeds the limit. An empty buffer accepts any size.</summary>
    public bool IsFullFor(int bytes) => (Bytes > 0 && Bytes + bytes > options.SendLimit) || Messages >= options.SendMessages;

    /// <summary>Records a refused send, so that the observer is notified when the buffer is low again.</summary>
    public void OnRefused() => _wasAboveLow = true;

    /// <summary>An empty message, to be filled and added.</summary>
    public OutMessage Rent() => _spares.TryPop(out OutMessage? message) ? message : new();

    public void Recycle(OutMessage message)
    {
        message.Clear();
        if (_spares.Count < SpareMessages)
            _spares.Push(message);
    }

    public void Add(OutMessage message)
    {
        Bytes += message.Outstanding;
        Messages++;
        message.Stream.Buffered += message.Outstanding;
        _wasAboveLow |= Bytes > options.BufferedLow;
    }

    /// <summary>Bytes of a message are done with: acknowledged in sequence, or dropped.</summary>
    public void Settle(OutMessage message, int bytes)
    {
        message.Outstanding -= bytes;
        message.Stream.Buffered -= bytes;
        Bytes -= bytes;
        if (message.Outstanding > 0)
            return;
        Messages--;
        message.Owner?.Dispose();
        Recycle(message);
    }

    public void NotifyIfLow()
    {
        if (!_wasAboveLow || Bytes > options.BufferedLow || Messages > options.SendMessages / 2)
            return;
        _wasAboveLow = false;
        observer.OnBufferedLow();
    }

    /// <summary>Releases unused memory.</summary>
    public void Trim()
    {
        if (_spares.Count <= SpareMessagesWhileIdle)
            return;
        _spares.Clear();
        _spares.TrimExcess();
    }

    public void Clear()
    {
        _spares.Clear();
        Bytes = 0;
        Messages = 0;
    }
}
