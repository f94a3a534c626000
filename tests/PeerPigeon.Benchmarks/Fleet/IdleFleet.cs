using System.Diagnostics;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Routers;

namespace PeerPigeon.Benchmarks;

/// <summary>Two servers and their leaves, each a process behind its own NAT, which send no messages.</summary>
internal sealed class IdleFleet(CancellationToken stop) : IAsyncDisposable
{
    private const int Servers = 2;

    private readonly Testbed _testbed = new(stop);
    private readonly List<(bool IsServer, TestbedPeer Peer)> _peers = [];

    public async Task StartAsync(int leaves)
    {
        LabMachine[] machines = [.. Enumerable.Range(0, Servers + leaves).Select(_ => _testbed.AddMachine(_testbed.AddRouter(RouterKind.Home)))];
        await _testbed.StartAsync();
        foreach ((int index, LabMachine machine) in machines.Index())
        {
            bool isServer = index < Servers;
            _peers.Add((isServer, _testbed.Join(machine, "fleet", "--name", machine.Name, "--node-type", isServer ? "server" : "leaf")));
            if (index > 0)
                await _peers[^1].Peer.FirstLink;
        }
    }

    public async Task MeasureAsync(TimeSpan window, ResultTable table)
    {
        (long Bytes, TimeSpan Cpu)[] before = [.. _peers.Select(one => (Testbed.CountIpBytes(one.Peer.Process), one.Peer.Process.Cpu))];
        var watch = Stopwatch.StartNew();
        await Task.Delay(window, stop);
        TimeSpan took = watch.Elapsed;
        foreach ((int index, (bool isServer, TestbedPeer peer)) in _peers.Index())
        {
            string row = isServer ? "Server" : "Leaf";
            table.Add(row, "MB a day", (Testbed.CountIpBytes(peer.Process) - before[index].Bytes) / 1e6 / took.TotalDays);
            table.Add(row, "Share of a core, %", 100 * ((peer.Process.Cpu - before[index].Cpu) / took));
            table.Add(row, "Resident memory, MB", peer.Process.Memory / 1e6);
            if (!isServer && (await peer.CommandAsync("peers"))!.Count(link => (string?)link["path"] == "direct") != Servers)
                throw new BenchmarkFailedException("a leaf has no direct link to each server");
        }
    }

    public ValueTask DisposeAsync() => _testbed.DisposeAsync();
}
