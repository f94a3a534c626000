using Newtonsoft.Json.Linq;

namespace PeerPigeon.Benchmarks;

/// <summary>Measures what idle peers cost, how a fleet recovers, and what a roster costs.</summary>
internal static class FleetBenchmark
{
    private const int IdleLeaves = 3;
    private const int Leaves = 500, Members = 100;
    private const string Column = "PeerPigeon";

    // Comparisons and beacons die down after the start. The window is a multiple of the keepalive intervals: 25 s for a link, 50 s for the hub.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(90), Window = TimeSpan.FromSeconds(100);

    public static Section Section { get; } = new(
        "fleet",
        "Idle traffic and fleets",
        $"""
        Two servers and {IdleLeaves} leaves run as processes, each behind its own NAT, with direct WebRTC links. After at least
        {SettleTime.TotalSeconds} s, each peer's IPv4 bytes in both directions are counted for {Window.TotalSeconds} s, including its hub connection.
        The ranges are over the peers. The second table comes from one run each of `pigeon sim fleet --nodes {Leaves}`, with two servers and
        leaves on slow lines, and of `pigeon sim removal --nodes {Members}`. Their times are virtual, and their bytes exclude transport headers and
        keepalives. The third comes from the microbenchmark `managed`, with five rounds and 64 callers in one process.
        """,
        RunAsync);

    private static async Task RunAsync(SectionRun run)
    {
        ResultTable idle = run.AddTable("Idle peer");
        await using IdleFleet fleet = new(run.Stop);
        await fleet.StartAsync(run.Quick ? 1 : IdleLeaves);

        // The other measurements use the time in which the fleet settles.
        Task settled = Task.Delay(run.Quick ? TimeSpan.Zero : SettleTime, run.Stop);
        await SimulateAsync(run);
        await MeasureRosterAsync(run);
        await settled;
        await fleet.MeasureAsync(run.Quick ? Window / 3 : Window, idle);
    }

    private static async Task SimulateAsync(SectionRun run)
    {
        ResultTable table = run.AddTable("Simulation");
        JObject fleet = await ResultAsync("fleet", Leaves), removal = await ResultAsync("removal", Members);
        table.Add("Frames of the noisiest idle leaf, kB a day", Column, (double)fleet["idleLeafBytesPerDay"]! / 1000);
        table.Add("A leaf loses power, until the servers unlist it, s", Column, (double)fleet["unlistedSeconds"]!);
        table.Add("A server has restarted, until it has served every leaf, s", Column, (double)fleet["servedAfterRestartSeconds"]!);
        table.Add("The same after a crash, s", Column, (double)fleet["servedAfterCrashSeconds"]!);
        table.Add("A removal, until every member knows it, s", Column, (double)removal["seconds"]!);
        table.Add("Its statement and key, bytes per member", Column, (double)removal["bytesPerMember"]!);
        table.Add("The same with the repair of the overlay", Column, (double)removal["withRepair"]!);

        async Task<JObject> ResultAsync(string scenario, int nodes) =>
            await Tool.ResultAsync(["sim", scenario, "--nodes", $"{(run.Quick ? 10 : nodes)}"], run.Stop);
    }

    private static async Task MeasureRosterAsync(SectionRun run)
    {
        (Figure load, Figure plain, Figure managed) = await ManagedBenchmark.RunAsync(new(run.Quick, npm: null, TextWriter.Null));
        ResultTable table = run.AddTable("Managed network");
        table.Add($"Time to {load.Name}, ms", Column, load.Median / 1000);
        table.Add("Requests/s under a policy ÷ in a private network", Column, managed.TimesBetterThan(plain.Median));
    }
}
