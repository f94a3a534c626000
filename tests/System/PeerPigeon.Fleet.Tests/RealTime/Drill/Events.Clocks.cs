using PeerPigeon.TestKit;

namespace Fleet.RealTime.Drill;

// Wrong dates.
internal sealed partial class Events
{
    // With two wrong clocks, a difference would not show which one to correct. It sorts before all other reservations.
    private const string Clocks = "clocks";

    private TimeSpan Days() => TimeSpan.FromDays(random.Next(1, 60));

    private TimeSpan Years() => TimeSpan.FromDays(365 * random.Next(2, 21));

    // Sales are booked all the same.
    private async Task SetWrongDateAsync(string name, TimeSpan error)
    {
        await drill.ReserveAsync([Clocks], () => RunWithWrongDateAsync(name, error, OutageAsync));
        await RecoverAsync(ShopsOf(name));
    }

    // The office finds the sales too old for its inbox.
    private Task ExceedRetentionAsync(string name, TimeSpan error) => drill.ReserveAsync([Clocks, Incident], async () =>
    {
        await RunWithWrongDateAsync(name, error, () => _operator.AwaitShopHealthAsync(ShopsOf(name), "beyond the inbox's retention"));

        // The inbox would recognize a sale that had an effect, because the drill is too short for it to delete a key.
        await RecoverAsync(ShopsOf(name), _chain.Shops.Contains(name) ? "renew" : "retry");
    });

    // As with a dead battery, the date is wrong after a power failure. It is corrected while the machine runs.
    private Task RunWithWrongDateAsync(string name, TimeSpan error, Func<Task> meanwhile) => drill.ReserveAsync([name], async () =>
    {
        TestMachine machine = _chain[name];
        drill.Log($"{name} restarts with a date that is off by {error.Days:+0;-0} days");
        await machine.CrashAsync();
        machine.ClockOffset = error;
        await machine.StartAsync();

        Operator.Report report = await _operator.AwaitLogAsync(name, "synchronize the clocks");
        await meanwhile();
        _operator.Remedy(report, $"correct the clock of {name}", () => machine.ClockOffset = TimeSpan.Zero);
    });

    /// <summary>The shops whose sales depend on a machine.</summary>
    private List<string> ShopsOf(string name) => _chain.Shops.Contains(name) ? [name] : _chain.Shops;
}
