using System.Globalization;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;

namespace PeerPigeon.Benchmarks;

/// <summary>The entry point of the server's child process, which keeps its memory and CPU time separate from the clients'.</summary>
internal static class Server
{
    public const string Hub = "hub";
    public const string Raw = "raw";

    // Lifts the rate and connection limits that a load generator would hit.
    private const string Limits =
        """
        peerpigeon.hub.limits {
          messages-per-second = 10000000, message-burst = 10000000, messages-per-address = 10000000
          connections-per-address = 20000, connects-per-address = 20000
        }
        """;

    /// <summary>Prints the server's address, then answers each input line with its resource usage. Exits when the input closes.</summary>
    public static async Task RunAsync(string kind)
    {
        await using IAsyncDisposable server = kind switch
        {
            Hub => await HubServer.StartAsync(new()
            {
                Urls = ["http://127.0.0.1:0"],
                Config = HoconConfig.Parse($"akka.loglevel = WARNING\n{Limits}"),
            }),
            Raw => await RawRelay.StartAsync(),
            _ => throw new ArgumentException($"'{kind}' is no server; '{Hub}' and '{Raw}' are", nameof(kind)),
        };
        await Console.Out.WriteLineAsync(server is HubServer hub ? hub.Urls[0] : ((RawRelay)server).Url);
        while (await Console.In.ReadLineAsync() is not null)
            await Console.Out.WriteLineAsync(Usage());
    }

    private static string Usage()
    {
        for (var i = 0; i < 3; i++)
        {
            GC.Collect(2, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            GC.WaitForPendingFinalizers();
        }

        return string.Create(CultureInfo.InvariantCulture, $"{Environment.WorkingSet} {Environment.CpuUsage.TotalTime.TotalSeconds:R}");
    }
}
