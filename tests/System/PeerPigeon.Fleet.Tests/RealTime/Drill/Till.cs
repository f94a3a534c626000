using System.Collections.Concurrent;
using System.Diagnostics;
using PeerPigeon.TestKit;

namespace Fleet.RealTime.Drill;

/// <summary>Sells at one shop, and remembers what it told its customers. It is outside the shop's machine, so it survives every event.</summary>
internal sealed class Till(Chain chain, string shop, Random random)
{
    private readonly ConcurrentDictionary<Sale, TestMachine> _confirmed = [];

    public string Shop => shop;

    /// <summary>The confirmed sales, each with the last machine that confirmed it.</summary>
    public IReadOnlyDictionary<Sale, TestMachine> Confirmed => _confirmed;

    /// <summary>Sells until closing time, and then finishes the current sale. No sale is therefore left in doubt.</summary>
    public async Task RunAsync(Task closing, CancellationToken abort)
    {
        for (int number = 1; !closing.IsCompleted; number++)
        {
            Sale sale = new(shop, $"R{number}", random.Next(1, 100_000) / 100m);
            await SellAsync(sale, abort);

            // As if the answer had been lost.
            if (random.Next(10) == 0)
                await SellAsync(sale, abort);
            await Task.Delay(random.Next(200, 2000), abort);
        }
    }

    private async Task SellAsync(Sale sale, CancellationToken abort)
    {
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(200, abort))
        {
            TestMachine machine = chain[shop];
            try
            {
                using HttpClient http = machine.CreateClient();
                using HttpResponseMessage response = await http.PostAsJsonAsync("sales", new { sale.Receipt, sale.Amount, Cashier = "Ada" }, abort);
                response.EnsureSuccessStatusCode();
                _confirmed[sale] = machine;
                return;
            }
            catch (HttpRequestException error) when ((int?)error.StatusCode is null or >= 500 && waited.Elapsed < Chain.HangGuard)
            {
                // The shop is down, or went down during the request.
            }
        }
    }
}
