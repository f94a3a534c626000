using System.Net;
using System.Net.Sockets;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Hub;

namespace PeerPigeon.Benchmarks;

/// <summary>The gateway for web pages, beside a hand-written SignalR hub.</summary>
internal static class PagesBenchmark
{
    private const string Gateway = "PeerPigeon", Rival = "SignalR", RivalWithRedis = "SignalR, Redis", One = "one-replica", Two = "two-replicas";

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(10), Round = TimeSpan.FromSeconds(2);

    public static Section Section { get; } = new(
        "pages",
        "Web pages",
        """
        2,000 WebSocket clients in one process each follow one group, and get messages of about 100 bytes. The rival is a hand-written SignalR
        hub with groups. At one replica, each group gets one message at a time, and the table has the server's CPU time. Across two replicas,
        each group has two clients at each, and both send to all groups, in bursts. The mesh is encrypted, and Redis is not. A round takes 2 s.
        """,
        RunAsync)
    {
        Rows = [One, Two],
    };

    private static async Task RunAsync(SectionRun run)
    {
        await using HubServer hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        if (run.Includes(One))
        {
            ResultTable table = run.AddTable("One replica: CPU per delivery, µs", (Gateway, Rival));
            foreach (int groupSize in (int[])[4, 100, PageSite.Clients])
                await CompareCpuAsync(run, table, groupSize, hub.Urls[0]);
        }

        if (run.Includes(Two))
            await CompareRatesAsync(run, hub.Urls[0]);
    }

    private static async Task CompareCpuAsync(SectionRun run, ResultTable table, int groupSize, string hub)
    {
        await using PageSite gateway = new(groupSize, run.Stop), rival = new(groupSize, run.Stop);
        await gateway.StartAsync(PageProduct.Gateway, hub, replicas: 1);
        await rival.StartAsync(PageProduct.Hub, backplane: "none", replicas: 1);
        await TakeTurnsAsync(run, [(Gateway, gateway), (Rival, rival)], burst: 1, (title, result) =>
            table.Add($"Groups of {groupSize:N0}", title, result.CpuMicrosecondsPerDelivery));
    }

    private static async Task CompareRatesAsync(SectionRun run, string hub)
    {
        const int GroupSize = 4;
        string version = (await Tool.VersionAsync("redis-server", run.Stop)).Split(' ').First(word => word.StartsWith("v=", StringComparison.Ordinal));
        run.Notes.Add($"Compared with Redis {version[2..]}.");
        int port = FindFreePort();
        TaskCompletionSource isReady = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using ChildProcess redis = Tool.Start(new("redis-server", ["--bind", "127.0.0.1", "--port", $"{port}", "--save", ""]), line =>
        {
            if (line.Contains("Ready to accept", StringComparison.Ordinal))
                isReady.TrySetResult();
        });
        await isReady.Task.WaitAsync(run.Stop);

        await using PageSite gateway = new(GroupSize, run.Stop), rival = new(GroupSize, run.Stop);
        await gateway.StartAsync(PageProduct.Gateway, hub, replicas: 2);
        await rival.StartAsync(PageProduct.HubWithRedis, $"127.0.0.1:{port}", replicas: 2);
        ResultTable table = run.AddTable("Two replicas: messages/s to 500 groups", (Gateway, RivalWithRedis));
        foreach (int burst in (int[])[1, 10])
        {
            await TakeTurnsAsync(run, [(Gateway, gateway), (RivalWithRedis, rival)], burst, (title, result) =>
                table.Add($"Bursts of {2 * burst} for each group", title, result.MessagesPerSecond));
        }
    }

    private static async Task TakeTurnsAsync(
        SectionRun run, (string Title, PageSite Site)[] sites, int burst,
        Action<string, (double MessagesPerSecond, double CpuMicrosecondsPerDelivery)> record)
    {
        foreach ((_, PageSite site) in run.Quick ? [] : sites)
            await site.MeasureAsync(burst, WarmUp);
        for (var round = 0; round < run.Rounds; round++)
        {
            foreach ((string title, PageSite site) in sites)
                record(title, await site.MeasureAsync(burst, Round));
        }
    }

    private static int FindFreePort()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
