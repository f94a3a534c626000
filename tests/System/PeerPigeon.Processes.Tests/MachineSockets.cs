using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Processes.Tests;

/// <summary>Sockets of the test process inside the namespaces of its own lab machines.</summary>
internal sealed partial class MachineSockets : IDisposable
{
    /// <summary>How long a test waits before it counts a packet as dropped.</summary>
    public static readonly TimeSpan Dropped = TimeSpan.FromMilliseconds(300);

    private const int NetworkNamespace = 0x40000000;        // CLONE_NEWNET

    private readonly List<Socket> _sockets = [];

    /// <summary>Opens a dual-stack socket on a machine, bound to a port of all its addresses.</summary>
    public Socket Open(LabMachine machine, ProtocolType protocol, int port)
    {
        // A socket stays in the namespace that it was created in. The thread that entered it ends afterwards.
        Socket socket = Task.Factory.StartNew(
            () =>
            {
                using SafeFileHandle space = File.OpenHandle($"/var/run/netns/{LabNamespaces.Of(machine)}");
                return SetNamespace(space, NetworkNamespace) == 0
                    ? new Socket(protocol == ProtocolType.Udp ? SocketType.Dgram : SocketType.Stream, protocol)
                    : throw new Win32Exception(Marshal.GetLastPInvokeError());
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).GetAwaiter().GetResult();
        _sockets.Add(socket);
        socket.Bind(new IPEndPoint(IPAddress.IPv6Any, port));
        return socket;
    }

    /// <summary>Sends a datagram that must arrive.</summary>
    /// <returns>The source address that the receiver saw.</returns>
    public static async Task<IPEndPoint> DeliverAsync(Socket sender, IPEndPoint to, Socket receiver) =>
        await SendAsync(sender, to, receiver, TestTimeouts.Event) ?? throw new TimeoutException($"a datagram to {to} did not arrive");

    /// <summary>Sends a datagram that must not arrive.</summary>
    public static async Task DropAsync(Socket sender, IPEndPoint to, Socket receiver) => Assert.Null(await SendAsync(sender, to, receiver, Dropped));

    public void Dispose() => _sockets.ForEach(socket => socket.Dispose());

    private static async Task<IPEndPoint?> SendAsync(Socket sender, IPEndPoint to, Socket receiver, TimeSpan within)
    {
        await sender.SendToAsync(new byte[1], to);
        using CancellationTokenSource timeout = new(within);
        try
        {
            IPEndPoint anywhere = new(IPAddress.IPv6Any, 0);
            var source = (IPEndPoint)(await receiver.ReceiveFromAsync(new byte[1], anywhere, timeout.Token)).RemoteEndPoint;
            return source.Address.IsIPv4MappedToIPv6 ? new(source.Address.MapToIPv4(), source.Port) : source;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int SetNamespace(SafeFileHandle space, int kind);
}
