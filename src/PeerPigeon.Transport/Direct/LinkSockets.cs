using System.Net.Sockets;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>Keeps the kernel from queuing much unsent data for a direct link, where an urgent frame could not overtake it.</summary>
internal static class LinkSockets
{
    private const int MaxUnsentBytes = 16 * 1024;
    private const int TcpLevel = 6;

    // TCP_NOTSENT_LOWAT. Windows has no such option, and sizes its send buffer by the congestion window instead.
    private static readonly int? LowWaterOption = Platform.UsesLinuxFeatures ? 25 : OperatingSystem.IsMacOS() ? 0x201 : null;

    public static void LimitUnsent(Socket? socket)
    {
        try
        {
            if (LowWaterOption is { } option)
                socket?.SetRawSocketOption(TcpLevel, option, BitConverter.GetBytes(MaxUnsentBytes));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // Sandboxed kernels lack the option. The link works without it, with longer queues.
        }
    }
}
