using System.Reflection;
using PeerPigeon.Bench;

namespace PeerPigeon.Benchmarks.Ledgers;

/// <summary>The EF Core outbox and inbox on PostgreSQL, beside those of Wolverine.</summary>
internal static class WolverineBenchmark
{
    private const string Ours = "PeerPigeon", OurDefault = "PeerPigeon, serializable", Rival = "Wolverine";
    private const int BacklogSales = 1000, LoneSales = 40, WarmUpSales = 300;

    private static readonly Row[] Rows =
    [
        new("npgsql-default", "Npgsql's defaults", ""),
        new("npgsql-prepared", "Prepared statements", ";Max Auto Prepare=100;No Reset On Close=true"),
    ];

    private static readonly (string Name, LedgerSetUp SetUp)[] Backlogs =
        [("Backlog in turn", LedgerSetUp.Polls), ("Backlog in parallel", LedgerSetUp.Polls | LedgerSetUp.Parallel)];

    public static Section Section { get; } = new(
        "wolverine",
        "Outbox and inbox on PostgreSQL",
        """
        One process saves messages of about 100 bytes through an EF Core outbox. Another books each in a transaction with its inbox key, at the
        level `ReadCommitted`; the second column has our default level instead. A *backlog* is 1,000 messages, saved 100 at a time. They are booked
        *in turn*, for which we use a named addressee, or *in parallel*, up to 64 at once, with `To.Any`. A *lone* message is saved with a row of
        the application, 40 times, 50 ms apart; its latency runs from the save to the handler. Wolverine uses its PostgreSQL transport, a durable
        inbox and Solo mode, with its better setting for each load: it polls every 50 ms for a backlog, and uses `LISTEN/NOTIFY` for lone messages.
        Its processes share a database. Ours have one each, and also flush every message to the mesh's own queue, encrypt it, and return a receipt.
        Each pair has its own server, which flushes its commits and counts in the CPU time. All get the same connection string: *prepared
        statements* adds `Max Auto Prepare=100;No Reset On Close=true`. PGO and the spinning of the thread pool are off.
        """,
        RunAsync)
    {
        Rows = Array.ConvertAll(Rows, row => row.Name),
    };

    private static async Task RunAsync(SectionRun run)
    {
        string library = Path.Combine(Path.GetDirectoryName(LedgerLab.FindWolverine())!, "Wolverine.dll");
        string version = AssemblyName.GetAssemblyName(library).Version!.ToString(3);
        run.Notes.Add($"Compared with Wolverine {version}. It needs version 10 of EF Core and Npgsql.");
        foreach (Row row in Rows.Where(row => run.Includes(row.Name)))
        {
            ResultTable table = run.AddTable(row.Title, (Ours, Rival), (OurDefault, Rival));
            foreach ((string name, LedgerSetUp setUp) in Backlogs)
            {
                await CompareAsync(run, row, LedgerClient.Backlog, setUp, (column, result) =>
                {
                    table.Add($"{name}: messages/s", column, result.PerSecond);
                    table.Add($"{name}: CPU, ms per message", column, result.CpuMilliseconds);
                });
            }

            await CompareAsync(run, row, LedgerClient.Lone, LedgerSetUp.None, (column, result) =>
            {
                table.Add("Lone message: median latency, ms", column, result.LatencyMilliseconds);
                table.Add("Lone message: CPU, ms", column, result.CpuMilliseconds);
            });
        }

        if (MachineInfo.Load() is { } load && load > 2 * Environment.ProcessorCount)
            run.Notes.Add($"The machine was busy, with a load average of {load:0} at the end. All figures are rough, the CPU times least so.");
    }

    private static async Task CompareAsync(SectionRun run, Row row, string load, LedgerSetUp setUp, Action<string, LedgerLab.Result> record)
    {
        bool isBacklog = load == LedgerClient.Backlog;
        int count = isBacklog ? BacklogSales : LoneSales;
        await using LedgerLab lab = new(run, row.Settings);
        (string Column, LedgerLab.Pair Pair)[] sides =
        [
            (Ours, await lab.StartMeshAsync(setUp)),
            (OurDefault, await lab.StartMeshAsync(setUp | LedgerSetUp.Serializable)),
            (Rival, await lab.StartWolverineAsync(setUp)),
        ];
        for (var i = 0; i < (run.Quick ? 0 : 2); i++)
        {
            // Single saves without a pause run most of the code often enough for .NET to optimize it.
            foreach ((_, LedgerLab.Pair pair) in sides)
            {
                await pair.MeasureAsync(LedgerClient.Burst, WarmUpSales);
                await pair.MeasureAsync(load, count);
            }
        }

        for (var round = 0; round < run.Rounds; round++)
        {
            foreach ((string column, LedgerLab.Pair pair) in sides)
            {
                await pair.Server.TidyAsync(run.Stop);
                record(column, await pair.MeasureAsync(load, count));
            }

            Array.Reverse(sides);
        }
    }

    private sealed record Row(string Name, string Title, string Settings);
}
