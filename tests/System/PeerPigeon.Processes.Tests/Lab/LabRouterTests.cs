using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using PeerPigeon.Lab;
using PeerPigeon.Lab.Machines;
using static PeerPigeon.Processes.Tests.MachineSockets;

namespace PeerPigeon.Processes.Tests;

/// <summary>What each kind of router does to packets, observed with plain sockets.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class LabRouterTests : IAsyncLifetime, IDisposable
{
    private const int Port = 5000;

    // The machines a and b are in the LAN of the router under test, and the server is public.
    private static readonly IPEndPoint Server = IPEndPoint.Parse("198.18.1.2:5000"), Server6 = IPEndPoint.Parse("[2001:db8:1::2]:5000");
    private static readonly IPEndPoint A6 = IPEndPoint.Parse("[2001:db8:2::3]:5000"), B = IPEndPoint.Parse("198.19.2.4:5000");
    private static readonly IPEndPoint External = IPEndPoint.Parse("198.18.0.102:5000");

    private readonly MachineSockets _sockets = new();
    private LabPlan _plan = null!;
    private LabMachines? _machines;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await (_machines?.DisposeAsync() ?? default);

    public void Dispose() => _sockets.Dispose();

    [RoutersFact]
    public async Task Home_router_preserves_ports_drops_unsolicited_traffic_and_does_not_hairpin()
    {
        (Socket server, Socket a, Socket b) = await BuildAsync("home");

        await DropAsync(server, External, a);
        await DropAsync(server, A6, a);
        Assert.Equal(External, await DeliverAsync(a, Server, server));
        Assert.Equal(External, await DeliverAsync(a, new(Server.Address, Port + 1), Udp("server", Port + 1)));
        Assert.Equal(A6, await DeliverAsync(a, Server6, server));
        await DeliverAsync(server, External, a);
        await DeliverAsync(server, A6, a);
        await DropAsync(Udp("server", Port + 2), External, a);
        await DropAsync(b, External, a);
        await DeliverAsync(a, B, b);
    }

    [RoutersFact]
    public async Task Symmetric_router_uses_another_port_for_each_destination()
    {
        (_, Socket a, _) = await BuildAsync("symmetric");

        HashSet<int> ports = [];
        foreach (int port in Enumerable.Range(Port + 1, 4))
            ports.Add((await DeliverAsync(a, new(Server.Address, port), Udp("server", port))).Port);

        Assert.InRange(ports.Count, 3, 4);      // two random ports may be equal
    }

    [RoutersFact]
    public async Task Office_router_lets_out_only_TCP_to_ports_80_and_443()
    {
        (_, Socket a, _) = await BuildAsync("office");

        await DropAsync(a, new(Server.Address, 443), Udp("server", 443));
        foreach (int port in new[] { 80, 443, 3000 })
        {
            _sockets.Open(Machine("server"), ProtocolType.Tcp, port).Listen();
            foreach (IPAddress address in new[] { Server.Address, Server6.Address })
            {
                using CancellationTokenSource timeout = new(port == 3000 ? Dropped : TestTimeouts.Event);
                Task connect = _sockets.Open(Machine("a"), ProtocolType.Tcp, 0).ConnectAsync(address, port, timeout.Token).AsTask();
                await (port == 3000 ? Assert.ThrowsAnyAsync<OperationCanceledException>(() => connect) : connect);
            }
        }
    }

    [RoutersFact]
    public async Task Container_host_changes_the_port_after_an_unsolicited_packet()
    {
        (Socket server, Socket a, _) = await BuildAsync("container");

        await DropAsync(server, External, a);

        Assert.NotEqual(Port, (await DeliverAsync(a, Server, server)).Port);
    }

    [RoutersFact]
    public async Task Nested_router_is_seen_with_the_outer_IPv4_address_and_its_own_IPv6_prefix()
    {
        (Socket server, Socket a, _) = await BuildAsync("home", "routers.tested.behind = other");

        IPEndPoint outer = await DeliverAsync(a, Server, server);
        Assert.Equal("198.18.0.103:5000", outer.ToString());
        await DeliverAsync(server, outer, a);
        Assert.Equal(A6, await DeliverAsync(a, Server6, server));
        await DeliverAsync(server, A6, a);
    }

    [RoutersFact]
    public async Task Renumbered_router_has_a_new_address_and_no_mappings()
    {
        (Socket server, Socket a, _) = await BuildAsync("home");
        await DeliverAsync(a, Server, server);
        await DeliverAsync(a, Server6, server);

        await _machines!.Routers!.RenumberAsync(_plan.Routers[1]);

        var renumbered = IPEndPoint.Parse("198.18.0.152:5000");
        await DropAsync(server, renumbered, a);
        await DropAsync(server, A6, a);
        Assert.Equal(renumbered, await DeliverAsync(a, Server, server));
    }

    [RoutersFact]
    public async Task Moved_machine_has_new_addresses_and_keeps_its_delay()
    {
        (Socket server, Socket a, _) = await BuildAsync("home", "machines.a.delay = 50 ms");
        await DeliverAsync(a, Server, server);

        await _machines!.Routers!.MoveAsync(Machine("a"), _plan.Routers[2]);

        await DropAsync(server, External, a);
        Assert.Equal("[2001:db8:3::3]:5000", (await DeliverAsync(a, Server6, server)).ToString());
        IPEndPoint moved = await DeliverAsync(a, Server, server);
        Assert.Equal("198.18.0.103:5000", moved.ToString());
        long start = Stopwatch.GetTimestamp();
        await DeliverAsync(server, moved, a);
        Assert.True(Stopwatch.GetElapsedTime(start) >= TimeSpan.FromMilliseconds(50));
    }

    [RoutersFact]
    public async Task Cut_affects_only_the_named_machine_behind_a_NAT()
    {
        (Socket server, Socket a, Socket b) = await BuildAsync("home");
        await DeliverAsync(a, Server, server);

        await _machines!.ConnectAsync(["a"], ["server"], isConnected: false);

        await DropAsync(a, Server, server);
        await DropAsync(a, Server6, server);
        await DropAsync(server, External, a);
        await DeliverAsync(b, Server, server);
        await DeliverAsync(a, B, b);
        await _machines.ConnectAsync(["a"], ["server"], isConnected: true);
        await DeliverAsync(a, Server, server);
    }

    private async Task<(Socket Server, Socket A, Socket B)> BuildAsync(string kind, string change = "")
    {
        _plan = LabText.Read(
            $$"""
            peers { ada {}, bob {} }
            routers { cloud { kind = public, ip = both }, tested { kind = {{kind}}, ip = both }, other { kind = home, ip = both } }
            machines { server { runs = hub, behind = cloud }, a { runs = ada, behind = tested }, b { runs = bob, behind = tested } }
            steps = [ { wait = 0 s } ]
            {{change}}
            """);
        _machines = await LabMachines.CreateAsync(_plan, new(), CancellationToken.None);
        return (Udp("server", Port), Udp("a", Port), Udp("b", Port));
    }

    private Socket Udp(string machine, int port) => _sockets.Open(Machine(machine), ProtocolType.Udp, port);

    private LabMachine Machine(string name) => _plan.Machines.Single(machine => machine.Name == name);
}
