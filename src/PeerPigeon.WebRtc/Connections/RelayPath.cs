using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace PeerPigeon.WebRtc;

/// <summary>A connection's channel on the packet relay. Moves incoming packets to the endpoint's thread.</summary>
internal sealed class RelayPath : IRelayReceiver, IDisposable
{
    // A connection that receives this many datagrams in a period is busy. The relay is then kept ready, which adds little to its traffic.
    private const int BusyDatagrams = 16;
    private const long Period = 25_000_000;

    // The hub forwards a frame only when it is complete. On a slow line, a batch would arrive and be acknowledged at once, which looks like
    // a queue and leaves the line idle. So batches are used only for what exceeds 1 Mbit/s.
    private const int UnbatchedBytes = 32 * 1024;
    private const long UnbatchedPeriod = 250_000;

    private readonly RtcEngine _engine;
    private readonly ConnectionDriver _connection;
    private readonly IRelayChannel _channel;
    private long _queuedBytes;
    private long _periodEnds;
    private long _datagrams;
    private long _unbatchedUntil;
    private int _unbatchedLeft;

    public RelayPath(RtcEngine engine, ConnectionDriver connection, IPacketRelay relay, IceSession session)
    {
        _engine = engine;
        _connection = connection;
        _channel = relay.Open(KeyOf(session), this);
    }

    /// <summary>Names our end of the channel. Only the two sides know both ICE passwords; their keys differ in the lowest bit.</summary>
    public static UInt128 KeyOf(IceSession session)
    {
        string localPassword = session.Local.Password;
        string remotePassword = session.Remote.Password;
        bool isFirst = string.CompareOrdinal(localPassword, remotePassword) < 0;
        byte[] hash = SHA256.HashData(Encoding.ASCII.GetBytes(isFirst ? $"relay/1\n{localPassword}\n{remotePassword}" : $"relay/1\n{remotePassword}\n{localPassword}"));
        return (BinaryPrimitives.ReadUInt128BigEndian(hash) & ~UInt128.One) | (isFirst ? UInt128.Zero : UInt128.One);
    }

    public void Send(long now, ReadOnlySpan<byte> datagrams, int segment)
    {
        if (now >= _unbatchedUntil)
        {
            _unbatchedUntil = now + UnbatchedPeriod;
            _unbatchedLeft = UnbatchedBytes;
        }

        for (; _unbatchedLeft > 0 && datagrams.Length > segment; datagrams = datagrams[segment..])
        {
            _channel.Send(datagrams[..segment], segment);
            _unbatchedLeft -= segment;
        }

        _channel.Send(datagrams, segment);
    }

    /// <summary>One side searches for another path.</summary>
    public void Prepare() => _channel.Prepare(isUrgent: true);

    /// <summary>The connection received a datagram on any path.</summary>
    public void OnLinkTraffic(long now)
    {
        if (now >= _periodEnds)
        {
            _periodEnds = now + Period;
            _datagrams = 0;
        }

        if (++_datagrams == BusyDatagrams)
            _channel.Prepare(isUrgent: false);
    }

    public void Dispose() => _channel.Dispose();

    void IRelayReceiver.OnReady() => _engine.Post(_connection, _connection.OnRelayReady);

    void IRelayReceiver.OnDatagrams(Memory<byte> datagrams, int segment)
    {
        // Dropped like a datagram that finds the socket's buffer full.
        if (Interlocked.Read(ref _queuedBytes) > DatagramSockets.BufferBytes)
            return;
        int cost = Math.Max(datagrams.Length, SendBudget.MessageCost);
        Interlocked.Add(ref _queuedBytes, cost);
        _engine.Post(_connection, now =>
        {
            Interlocked.Add(ref _queuedBytes, -cost);
            for (var at = 0; at < datagrams.Length; at += segment)
                _connection.Receive(now, IcePath.PacketRelay, datagrams.Span.Slice(at, Math.Min(segment, datagrams.Length - at)));
        });
    }
}
