using System.Diagnostics;
using System.Net;
using PeerPigeon.Protocol;

namespace PeerPigeon.Bench.Hub;

/// <summary>Connects and owns many <see cref="LoadClient"/> instances.</summary>
internal sealed class LoadClientPool : IDisposable
{
    // Connections that are opened at the same time.
    private const int MaxConcurrentConnects = 8;

    // Outstanding introductions count as missing after this long without a new one.
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly LoadClient?[] _clients;

    private LoadClientPool(int count) => _clients = new LoadClient?[count];

    public IReadOnlyList<LoadClient> Clients => _clients!;

    /// <summary>The <see cref="Stopwatch"/> timestamp of the last introduction.</summary>
    public long IntroducedAt => Clients.Max(client => client.IntroducedAt);

    /// <summary>The number of connections that the hub has closed.</summary>
    public int Closed => Clients.Count(client => client.IsClosed);

    /// <summary>Connects clients, and waits until the hub has sent all expected introductions.</summary>
    /// <param name="hubs">The addresses of the hub's processes, which clients use round-robin.</param>
    /// <param name="networkSize">The number of clients per network.</param>
    public static async Task<LoadClientPool> JoinAsync(IReadOnlyList<IPEndPoint> hubs, int count, int networkSize, CancellationToken stop)
    {
        string run = Guid.NewGuid().ToString("N");
        LoadClientPool pool = await ConnectAsync(hubs, count, i => $"{run}-{i / networkSize}", stop);
        await pool.DisposeOnFailureAsync(pool.AwaitIntroductionsAsync(networkSize, stop));
        return pool;
    }

    /// <summary>Connects clients without waiting for their introductions.</summary>
    /// <param name="hubs">The addresses of the hub's processes, which clients use round-robin.</param>
    /// <param name="networkOf">The network that the client with this index joins; null for none.</param>
    public static async Task<LoadClientPool> ConnectAsync(
        IReadOnlyList<IPEndPoint> hubs, int count, Func<int, string?> networkOf, CancellationToken stop)
    {
        LoadClientPool pool = new(count);
        ParallelOptions options = new() { MaxDegreeOfParallelism = MaxConcurrentConnects, CancellationToken = stop };
        await pool.DisposeOnFailureAsync(Parallel.ForAsync(0, count, options, async (i, ended) =>
            pool._clients[i] = await LoadClient.ConnectAsync(hubs[i % hubs.Count], RandomId(), networkOf(i), ended)));
        return pool;
    }

    public void Dispose()
    {
        foreach (LoadClient? client in _clients)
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

    private async Task AwaitIntroductionsAsync(int networkSize, CancellationToken stop)
    {
        int due = (_clients.Length / networkSize * IntroductionsOf(networkSize)) + IntroductionsOf(_clients.Length % networkSize);
        int seen = 0;
        for (long last = Stopwatch.GetTimestamp(); seen < due; await Task.Delay(PollInterval, stop))
        {
            int now = Clients.Sum(client => client.Introductions);
            if (now > seen)
                last = Stopwatch.GetTimestamp();
            else if (Stopwatch.GetElapsedTime(last) > StallTimeout)
                throw new TimeoutException($"only {now:N0} of {due:N0} introductions reached the {_clients.Length:N0} clients; the hub closed {Closed:N0} connections");
            seen = now;
        }
    }
}
