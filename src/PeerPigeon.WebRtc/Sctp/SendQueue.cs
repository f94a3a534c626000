namespace PeerPigeon.WebRtc;

/// <summary>The per-stream queues of unsent messages, served round-robin, one message at a time.</summary>
internal sealed class SendQueue(SctpOptions options, AssociationContext context, SendBuffer buffer, SctpStatistics statistics)
{
    private readonly Dictionary<ushort, OutStream> _streams = [];
    private OutStream? _lastUsed;
    private OutStream? _readyHead;
    private OutStream? _readyTail;

    /// <summary>The message whose fragments are going out: they need TSNs in a row.</summary>
    public OutMessage? Current { get; private set; }

    /// <summary>Streams that have sent what was queued before their reset.</summary>
    public List<OutStream> DueResets { get; } = [];

    public bool IsEmpty => Current is null && _readyHead is null;

    /// <summary>Whether no message follows; reset markers do not count.</summary>
    public bool HasNoMessage => Current is null && _readyHead is null or { Head.IsReset: true };

    /// <summary>Queues a message; see <see cref="SctpAssociation.TrySend"/>.</summary>
    public SctpSend TryAdd(long now, ushort id, uint ppid, ReadOnlyMemory<byte> bytes, in SctpDelivery delivery, IDisposable? owner)
    {
        if (bytes.Length > options.RemoteMaxMessageBytes)
            return SctpSend.TooLarge;
        if (buffer.IsFullFor(bytes.Length) && ppid != PayloadProtocol.Dcep)
        {
            buffer.OnRefused();
            return SctpSend.Full;
        }

        if (Find(id) is not { } stream)
            return SctpSend.Closed;
        OutMessage message = buffer.Rent();
        message.Stream = stream;
        message.Bytes = bytes;
        message.Owner = owner;
        message.Ppid = ppid;
        message.Unordered = delivery.Unordered;
        message.Outstanding = bytes.Length;
        bool mayGiveUp = context.Peer.Tag == 0 || context.Peer.ForwardTsn;
        message.MaxRetransmits = mayGiveUp ? delivery.MaxRetransmits ?? int.MaxValue : int.MaxValue;
        message.ExpiresAt = mayGiveUp && delivery.LifetimeMilliseconds is { } lifetime ? now + (lifetime * 1000L) : Deadline.None;
        buffer.Add(message);
        stream.Enqueue(message);
        MakeReady(stream);
        return SctpSend.Sent;
    }

    /// <summary>Finds the message whose next bytes go out: the one begun, or the next stream's first.</summary>
    public OutMessage? Next(long now)
    {
        while (Current is null && _readyHead is { } stream)
        {
            _readyHead = stream.NextReady;
            stream.NextReady = null;
            stream.IsReady = false;
            OutMessage message = stream.Dequeue();
            if (message.IsReset)
            {
                buffer.Recycle(message);
                BeginReset(stream);
                continue;
            }

            MakeReady(stream);
            if (message.ExpiresAt <= now)
            {
                statistics.MessagesAbandoned++;
                buffer.Settle(message, message.Outstanding);
                continue;
            }

            if (!message.Unordered)
                message.Ssn = stream.NextSsn++;
            Current = message;
        }

        return Current;
    }

    /// <summary>The next bytes of the message begun are in a packet.</summary>
    public void Take(int bytes)
    {
        OutMessage message = Current!;
        message.Fragmented += bytes;
        statistics.BytesSent += bytes;
        if (message.Unsent > 0)
            return;
        Current = null;
    }

    /// <summary>Discards the unsent part of an abandoned message.</summary>
    public void Drop(OutMessage message)
    {
        if (Current == message)
            Current = null;
        if (message.Unsent > 0)
            buffer.Settle(message, message.Unsent);
    }

    /// <summary>Has a stream reset once what is queued on it has gone out.</summary>
    /// <returns>False if there is no such stream.</returns>
    public bool TryReset(ushort id)
    {
        if (Find(id) is not { } stream)
            return false;
        if (stream.Head is null && Current?.Stream != stream && !stream.IsResetting)
        {
            BeginReset(stream);
            return true;
        }

        OutMessage mark = buffer.Rent();
        mark.Stream = stream;
        mark.IsReset = true;
        stream.Enqueue(mark);
        MakeReady(stream);
        return true;
    }

    /// <summary>A stream was reset: what is queued on it since may go out.</summary>
    public void Restart(OutStream stream)
    {
        stream.IsResetting = false;
        stream.NextSsn = 0;
        if (stream is { Head: null, Buffered: 0 } && _streams.Remove(stream.Id) && _lastUsed == stream)
            _lastUsed = null;
        MakeReady(stream);
    }

    /// <summary>Frees everything.</summary>
    public void Clear()
    {
        Current?.Owner?.Dispose();
        foreach (OutStream stream in _streams.Values)
        {
            while (stream.Head is not null)
                stream.Dequeue().Owner?.Dispose();
        }

        _streams.Clear();
        _lastUsed = _readyHead = _readyTail = null;
        Current = null;
    }

    private OutStream? Find(ushort id)
    {
        if (_lastUsed?.Id == id)
            return _lastUsed;
        if (!_streams.TryGetValue(id, out OutStream? stream))
        {
            if (_streams.Count >= options.StreamStates || (context.Peer.Tag != 0 && id >= context.Peer.InStreams))
                return null;
            _streams.Add(id, stream = new(id));
        }

        return _lastUsed = stream;
    }

    private void BeginReset(OutStream stream)
    {
        stream.IsResetting = true;
        DueResets.Add(stream);
    }

    private void MakeReady(OutStream stream)
    {
        if (stream.IsReady || stream.IsResetting || stream.Head is null)
            return;
        stream.IsReady = true;
        if (_readyHead is null)
            _readyHead = stream;
        else
            _readyTail!.NextReady = stream;
        _readyTail = stream;
    }
}
