using System.Collections.Immutable;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Actors.Ports;

/// <summary>Runs the exposed and the forwarded TCP ports of a hosted mesh. Their connections end with its streams.</summary>
internal sealed class ForwardedPorts(PeerPigeonMesh mesh, MeshView view) : IDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10), AcceptPause = TimeSpan.FromMilliseconds(200);

    private readonly List<Socket> _listeners = [];
    private readonly List<Func<Task>> _acceptLoops = [];
    private readonly List<PinnedMember> _pins = [];
    private volatile ImmutableList<PortTraffic> _ports = [];

    public ImmutableArray<MeshStatus.Port> Status => [.. _ports.Select(port => port.Status)];

    /// <summary>Registers the services and binds the ports, before the mesh starts.</summary>
    /// <exception cref="IOException">A port cannot be bound.</exception>
    public void Bind(ServiceSettings settings)
    {
        foreach (ExposeRule rule in settings.Expose)
        {
            PortTraffic traffic = Add(new MeshStatus.Port(rule.Service, rule.Address, Member: null));
            view.Endpoints.Add(new ServiceListener(view.Messaging, rule.Service, async (stream, caller, cancel) => Report(
                rule.Service, MemberLabel.Of(caller.PeerId, caller.Name),
                await traffic.CountAsync(() => ExposeAsync(rule, traffic, stream, cancel))))
            {
                AcceptsInHandler = true,
            });
        }

        foreach (ForwardRule rule in settings.Forward)
        {
            Socket listener = Listen(rule);
            PortTraffic traffic = Add(new MeshStatus.Port(rule.Service, $"{listener.LocalEndPoint}", rule.Member.Label));
            PinnedMember member = _pins.Find(pin => pin.Named == rule.Member) ?? new(mesh, view, rule.Member);
            _pins.Add(member);
            _acceptLoops.Add(() => AcceptAsync(listener, socket => traffic.CountAsync(() => ForwardAsync(socket, member, rule, traffic)), rule));
        }
    }

    /// <summary>Begins to accept connections, once the mesh has started.</summary>
    public void Start() => _acceptLoops.ForEach(loop => _ = loop());

    public void Dispose() => _listeners.ForEach(listener => listener.Dispose());

    /// <summary>Whether a wildcard address makes two listeners compete for clients. A server at <c>[::]</c> may accept IPv4 too.</summary>
    internal static bool Overlaps(IPEndPoint own, IPEndPoint server)
    {
        bool overlapsInFamily = own.AddressFamily == server.AddressFamily && (IsWildcard(own) || IsWildcard(server));
        return own.Port == server.Port && (overlapsInFamily || server.Address.Equals(IPAddress.IPv6Any));
    }

    private static bool IsWildcard(IPEndPoint listener) => listener.Address.Equals(IPAddress.Any) || listener.Address.Equals(IPAddress.IPv6Any);

    private static async Task<string?> ExposeAsync(ExposeRule rule, PortTraffic traffic, ServiceStream stream, CancellationToken cancel)
    {
        using CancellationTokenSource timeout = new(ConnectTimeout, TimeProvider.System);
        await using CancellationTokenRegistration broken = cancel.Register(timeout.Cancel);
        try
        {
            using PortConnection connection = new(await TcpDialer.ConnectAsync(rule.Host, rule.Port, timeout.Token), traffic);
            stream.Tunnel.Accept();
            return await connection.CopyAsync(stream);
        }
        catch (Exception error) when (error is SocketException || (error is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            string cause = error is SocketException ? error.Message : $"no answer within {ConnectTimeout.TotalSeconds} s";
            stream.Abort($"the member cannot connect to the program behind it ({cause}); start that program");
            return $"cannot connect to {rule.Address} ({cause}); start the program that listens there";
        }
    }

    private async Task<string?> ForwardAsync(Socket socket, PinnedMember member, ForwardRule rule, PortTraffic traffic)
    {
        using PortConnection connection = new(socket, traffic);
        try
        {
            using ServiceStream stream = await ((IPeerPigeonMesh)mesh).OpenAsync(await member.ResolveAsync(), rule.Service);
            return await connection.CopyAsync(stream);
        }
        catch (MeshException error)
        {
            return member.Explain(error);
        }
    }

    private Socket Listen(ForwardRule rule)
    {
        try
        {
            // Windows and macOS let a specific address take the clients of a server that listens on all addresses. Linux refuses that itself.
            if (!Platform.UsesLinuxFeatures && OtherListeners().FirstOrDefault(other => Overlaps(rule.Listen, other)) is { } server)
                throw new SocketException((int)SocketError.AddressAlreadyInUse, $"already in use by a server at {server}");
            _listeners.Add(new Socket(rule.Listen.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
            _listeners[^1].Bind(rule.Listen);
            _listeners[^1].Listen();
            return _listeners[^1];
        }
        catch (SocketException error)
        {
            throw new IOException(
                $"cannot forward {rule.Listen} to {rule.Member.Label}/{rule.Service} ({error.Message}); choose another port", error);
        }
    }

    private IPEndPoint[] OtherListeners()
    {
        try
        {
            return Array.FindAll(
                IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners(), one => !_listeners.Exists(own => one.Equals(own.LocalEndPoint)));
        }
        catch (Exception error) when (LocalNetwork.IsUnavailable(error))
        {
            return [];      // binding still detects a server at the same address
        }
    }

    private async Task AcceptAsync(Socket listener, Func<Socket, Task<string?>> forward, ForwardRule rule)
    {
        while (true)
        {
            try
            {
                _ = RunAsync(await listener.AcceptAsync());
            }
            catch (ObjectDisposedException)
            {
                return;
            }
            catch (SocketException error)
            {
                Report(rule.Service, rule.Member.Label, error.SocketErrorCode == SocketError.OperationAborted ? null : error.Message);
                await Task.Delay(AcceptPause, TimeProvider.System);
            }
        }

        async Task RunAsync(Socket socket) => Report(rule.Service, rule.Member.Label, await forward(socket));
    }

    private PortTraffic Add(MeshStatus.Port port)
    {
        PortTraffic traffic = new(port);
        _ports = _ports.Add(traffic);
        return traffic;
    }

    private void Report(string service, string member, string? failure)
    {
        if (failure is not null)
            view.Endpoints.Context?.ReportStream(service, member, failure);
    }
}
