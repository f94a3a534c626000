using System.Collections.Concurrent;
using PeerPigeon.TestKit;

namespace Fleet.RealTime.Drill;

/// <summary>One run of the drill: the tills sell while events happen, and then the ledger is audited.</summary>
internal sealed class DrillRun
{
    private const int ConcurrentEvents = 3;

    private readonly int _seed;
    private readonly ConcurrentQueue<string> _history = [];
    private readonly ConcurrentDictionary<string, SemaphoreSlim> _reservations = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(TestMachine Machine, string Receipt), bool> _destroyed = [];

    public DrillRun(Chain chain, int seed)
    {
        (Chain, _seed, Operator) = (chain, seed, new(chain, Log));
        Tills = [.. chain.Shops.Select((shop, number) => new Till(chain, shop, new(seed * 1000 + number)))];
    }

    public Chain Chain { get; }

    public Operator Operator { get; }

    public IReadOnlyList<Till> Tills { get; }

    public IEnumerable<string> History => _history;

    public void Log(string text) => _history.Enqueue($"{Chain.Time} {text}");

    /// <summary>Excuses sales that a machine has confirmed. Call it only for those of which the drill has destroyed every readable copy.</summary>
    public void Excuse(TestMachine shop, IEnumerable<string> receipts)
    {
        foreach (string receipt in receipts)
            _destroyed[(shop, receipt)] = true;
    }

    /// <summary>Waits until a shop has confirmed some more sales.</summary>
    public Task SellAsync(string shop, int count)
    {
        Till till = Tills.Single(till => till.Shop == shop);
        int goal = till.Confirmed.Count + count;
        return Chain.WaitUntilAsync(() => till.Confirmed.Count >= goal);
    }

    /// <summary>Keeps other events away from some machines, lines or the hub during an action.</summary>
    public async Task ReserveAsync(IEnumerable<string> names, Func<Task> action)
    {
        // One order for all events rules out a deadlock.
        SemaphoreSlim[] reservations = [.. names.Order(StringComparer.Ordinal).Select(name => _reservations.GetOrAdd(name, _ => new(1)))];
        foreach (SemaphoreSlim reservation in reservations)
            await reservation.WaitAsync();
        try
        {
            await action();
        }
        finally
        {
            Array.ForEach(reservations, reservation => reservation.Release());
        }
    }

    public async Task<Audit> RunAsync(int eventCount)
    {
        using CancellationTokenSource abort = new();
        Task events = RunEventsAsync(eventCount);
        Task selling = Task.WhenAll(Tills.Select(RunTillAsync));
        try
        {
            await events;
            await selling;
        }
        finally
        {
            await abort.CancelAsync();
        }

        Log("the tills close");
        try
        {
            await Chain.WaitUntilAsync(() => Chain.Shops.TrueForAll(shop => Chain.JournalOf(Chain[shop]).ReadOutbox().Count == 0));
            Log("the outboxes are empty");
        }
        catch (TimeoutException)
        {
            Log($"some outboxes are not empty after {Chain.HangGuard}");
        }

        var confirmed = Tills.SelectMany(till => till.Confirmed).ToDictionary();
        return Audit.Of(confirmed.Keys, Chain.Ledger.ReadBookings(), sale => _destroyed.ContainsKey((confirmed[sale], sale.Receipt)));

        // The events wait for sales, so they would otherwise fail first, and hide the cause.
        async Task RunTillAsync(Till till)
        {
            try
            {
                await till.RunAsync(closing: events, abort.Token);
            }
            catch (Exception error) when (!abort.IsCancellationRequested)
            {
                Log($"the till of {till.Shop} has stopped: {error}");
                throw;
            }
        }
    }

    private async Task RunEventsAsync(int count)
    {
        await Chain.WaitUntilAsync(() => Tills.All(till => till.Confirmed.Count > 0));
        await Parallel.ForEachAsync(Draw().Take(count), new ParallelOptions { MaxDegreeOfParallelism = ConcurrentEvents }, async (next, cancel) =>
        {
            await Task.Delay(next.Random.Next(1500), cancel);
            await next.Event(new(this, next.Random));
        });
    }

    // Shuffled rounds give even a short drill every event. Each event has its own generator, so that timing does not change its choices.
    private IEnumerable<(Func<Events, Task> Event, Random Random)> Draw()
    {
        Random random = new(_seed);
        while (true)
        {
            Func<Events, Task>[] round = [.. Events.All];
            random.Shuffle(round);
            foreach (Func<Events, Task> next in round)
                yield return (next, new(random.Next()));
        }
    }
}
