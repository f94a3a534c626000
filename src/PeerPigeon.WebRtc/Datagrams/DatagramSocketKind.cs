namespace PeerPigeon.WebRtc;

/// <summary>
/// The system calls used for UDP I/O, from slowest to fastest. Each falls back to the previous one if the system does not support it.
/// </summary>
public enum DatagramSocketKind
{
    /// <summary>One .NET socket call per datagram; works on every system.</summary>
    Plain,

    /// <summary>Many datagrams per system call (Linux: sendmmsg, recvmmsg).</summary>
    Batched,

    /// <summary>Segmentation offload: the kernel or network card splits and coalesces datagrams (Linux: UDP_SEGMENT, UDP_GRO).</summary>
    Segmented,
}
