using System.Diagnostics;
using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Bench.WebRtc;

/// <summary>The WebRTC cases between this process and a second .NET process.</summary>
internal sealed class DotnetCases(RemoteSide remote, DatagramSocketKind kind, WebRtcPlan plan, BenchView view, CancellationToken stop)
{
    private const string Net = BenchSide.Dotnet;
    private const long SmallSendLimit = 128 * 1024;

    private readonly long _sendLimit = new RtcOptions().SendLimit;
    private readonly string _sockets = kind.ToString().ToLowerInvariant();

    public async Task RunAsync()
    {
        await ResetRemoteEndpointAsync(_sendLimit);
        await using (RtcEndpoint local = new(RemoteAgent.Options(kind, _sendLimit)))
        {
            LocalSide end = new(local, remote, stop);
            await ThroughputAsync(end);
            await RoundTripAsync(end, sendLimit: null);
            await RoundTripAsync(end, _sendLimit);
        }

        await ResetRemoteEndpointAsync(SmallSendLimit);
        await using (RtcEndpoint local = new(RemoteAgent.Options(kind, SmallSendLimit)))
            await RoundTripAsync(new(local, remote, stop), SmallSendLimit);

        await ResetRemoteEndpointAsync(_sendLimit);
        await using (RtcEndpoint local = new(RemoteAgent.Options(kind, _sendLimit)))
            view.Add(WebRtcCases.Connect(Net, Net, _sockets, await new LocalSide(local, remote, stop).ConnectAsync(plan.Connects)));
        await ManyConnectionsAsync();
    }

    private async Task ThroughputAsync(LocalSide local)
    {
        (int id, BenchConnection connection) = await local.OpenAsync(BenchConnection.Echo, BenchConnection.Bulk);
        // Warm-up: the JIT compiler is busy during the first second.
        await local.FloodAsync(id, connection, WebRtcPlan.MessageBytes[0], plan);
        await local.FloodAsync(id, connection, WebRtcPlan.BulkBytes, plan);
        foreach (int bytes in WebRtcPlan.MessageBytes)
            view.Add(WebRtcCases.Throughput(Net, Net, _sockets, bytes, await local.FloodAsync(id, connection, bytes, plan)));
        await connection.CloseAsync();
    }

    private async Task RoundTripAsync(LocalSide local, long? sendLimit)
    {
        (int id, BenchConnection connection) = await local.OpenAsync(BenchConnection.Echo, BenchConnection.Bulk);
        if (sendLimit is { } limit)
        {
            (double[] micros, double megabytes) = await local.PingBehindBulkAsync(id, connection, plan);
            string label = string.Create(CultureInfo.InvariantCulture, $"under load, send limit {limit >> 10:N0} KiB");
            view.Add(WebRtcCases.RoundTrip(Net, Net, _sockets, label, [("behind", "bulk"), ("sendLimit", limit)], micros, megabytes));
        }
        else
        {
            view.Add(WebRtcCases.RoundTrip(Net, Net, _sockets, "idle", [("behind", "nothing")], await local.PingAsync(connection, plan), null));
        }

        await connection.CloseAsync();
    }

    /// <summary>
    /// Measures the remote process with many connections. Each needs its own local endpoint, because two endpoints share at most one connection.
    /// </summary>
    private async Task ManyConnectionsAsync()
    {
        JObject empty = await remote.CommandAsync("usage", stop);
        List<RtcEndpoint> endpoints = [];
        try
        {
            foreach (int count in plan.MemoryCounts.Append(plan.IdleConnections).Order())
            {
                while (endpoints.Count < count)
                {
                    endpoints.Add(new(RemoteAgent.Options(kind, _sendLimit)));
                    await new LocalSide(endpoints[^1], remote, stop).OpenAsync(BenchConnection.Echo);
                }

                if (count == plan.IdleConnections)
                    await IdleAsync(count);
                if (plan.MemoryCounts.Contains(count))
                    view.Add(Memory(count, empty, await remote.CommandAsync("usage", stop)));
            }
        }
        finally
        {
            await Task.WhenAll(endpoints.Select(endpoint => endpoint.DisposeAsync().AsTask()));
        }
    }

    private async Task IdleAsync(int count)
    {
        await Task.Delay(plan.Settle, stop);
        TimeSpan? before = remote.Cpu;
        long began = Stopwatch.GetTimestamp();
        await Task.Delay(plan.Idle, stop);
        double? percent = 100 * ((remote.Cpu - before) / Stopwatch.GetElapsedTime(began));
        view.Add(ConnectionsCase("idle", count, (BenchColumn.CorePercent, percent)));
    }

    private BenchCase Memory(int count, JObject empty, JObject full) => ConnectionsCase(
        "memory",
        count,
        (BenchColumn.Rss, ((double)full["rss"]! - (double)empty["rss"]!) / count),
        (BenchColumn.Managed, ((double)full["managed"]! - (double)empty["managed"]!) / count),
        (BenchColumn.Threads, (double)full["threads"]!),
        (BenchColumn.ThreadsBefore, (double)empty["threads"]!));

    private BenchCase ConnectionsCase(string caseKind, int count, params (BenchColumn, double?)[] figures) =>
        WebRtcCases.Between(Net, Net, _sockets, caseKind, $"{count} connections", [("connections", count)], figures);

    private Task<JObject> ResetRemoteEndpointAsync(long sendLimit) => remote.CommandAsync("endpoint", stop, ("sockets", (int)kind), ("sendLimit", sendLimit));
}
