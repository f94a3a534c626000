using System.Diagnostics;

namespace PeerPigeon.Bench.Processes;

/// <summary>A hub and the peers of one network, each in a child process on this machine.</summary>
internal sealed class LocalMesh : IAsyncDisposable
{
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly HubProcess _hub;

    private LocalMesh(HubProcess hub, PeerProcess[] peers)
    {
        _hub = hub;
        Peers = peers;
    }

    public IReadOnlyList<PeerProcess> Peers { get; }

    /// <summary>Total CPU time of the peers. The hub is idle once they are linked.</summary>
    public TimeSpan Cpu => Peers.Aggregate(TimeSpan.Zero, (sum, peer) => sum + peer.Cpu);

    /// <summary>Starts the hub and the peers, and waits until each peer knows all others.</summary>
    /// <param name="options">The additional command-line options of each peer.</param>
    public static async Task<LocalMesh> StartAsync(CancellationToken stop, params IReadOnlyList<string[]> options)
    {
        HubProcess hub = await HubProcess.StartAsync(stop);
        LocalMesh mesh = new(hub, [.. options.Select(own => new PeerProcess(hub.Url, own))]);
        try
        {
            await mesh.AwaitMembersAsync(stop);
            return mesh;
        }
        catch
        {
            await mesh.DisposeAsync();
            throw;
        }
    }

    /// <summary>Throws if a peer has exited.</summary>
    public void EnsureAlive()
    {
        foreach (PeerProcess peer in Peers)
            peer.EnsureAlive();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Peers.Select(peer => peer.DisposeAsync().AsTask()));
        await _hub.DisposeAsync();
    }

    private async Task AwaitMembersAsync(CancellationToken stop)
    {
        long began = Stopwatch.GetTimestamp();
        while (Peers.Any(peer => peer.Members < Peers.Count - 1))
        {
            EnsureAlive();
            if (Stopwatch.GetElapsedTime(began) > JoinTimeout)
                throw new TimeoutException($"the benchmark's peers did not all discover each other within {JoinTimeout.TotalSeconds:0} s");
            await Task.Delay(PollInterval, stop);
        }
    }
}
