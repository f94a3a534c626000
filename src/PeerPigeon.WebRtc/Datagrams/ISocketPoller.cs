using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>Lets one thread wait for several sockets. Only <see cref="Wake"/> may be called from other threads.</summary>
internal interface ISocketPoller : IDisposable
{
    /// <summary>Replaces the sockets. None is readable until the next <see cref="Wait"/>.</summary>
    void Watch(Socket[] sockets);

    /// <summary>Waits for a readable socket, a call of <see cref="Wake"/> or the timeout.</summary>
    /// <param name="timeoutMicros">0 does not wait; a negative value waits indefinitely.</param>
    /// <exception cref="SocketException">The system is short of resources.</exception>
    void Wait(long timeoutMicros);

    /// <summary>Whether the last <see cref="Wait"/> found a datagram or an error at the socket with this index.</summary>
    bool IsReadable(int index);

    /// <summary>Interrupts the current or the next <see cref="Wait"/>. It is cheap to call often.</summary>
    void Wake();
}
