using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Output;
using PeerPigeon.Protocol;

namespace PeerPigeon.Lab.Clients;

/// <summary>
/// Runs many <see cref="CrowdClient"/> instances in networks of equal size, has each signal its neighbour once a second, and reports their status.
/// </summary>
internal sealed class Crowd : IDisposable
{
    private const int Turns = 20;      // spreads the signals evenly over each second
    private const int Reports = 4;
    private const int Lanes = 64;      // connections that are opened at the same time

    private readonly CrowdClient[] _clients;
    private readonly Dictionary<PeerId, NetworkName> _networks;
    private readonly SemaphoreSlim _lanes = new(Lanes);
    private long _foreign;

    public Crowd(IReadOnlyList<Uri> hubs, int count, int networks)
    {
        string run = Guid.NewGuid().ToString("N")[..8];
        _clients = [.. Enumerable.Range(0, count).Select(i => new CrowdClient(this, hubs, i, NetworkName.Parse($"crowd-{run}-{i % networks}")))];
        _networks = _clients.ToDictionary(client => client.Id, client => client.Network);
        foreach (CrowdClient[] members in _clients.GroupBy(client => client.Network).Select(network => network.ToArray()))
        {
            for (var i = 0; i < members.Length; i++)
                (members[i].Neighbour, members[i].Members) = (members[(i + 1) % members.Length].Id, members.Length);
        }
    }

    /// <summary>Counts an isolation violation if a client received the id of a peer outside its own network.</summary>
    public void Check(CrowdClient client, PeerId heard)
    {
        if (!_networks.TryGetValue(heard, out NetworkName network) || network != client.Network)
            Interlocked.Increment(ref _foreign);
    }

    /// <summary>Runs a connection attempt, limiting the number of concurrent attempts.</summary>
    public async Task ConnectAsync(Func<Task> connect, CancellationToken stop)
    {
        await _lanes.WaitAsync(stop);
        try
        {
            await connect();
        }
        finally
        {
            _lanes.Release();
        }
    }

    public async Task RunAsync(LineWriter output, CancellationToken stop)
    {
        Task[] clients = [.. _clients.Select(client => client.RunAsync(stop))];
        using PeriodicTimer turns = new(TimeSpan.FromSeconds(1) / Turns);
        output.Write(JsonText.Of(new JObject { ["event"] = "ready", ["clients"] = _clients.Length }));
        try
        {
            for (var turn = 0; await turns.WaitForNextTickAsync(stop); turn++)
            {
                for (int i = turn % Turns; i < _clients.Length; i += Turns)
                    _clients[i].Signal();
                if (turn % (Turns / Reports) == 0)
                    output.Write(JsonText.Of(Report().ToJson()));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(clients);
        }
    }

    public void Dispose() => _lanes.Dispose();

    private ClientsReport Report() => new(
        _clients.Length,
        _clients.Count(client => client.IsConnected),
        DateTimeOffset.FromUnixTimeMilliseconds(_clients.Min(client => client.AnsweredAt)),
        DateTimeOffset.FromUnixTimeMilliseconds(_clients.Min(client => client.SignalledAt)),
        _clients.Count(client => client.Counted != client.Members),
        Volatile.Read(ref _foreign));
}
