using System.Diagnostics;
using System.Net;
using PeerPigeon.Protocol;

namespace PeerPigeon.Bench.Hub;

/// <summary>Connects and owns many <see cref="LeanClient"/> instances.</summary>
internal sealed class Crowd : IDisposable
{
    // Connections that are opened at the same time.
    private const int Lanes = 8;

    // Outstanding introductions count as missing after this long without a new one.
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Glance = TimeSpan.FromMilliseconds(20);

    private readonly LeanClient?[] _clients;

    private Crowd(int count) => _clients = new LeanClient?[count];

    public IReadOnlyList<LeanClient> Clients => _clients!;

    /// <summary>The <see cref="Stopwatch"/> timestamp of the last introduction.</summary>
    public long IntroducedAt => Clients.Max(client => client.IntroducedAt);

    /// <summary>The number of connections that the hub has closed.</summary>
    public int Closed => Clients.Count(client => client.IsClosed);

    /// <summary>Connects clients, and waits until the hub has sent all expected introductions.</summary>
    /// <param name="hubs">The addresses of the hub's processes, which clients use round-robin.</param>
    /// <param name="count">The number of clients.</param>
    /// <param name="networkSize">The number of clients per network.</param>
    /// <param name="stop">Cancels the operation.</param>
    public static async Task<Crowd> JoinAsync(IReadOnlyList<IPEndPoint> hubs, int count, int networkSize, CancellationToken stop)
    {
        string run = Guid.NewGuid().ToString("N");
        Crowd crowd = await ConnectAsync(hubs, count, i => $"{run}-{i / networkSize}", stop);
        await crowd.DisposeOnFailureAsync(crowd.MeetAsync(networkSize, stop));
        return crowd;
    }

    /// <summary>Connects clients without waiting for their introductions.</summary>
    /// <param name="hubs">The addresses of the hub's processes, which clients use round-robin.</param>
    /// <param name="count">The number of clients.</param>
    /// <param name="networkOf">The network that the client with this index joins; null for none.</param>
    /// <param name="stop">Cancels the operation.</param>
    public static async Task<Crowd> ConnectAsync(IReadOnlyList<IPEndPoint> hubs, int count, Func<int, string?> networkOf, CancellationToken stop)
    {
        Crowd crowd = new(count);
        ParallelOptions options = new() { MaxDegreeOfParallelism = Lanes, CancellationToken = stop };
        await crowd.DisposeOnFailureAsync(Parallel.ForAsync(0, count, options, async (i, ended) =>
            crowd._clients[i] = await LeanClient.ConnectAsync(hubs[i % hubs.Count], RandomId(), networkOf(i), ended)));
        return crowd;
    }

    public void Dispose()
    {
        foreach (LeanClient? client in _clients)
            client?.Dispose();
    }

    private static string RandomId()
    {
        byte[] id = new byte[PeerId.ByteLength];
        Random.Shared.NextBytes(id);
        return Convert.ToHexStringLower(id);
    }

    // The hub introduces each new client to a sample of the members, and each of those members to the new client.
    private static int IntroductionsOf(int members) => Enumerable.Range(0, members).Sum(before => 2 * Math.Min(before, BenchHub.Sample));

    private async Task DisposeOnFailureAsync(Task task)
    {
        try
        {
            await task;
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    private async Task MeetAsync(int networkSize, CancellationToken stop)
    {
        int due = (_clients.Length / networkSize * IntroductionsOf(networkSize)) + IntroductionsOf(_clients.Length % networkSize);
        int seen = 0;
        for (long last = Stopwatch.GetTimestamp(); seen < due; await Task.Delay(Glance, stop))
        {
            int now = Clients.Sum(client => client.Introductions);
            if (now > seen)
                last = Stopwatch.GetTimestamp();
            else if (Stopwatch.GetElapsedTime(last) > Silence)
                throw new TimeoutException($"of {due:N0} introductions among {_clients.Length:N0} clients {now:N0} came; the hub ended {Closed:N0} connections");
            seen = now;
        }
    }
}
