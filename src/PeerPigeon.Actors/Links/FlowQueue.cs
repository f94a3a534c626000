using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>The packets of one sender that wait for a link, and the sender's state in <see cref="LinkFlows"/>.</summary>
internal sealed class FlowQueue
{
    // A flow is sparse while its interactive packets stay below this rate and burst.
    private const int SparseBytesPerSecond = 4 * 1024, SparseBurstBytes = 8 * 1024;

    private readonly Queue<Packet> _packets = [];
    private double _credit = SparseBurstBytes;
    private MonotonicTime _creditedAt = MonotonicTime.Start;
    private int _interactive;

    public bool IsEmpty => _packets.Count == 0;

    public long Bytes { get; private set; }

    /// <summary>Whether an interactive packet waits. The packets before it share its priority, because it cannot overtake them.</summary>
    public bool IsInteractive => _interactive > 0;

    /// <summary>What the flow may still send in this round. A packet may overdraw it.</summary>
    public long Deficit { get; set; }

    /// <summary>How much of the first packet has been sent in fragments.</summary>
    public int Offset { get; set; }

    public Packet First => _packets.Peek();

    public void Add(Packet packet)
    {
        _packets.Enqueue(packet);
        Bytes += packet.Bytes.Length;
        _interactive += packet.Classes.HasFlag(TrafficClasses.Interactive) ? 1 : 0;
    }

    public Packet Remove()
    {
        Packet packet = _packets.Dequeue();
        Bytes -= packet.Bytes.Length;
        Offset = 0;
        _interactive -= packet.Classes.HasFlag(TrafficClasses.Interactive) ? 1 : 0;
        return packet;
    }

    /// <summary>Whether the first packet may be sent outside the round.</summary>
    public bool IsSparse(MonotonicTime now)
    {
        if (!IsInteractive)
            return false;
        _credit = Math.Min(_credit + ((now - _creditedAt).TotalSeconds * SparseBytesPerSecond), SparseBurstBytes);
        _creditedAt = now;
        return _credit > 0;
    }

    public void OnSentAhead(int bytes) => _credit -= bytes;

    /// <param name="Classes">What it carries.</param>
    /// <param name="Sender">The sender that waits for room, if any.</param>
    public readonly record struct Packet(ReadOnlyMemory<byte> Bytes, TrafficClasses Classes, SendFlow? Sender);
}
