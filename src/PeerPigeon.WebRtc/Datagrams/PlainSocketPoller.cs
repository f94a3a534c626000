using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>The portable poller, which uses <c>Socket.Select</c>.</summary>
internal sealed class PlainSocketPoller : ISocketPoller
{
    private readonly List<Socket> _ready = [];
    private Socket[] _sockets = [];
    private int _woken;

    /// <summary>A loopback socket that is connected to itself. Sending to it wakes the thread that waits.</summary>
    internal Socket WakeSocket { get; } = CreateWakeSocket();

    /// <summary>Rounds up, because some systems round down to milliseconds, which would turn a short wait into a busy loop.</summary>
    public static int ToSelectTimeout(long micros) => micros < 0 ? -1 : (int)Math.Min((micros + 999) / 1_000, int.MaxValue / 1_000) * 1_000;

    public void Watch(Socket[] sockets)
    {
        _sockets = sockets;
        _ready.Clear();
    }

    public void Wait(long timeoutMicros)
    {
        _ready.Clear();
        _ready.AddRange(_sockets);
        _ready.Add(WakeSocket);
        Socket.Select(_ready, null, null, ToSelectTimeout(timeoutMicros));
        if (_ready.Contains(WakeSocket))
            ConsumeWakeUp();
        else if (_ready.Count == 0)
            Interlocked.Exchange(ref _woken, 0);   // a lost wake-up datagram must not block later wake-ups
    }

    public bool IsReadable(int index) => _ready.Contains(_sockets[index]);

    public void Wake()
    {
        if (Interlocked.Exchange(ref _woken, 1) != 0)
            return;
        try
        {
            WakeSocket.Send([1]);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            Volatile.Write(ref _woken, 0);   // disposed meanwhile, or the system is out of memory: the next call tries again
        }
    }

    public void Dispose() => WakeSocket.Dispose();

    private static Socket CreateWakeSocket()
    {
        var wakeSocket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp) { Blocking = false };
        wakeSocket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        wakeSocket.Connect(wakeSocket.LocalEndPoint!);
        return wakeSocket;
    }

    private void ConsumeWakeUp()
    {
        Span<byte> one = stackalloc byte[1];
        WakeSocket.Receive(one, SocketFlags.None, out _);   // an empty socket is fine too
        Interlocked.Exchange(ref _woken, 0);
    }
}
