using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using PeerPigeon.Lab;
using PeerPigeon.Lab.Machines;
using static PeerPigeon.Processes.Tests.MachineSockets;

namespace PeerPigeon.Processes.Tests;

/// <summary>What lines and one-way cuts do to packets in both topologies, observed with plain sockets.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class LabLineTests : IAsyncLifetime, IDisposable
{
    private const int Port = 5000;
    private const string Routers =
        "routers { cloud { kind = public }, wifi { kind = home } }, machines { server.behind = cloud, shop.behind = wifi }";

    private readonly MachineSockets _sockets = new();
    private readonly LabEventLog _events = new();
    private LabMachines? _machines;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await (_machines?.DisposeAsync() ?? default);

    public void Dispose() => _sockets.Dispose();

    [MachinesFact]
    public Task Cut_can_be_one_way_in_a_LAN() => CutOneWayAsync("");

    [RoutersFact]
    public Task Cut_can_be_one_way_behind_a_NAT() => CutOneWayAsync(Routers);

    [MachinesFact]
    public Task Line_is_slow_and_changes_in_a_LAN() => ChangeLineAsync("");

    [RoutersFact]
    public Task Line_is_slow_and_changes_behind_a_NAT() => ChangeLineAsync(Routers);

    private static async Task<TimeSpan> TimeBurstAsync(Socket from, IPEndPoint to, Socket receiver)
    {
        using CancellationTokenSource timeout = new(TestTimeouts.Start);
        long start = Stopwatch.GetTimestamp();
        for (var count = 0; count < 8; count++)
            await from.SendToAsync(new byte[1000], to, timeout.Token);
        for (var count = 0; count < 8; count++)
            await receiver.ReceiveAsync(new byte[1000], timeout.Token);
        return Stopwatch.GetElapsedTime(start);
    }

    private async Task CutOneWayAsync(string topology)
    {
        (Socket server, IPEndPoint serverAddress, Socket shop, IPEndPoint shopAddress) = await BuildAsync(topology);

        await _machines!.ConnectAsync(["shop"], ["server"], isConnected: false, CutDirections.Outgoing);
        await DropAsync(shop, serverAddress, server);
        await DeliverAsync(server, shopAddress, shop);

        await _machines.ConnectAsync(["shop"], ["server"], isConnected: true);
        await _machines.ConnectAsync(["shop"], ["server"], isConnected: false, CutDirections.Incoming);
        await DeliverAsync(shop, serverAddress, server);
        await DropAsync(server, shopAddress, shop);
        Assert.Equal(
            ["shop Cut server (outgoing)", "shop Healed ", "shop Cut server (incoming)"],
            _events.Close().Select(entry => $"{entry.Name} {entry.Kind} {entry.Detail}"));
    }

    // Only lower bounds hold on a busy machine. The burst has 64,000 bits.
    private async Task ChangeLineAsync(string topology)
    {
        (Socket server, IPEndPoint serverAddress, Socket shop, IPEndPoint shopAddress) = await BuildAsync(topology);

        Assert.True(await TimeBurstAsync(shop, serverAddress, server) >= TimeSpan.FromSeconds(1));
        Assert.True(await TimeBurstAsync(server, shopAddress, shop) >= TimeSpan.FromSeconds(1));

        _machines!.Lines.Change("server", NetworkImpairment.None with { BitsPerSecond = 32_000 });
        Assert.True(await TimeBurstAsync(shop, serverAddress, server) >= TimeSpan.FromSeconds(2));

        _machines.Lines.Change("server", NetworkImpairment.None with { Loss = 1 });
        await DropAsync(shop, serverAddress, server);
        _machines.Lines.Change("server", NetworkImpairment.None);
        await DeliverAsync(shop, serverAddress, server);
    }

    private async Task<(Socket Server, IPEndPoint ServerAddress, Socket Shop, IPEndPoint ShopAddress)> BuildAsync(string topology)
    {
        LabPlan plan = LabText.Read(
            $$"""
            peers { ada {} }
            machines { server { runs = hub }, shop { runs = ada, bandwidth = 64 kbit/s } }
            steps = [ { line = server, loss = 1 % } ]
            {{topology}}
            """);
        _machines = await LabMachines.CreateAsync(plan, _events, CancellationToken.None);
        Socket server = _sockets.Open(plan.Machines.Single(machine => machine.Name == "server"), ProtocolType.Udp, Port);
        Socket shop = _sockets.Open(plan.Machines.Single(machine => machine.Name == "shop"), ProtocolType.Udp, Port);
        IPEndPoint serverAddress = new(_machines.AddressOf("hub"), Port);
        return (server, serverAddress, shop, await DeliverAsync(shop, serverAddress, server));
    }
}
