using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Output;
using PeerPigeon.Protocol;

namespace PeerPigeon.Lab.Clients;

/// <summary>
/// Runs many <see cref="SyntheticClient"/> instances in networks of equal size, has each signal its neighbour once a second, and reports their status.
/// </summary>
internal sealed class SyntheticClientPool : IDisposable
{
    private const int TicksPerSecond = 20;      // spreads the signals evenly over each second
    private const int ReportsPerSecond = 4;
    private const int MaxConcurrentConnects = 64;      // connections that are opened at the same time

    private readonly SyntheticClient[] _clients;
    private readonly Dictionary<PeerId, NetworkName> _networks;
    private readonly SemaphoreSlim _connectSlots = new(MaxConcurrentConnects);
    private long _isolationViolations;

    public SyntheticClientPool(IReadOnlyList<Uri> hubs, int count, int networks)
    {
        string run = Guid.NewGuid().ToString("N")[..8];
        _clients = [.. Enumerable.Range(0, count).Select(i => new SyntheticClient(this, hubs, i, NetworkName.Parse($"crowd-{run}-{i % networks}")))];
        _networks = _clients.ToDictionary(client => client.Id, client => client.Network);
        foreach (SyntheticClient[] members in _clients.GroupBy(client => client.Network).Select(network => network.ToArray()))
        {
            for (var i = 0; i < members.Length; i++)
            {
                members[i].Neighbour = members[(i + 1) % members.Length].Id;
                members[i].Members = members.Length;
            }
        }
    }

    /// <summary>Counts an isolation violation if a client received the id of a peer outside its own network.</summary>
    public void Check(SyntheticClient client, PeerId peer)
    {
        if (!_networks.TryGetValue(peer, out NetworkName network) || network != client.Network)
            Interlocked.Increment(ref _isolationViolations);
    }

    /// <summary>Runs a connection attempt, limiting the number of concurrent attempts.</summary>
    public async Task ConnectAsync(Func<Task> connect, CancellationToken stop)
    {
        await _connectSlots.WaitAsync(stop);
        try
        {
            await connect();
        }
        finally
        {
            _connectSlots.Release();
        }
    }

    public async Task RunAsync(LineWriter output, CancellationToken stop)
    {
        Task[] clients = [.. _clients.Select(client => client.RunAsync(stop))];
        using PeriodicTimer timer = new(TimeSpan.FromSeconds(1) / TicksPerSecond);
        output.Write(JsonText.Of(new JObject { ["event"] = "ready", ["clients"] = _clients.Length }));
        try
        {
            for (var tick = 0; await timer.WaitForNextTickAsync(stop); tick++)
            {
                for (int i = tick % TicksPerSecond; i < _clients.Length; i += TicksPerSecond)
                    _clients[i].Signal();
                if (tick % (TicksPerSecond / ReportsPerSecond) == 0)
                    output.Write(JsonText.Of(Report().ToJson()));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(clients);
        }
    }

    public void Dispose() => _connectSlots.Dispose();

    private ClientsReport Report() => new(
        _clients.Length,
        _clients.Count(client => client.IsConnected),
        DateTimeOffset.FromUnixTimeMilliseconds(_clients.Min(client => client.AnsweredAt)),
        DateTimeOffset.FromUnixTimeMilliseconds(_clients.Min(client => client.SignalledAt)),
        _clients.Count(client => client.ReportedMembers != client.Members),
        Volatile.Read(ref _isolationViolations));
}
