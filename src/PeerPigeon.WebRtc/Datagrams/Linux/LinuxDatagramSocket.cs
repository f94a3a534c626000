using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace PeerPigeon.WebRtc;

/// <summary>
/// A UDP socket that uses Linux system calls directly: recvmmsg with UDP_GRO to receive, and UDP_SEGMENT to send. Without UDP_SEGMENT it falls back
/// to sendmmsg, and without that to one sendto per datagram.
/// </summary>
internal sealed unsafe class LinuxDatagramSocket : IDatagramSocket
{
    /// <summary>The most bytes of one call with UDP_SEGMENT: below what an IP packet can hold.</summary>
    private const int MaxSegmentedBytes = 65_000;

    private readonly Socket _socket;
    private readonly int _file;
    private readonly bool _isIPv6;
    private bool _segmenting;
    private bool _batching = true;

    /// <param name="socket">A bound socket, which this object then owns.</param>
    /// <param name="segmenting">Whether to use UDP_SEGMENT and UDP_GRO where the kernel has them.</param>
    public LinuxDatagramSocket(Socket socket, bool segmenting)
    {
        _socket = socket;
        _file = (int)socket.SafeHandle.DangerousGetHandle();
        _isIPv6 = socket.AddressFamily == AddressFamily.InterNetworkV6;
        Local = UdpAddress.From((IPEndPoint)socket.LocalEndPoint!);
        int bytes = DatagramSockets.BufferBytes;
        TrySetOption(LibC.SolSocket, LibC.SoReceiveBufferForce, bytes);   // only for the privileged; others keep what the system allows
        TrySetOption(LibC.SolSocket, LibC.SoSendBufferForce, bytes);
        int none;
        uint length = sizeof(int);
        _segmenting = segmenting && LibC.getsockopt(_file, LibC.SolUdp, LibC.UdpSegment, &none, &length) == 0;
        if (_segmenting)
            TrySetOption(LibC.SolUdp, LibC.UdpGro, 1);
    }

    /// <inheritdoc />
    public Socket Socket => _socket;

    /// <inheritdoc />
    public UdpAddress Local { get; }

    /// <inheritdoc />
    public int MaxSegments => DatagramSockets.MaxSegments;

    /// <inheritdoc />
    public long DroppedSends { get; private set; }

    // Its finalizer frees it after the thread has ended.
    [field: ThreadStatic]
    private static ReceiveBatch Batch => field ??= new();

    /// <inheritdoc />
    public int Receive(IDatagramSink sink)
    {
        ReceiveBatch batch = Batch;
        int messages = batch.Receive(_file);
        int count = 0;
        for (int i = 0; i < messages; i++)
            count += batch.Deliver(i, _isIPv6, sink);
        return count;
    }

    /// <inheritdoc />
    [SkipLocalsInit]
    public void Send(UdpAddress to, ReadOnlySpan<byte> datagrams, int segment)
    {
        byte* name = stackalloc byte[SocketAddressFormat.IPv6Bytes];
        *(ushort*)name = (ushort)(_isIPv6 ? LibC.AddressFamilyIPv6 : LibC.AddressFamilyIPv4);
        if (!SocketAddressFormat.TryWrite(to, new(name, SocketAddressFormat.IPv6Bytes), _isIPv6))
        {
            DroppedSends += Segments(datagrams.Length, segment);
            return;
        }

        fixed (byte* bytes = datagrams)
        {
            int chunk = segment * Math.Clamp(MaxSegmentedBytes / segment, 1, MaxSegments);
            for (int at = 0; at < datagrams.Length; at += chunk)
                SendChunk(name, bytes + at, Math.Min(chunk, datagrams.Length - at), segment);
        }
    }

    /// <inheritdoc />
    public void Dispose() => _socket.Dispose();

    private static int Segments(int bytes, int segment) => (bytes + segment - 1) / segment;

    private void TrySetOption(int level, int option, int value) => _ = LibC.setsockopt(_file, level, option, &value, sizeof(int));

    private void SendChunk(byte* name, byte* bytes, int length, int segment)
    {
        if (length <= segment)
            SendSingly(name, bytes, length, segment);
        else if (!(_segmenting && TrySendSegmented(name, bytes, length, segment)))
            SendBatched(name, bytes, length, segment);
    }

    /// <returns>False if the caller must send without segmentation.</returns>
    [SkipLocalsInit]
    private bool TrySendSegmented(byte* name, byte* bytes, int length, int segment)
    {
        byte* control = stackalloc byte[sizeof(LibC.Control) + sizeof(nuint)];
        *(LibC.Control*)control = new() { Length = (nuint)(sizeof(LibC.Control) + sizeof(ushort)), Level = LibC.SolUdp, Type = LibC.UdpSegment };
        *(nuint*)(control + sizeof(LibC.Control)) = 0;
        *(ushort*)(control + sizeof(LibC.Control)) = (ushort)segment;
        var vector = new LibC.Vector { Start = bytes, Length = (nuint)length };
        LibC.Message message = NewMessage(name, &vector);
        message.Control = control;
        message.ControlLength = (nuint)(sizeof(LibC.Control) + sizeof(nuint));
        if (LibC.sendmsg(_file, &message, LibC.MessageDontWait) >= 0)
            return true;
        switch (Marshal.GetLastPInvokeError())
        {
            case LibC.ErrorIO or LibC.ErrorNoSuchOption or LibC.ErrorNotSupported:
                _segmenting = false;   // not supported by this network card or kernel
                return false;
            case LibC.ErrorInvalid or LibC.ErrorMessageTooLong:
                return false;          // the path MTU is smaller than a segment
            default:
                DroppedSends += Segments(length, segment);
                return true;
        }
    }

    [SkipLocalsInit]
    private void SendBatched(byte* name, byte* bytes, int length, int segment)
    {
        if (!_batching)
        {
            SendSingly(name, bytes, length, segment);
            return;
        }

        LibC.MultiMessage* messages = stackalloc LibC.MultiMessage[DatagramSockets.MaxSegments];
        LibC.Vector* vectors = stackalloc LibC.Vector[DatagramSockets.MaxSegments];
        int count = Segments(length, segment);
        for (int i = 0; i < count; i++)
        {
            vectors[i] = new() { Start = bytes + (i * segment), Length = (nuint)Math.Min(segment, length - (i * segment)) };
            messages[i] = new() { Message = NewMessage(name, vectors + i) };
        }

        int sent = LibC.sendmmsg(_file, messages, (uint)count, LibC.MessageDontWait);
        if (sent < 0 && Marshal.GetLastPInvokeError() == LibC.ErrorNoSystemCall)
        {
            _batching = false;
            SendSingly(name, bytes, length, segment);
        }
        else
        {
            DroppedSends += count - Math.Max(0, sent);
        }
    }

    private void SendSingly(byte* name, byte* bytes, int length, int segment)
    {
        for (int at = 0; at < length; at += segment)
        {
            if (LibC.sendto(_file, bytes + at, (nuint)Math.Min(segment, length - at), LibC.MessageDontWait, name, NameLength) < 0)
                DroppedSends++;
        }
    }

    private uint NameLength => (uint)(_isIPv6 ? SocketAddressFormat.IPv6Bytes : SocketAddressFormat.IPv4Bytes);

    private LibC.Message NewMessage(byte* name, LibC.Vector* vector) =>
        new() { Name = name, NameLength = NameLength, Vectors = vector, VectorCount = 1 };
}
