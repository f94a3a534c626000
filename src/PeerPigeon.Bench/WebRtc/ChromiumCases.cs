using Newtonsoft.Json.Linq;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Bench.WebRtc;

/// <summary>The WebRTC cases between .NET and a Chromium tab, with tab-to-tab cases as the baseline.</summary>
internal sealed class ChromiumCases(
    Chromium chromium, RemotePage one, RemotePage two, DatagramSocketKind kind, WebRtcPlan plan, BenchView view, CancellationToken stop)
{
    private const string Net = BenchSide.Dotnet, Tab = BenchSide.Chromium;

    /// <summary>Ids of connections between tabs. Connections with this process count from 1.</summary>
    private int _lastId = 1_000_000;

    private readonly string _sockets = kind.ToString().ToLowerInvariant();

    public async Task RunAsync()
    {
        await using RtcEndpoint endpoint = new(RemoteAgent.Options(kind, new RtcOptions().SendLimit));
        LocalSide local = new(endpoint, one, stop);
        (int id, BenchConnection connection) = await local.OpenAsync(BenchConnection.Echo, BenchConnection.Bulk);
        (int tabsId, _) = await ConnectTabsAsync(BenchConnection.Echo, BenchConnection.Bulk);
        // Warm-up: a tab's first second of data is slow with any remote end.
        await local.FloodAsync(id, connection, WebRtcPlan.BulkBytes, plan);
        await local.ReceiveFloodAsync(id, connection, WebRtcPlan.BulkBytes, plan);
        await FloodTabAsync(tabsId, WebRtcPlan.BulkBytes);
        foreach (int bytes in WebRtcPlan.MessageBytes)
        {
            view.Add(WebRtcCases.Throughput(Net, Tab, _sockets, bytes, await local.FloodAsync(id, connection, bytes, plan)));
            view.Add(WebRtcCases.Throughput(Tab, Net, _sockets, bytes, await local.ReceiveFloodAsync(id, connection, bytes, plan)));
            view.Add(WebRtcCases.Throughput(Tab, Tab, null, bytes, await FloodTabAsync(tabsId, bytes)));
        }

        view.Add(WebRtcCases.RoundTrip(Net, Tab, _sockets, "idle", [("behind", "nothing")], await local.PingAsync(connection, plan), null));
        (double[] micros, double megabytes) = await local.PingBehindBulkAsync(id, connection, plan);
        view.Add(WebRtcCases.RoundTrip(Net, Tab, _sockets, "under load", [("behind", "bulk")], micros, megabytes));
        view.Add(WebRtcCases.RoundTrip(Tab, Tab, null, "idle", [("behind", "nothing")], await PingTabAsync(tabsId), null));
        await connection.CloseAsync();
        await CloseTabsAsync(tabsId);

        view.Add(WebRtcCases.Connect(Net, Tab, _sockets, await local.ConnectAsync(plan.Connects)));
        List<double> millis = [];
        for (var i = 0; i < plan.Connects; i++)
        {
            (int id2, double took) = await ConnectTabsAsync(BenchConnection.Echo);
            millis.Add(took);
            await CloseTabsAsync(id2);
        }

        view.Add(WebRtcCases.Connect(Tab, Tab, null, [.. millis]));
    }

    private async Task<(int Id, double Millis)> ConnectTabsAsync(params string[] labels)
    {
        int id = ++_lastId;
        one.Listen(id, two.Signal);
        two.Listen(id, one.Signal);
        JObject answer = await one.CommandAsync("connect", stop, ("id", id), ("labels", new JArray(labels)));
        return (id, (double)answer["millis"]!);
    }

    private async Task CloseTabsAsync(int id)
    {
        await one.CommandAsync("close", stop, ("id", id));
        await two.CommandAsync("close", stop, ("id", id));
        one.Forget(id);
        two.Forget(id);
    }

    private async Task<(BenchColumn, double?)[]> FloodTabAsync(int id, int bytes)
    {
        Func<TimeSpan?> cpu = () => chromium.Cpu;
        await one.CommandAsync("flood", stop, ("id", id), ("bytes", bytes));
        (BenchColumn, double?)[] figures = await ThroughputMeter.MeasureAsync(
            async () => TrafficCounters.Of(await two.CommandAsync("count", stop, ("id", id))), cpu, cpu, plan, stop);
        await one.CommandAsync("stopFlood", stop, ("id", id));
        return figures;
    }

    private async Task<double[]> PingTabAsync(int id)
    {
        JObject answer = await one.CommandAsync("ping", stop, ("id", id), ("bytes", WebRtcPlan.PingBytes), ("millis", plan.Measure.TotalMilliseconds));
        return [.. answer["micros"]!.Select(micros => (double)micros)];
    }
}
