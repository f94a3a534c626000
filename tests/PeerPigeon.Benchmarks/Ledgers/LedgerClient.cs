using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace PeerPigeon.Benchmarks.Ledgers;

/// <summary>The sender or the receiver of an outbox on PostgreSQL, in a process of its own. Wolverine's project compiles this file too.</summary>
internal abstract class LedgerClient
{
    public const string Sender = "sender", Receiver = "receiver";

    /// <summary>The commands. Each has a number of sales as its argument, and is answered with a number.</summary>
    public const string Backlog = "backlog", Lone = "lone", Burst = "burst", Expect = "expect", Drain = "drain";

    public const int ListLength = 100;

    private static readonly TimeSpan LoneInterval = TimeSpan.FromMilliseconds(50), DrainInterval = TimeSpan.FromMilliseconds(200);
    private static readonly string Text = new('x', 80);

    protected SalesTally Tally { get; } = new();

    public async Task RunAsync()
    {
        using IHost host = await StartAsync();
        Console.WriteLine("ready");
        while (await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } line)
        {
            string[] words = line.Split(' ');
            int count = int.Parse(words[1], CultureInfo.InvariantCulture);
            double answer = 0;
            if (words[0] == Expect)
                answer = await Tally.ExpectAsync(count);
            else
                await ExecuteAsync(host.Services, words[0], count);
            Console.WriteLine(answer.ToString(CultureInfo.InvariantCulture));
        }

        await host.StopAsync();
    }

    protected static Sale NewSale() => new(Stopwatch.GetTimestamp(), Text);

    /// <summary>Creates the tables, and starts the host.</summary>
    protected abstract Task<IHost> StartAsync();

    /// <summary>Saves some new sales, and a row of the application if there is one, in one transaction.</summary>
    protected abstract Task SaveAsync(IServiceProvider scope, int sales, Booking? row);

    protected abstract Task<bool> HasOutboxRowsAsync(IServiceProvider scope);

    private async Task ExecuteAsync(IServiceProvider services, string command, int count)
    {
        if (command == Drain)
        {
            await DrainAsync(services);
            return;
        }

        int perTransaction = command == Backlog ? ListLength : 1;
        for (int left = count; left > 0; left -= perTransaction)
        {
            if (command == Lone)
                await Task.Delay(LoneInterval);
            await using AsyncServiceScope scope = services.CreateAsyncScope();
            await SaveAsync(scope.ServiceProvider, Math.Min(left, perTransaction), command == Backlog ? null : new Booking(Text));
        }
    }

    private async Task DrainAsync(IServiceProvider services)
    {
        for (var hasRows = true; hasRows;)
        {
            await Task.Delay(DrainInterval);
            await using AsyncServiceScope scope = services.CreateAsyncScope();
            hasRows = await HasOutboxRowsAsync(scope.ServiceProvider);
        }
    }
}
