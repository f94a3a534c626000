using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Remote;
using static PeerPigeon.Hub.Cluster.PauseAwareFailureDetector;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Finds out whether a silent process is lost or only slow, and confirms the failure detector's suspicion if it is lost.</summary>
/// <remarks>The kernel of a slow process still accepts a new connection, which a crash or a partition prevents.</remarks>
internal sealed class SlowMemberActor : UntypedActor
{
    public const string Name = "peerpigeon-hub-slow-members";

    // The timeout allows for one lost SYN.
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2), DisconnectLifetime = TimeSpan.FromSeconds(20);

    private readonly Dictionary<Address, TimeSpan> _disconnectedAt = [];

    public static Props Props() => Akka.Actor.Props.Create<SlowMemberActor>().WithDispatcher(LostMemberActor.Dispatcher);

    /// <summary>Whether a process's cluster port accepts a connection. It blocks, because a starved thread pool would cause false timeouts.</summary>
    public static bool IsListening(Address process)
    {
        try
        {
            return Array.Exists(Dns.GetHostAddresses(process.Host!.Trim('[', ']')), address => Accepts(new(address, process.Port!.Value)));
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            return false;
        }
    }

    /// <inheritdoc />
    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(Suspicion));
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        TimeSpan now = Context.System.Scheduler.MonotonicClock;
        foreach (Address process in _disconnectedAt.Keys.Where(process => now - _disconnectedAt[process] > DisconnectLifetime).ToArray())
            _disconnectedAt.Remove(process);
        switch (message)
        {
            case DisassociatedEvent m: _disconnectedAt[m.RemoteAddress] = now; break;
            case Suspicion m: OnSuspicion(m); break;
            default: Unhandled(message); break;
        }
    }

    private static bool Accepts(IPEndPoint port)
    {
        using Socket socket = new(port.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
        try
        {
            socket.Connect(port);
            return true;
        }
        catch (SocketException error)
        {
            return error.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress && socket.Poll(ProbeTimeout, SelectMode.SelectWrite)
                && socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is 0;
        }
    }

    private void OnSuspicion(Suspicion suspicion)
    {
        // A process whose connection has closed may have crashed, and its port would then belong to its successor.
        if (!Address.TryParse(suspicion.Process, out Address? process) || _disconnectedAt.ContainsKey(process))
            suspicion.IsConfirmed = true;
        else
            new Thread(() => suspicion.IsConfirmed = !IsListening(process)) { IsBackground = true, Name = "pigeon-probe" }.Start();
    }
}
