namespace PeerPigeon.WebRtc;

/// <summary>An outgoing message, or a marker for a stream reset in a stream's queue. Instances are pooled.</summary>
internal sealed class OutMessage
{
    public OutStream Stream = null!;
    public OutMessage? Next;
    public ReadOnlyMemory<byte> Bytes;
    public IDisposable? Owner;
    public uint Ppid;
    public ushort Ssn;
    public bool IsReset;
    public bool Unordered;
    public int MaxRetransmits;
    public long ExpiresAt;

    /// <summary>Bytes that have a TSN.</summary>
    public int Fragmented;

    /// <summary>Bytes that neither the peer has acknowledged in sequence nor this side has dropped.</summary>
    public int Outstanding;

    /// <summary>Bytes that have no TSN yet.</summary>
    public int Unsent => Bytes.Length - Fragmented;

    public void Clear()
    {
        Stream = null!;
        Next = null;
        Bytes = default;
        Owner = null;
        Fragmented = 0;
        Outstanding = 0;
        IsReset = false;
    }
}

/// <summary>An outbound SCTP stream: its message queue, its next sequence number, and its link in the list of ready streams.</summary>
internal sealed class OutStream(ushort id)
{
    public readonly ushort Id = id;
    public OutMessage? Head;
    public OutStream? NextReady;
    public ushort NextSsn;
    public bool IsReady;

    /// <summary>A stream reset is in progress. Nothing is sent until the other side has answered it.</summary>
    public bool IsResetting;

    /// <summary>Payload bytes queued or unacknowledged.</summary>
    public long Buffered;

    private OutMessage? _tail;

    public void Enqueue(OutMessage message)
    {
        if (Head is null)
            Head = message;
        else
            _tail!.Next = message;
        _tail = message;
    }

    public OutMessage Dequeue()
    {
        OutMessage message = Head!;
        Head = message.Next;
        message.Next = null;
        return message;
    }
}
