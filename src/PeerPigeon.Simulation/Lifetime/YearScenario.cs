namespace PeerPigeon.Simulation;

/// <summary>Scenario in which devices are switched on every day and add to five counters. The store must not grow with the restarts.</summary>
/// <remarks>To keep it cheap, the devices synchronize with the server only after the first week, then every two weeks, and on the last day.</remarks>
internal static class YearScenario
{
    private const int Week = 7;

    private static readonly string[] Counters = ["starts", "orders", "errors", "refunds", "prints"];

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace) => Run(arguments, trace, days: 365);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace, int days)
    {
        using DeviceFleet fleet = new(arguments.Seed, trace);
        Device server = fleet.Add();
        Device[] devices = [.. Enumerable.Range(0, arguments.Nodes).Select(_ => fleet.Add())];
        long afterWeek = 0;
        for (var day = 1; day <= days; day++)
        {
            foreach (Device device in devices)
            {
                fleet.Start(device);
                fleet.Call(() => Task.WhenAll(Counters.Select(name => device.Storage.Counter(name).AddAsync())));
                if (day % (2 * Week) == Week || day == days)
                    fleet.Meet(server, device);
                fleet.Stop(device);
            }

            fleet.Meet();
            fleet.Wait(TimeSpan.FromDays(1));
            arguments.Passed?.Invoke(TimeSpan.FromDays(1));
            afterWeek = day == Week ? StoredBytes() : afterWeek;
        }

        Findings findings = new(fleet.World);
        long atEnd = StoredBytes();
        if (atEnd > 2 * afterWeek)
            findings.Add(QuietChecks.StoreFollowsData, "", $"the server stores {atEnd} bytes after {days} days, and stored {afterWeek} after a week");
        foreach (string name in Counters.Where(name => fleet.Call(() => server.Storage.Counter(name).GetAsync()) != days * devices.Length))
            findings.Add(nameof(CountsAddUp), name, $"counter '{name}' does not count all {days * devices.Length} additions");
        return fleet.Result(findings, ("bytesAfterWeek", afterWeek), ("bytesAtEnd", atEnd));

        long StoredBytes() => fleet.Call(() => server.Storage.GetUsageAsync()).Bytes;
    }
}
