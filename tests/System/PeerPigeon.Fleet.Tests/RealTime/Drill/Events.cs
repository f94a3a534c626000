using PeerPigeon.TestKit;

namespace Fleet.RealTime.Drill;

/// <summary>What can happen during the drill. Each event reserves what it affects, and leaves it working.</summary>
internal sealed partial class Events(DrillRun drill, Random random)
{
    private const string Version = "Fleet:SaleVersion";

    // Reserved by the events that deploy or that make sales fail, so that each report has one cause. It sorts before machines and lines.
    private const string Incident = "incident";

    private readonly Chain _chain = drill.Chain;
    private readonly Operator _operator = drill.Operator;

    public static IReadOnlyList<Func<Events, Task>> All { get; } =
    [
        events => events.CrashAsync([events.AnyShop()], isNoticed: true),
        events => events.CrashAsync([events.AnyShop()], isNoticed: false),
        events => events.CrashAsync([events.AnyOffice()], isNoticed: true),
        events => events.CrashAsync([events.AnyOffice()], isNoticed: false),
        events => events.CrashAllOfficesAsync(),
        events => events.CutLineAsync(events.AnyShop()),
        events => events.CutLineAsync(events.AnyOffice()),
        events => events.StopHubAsync(),
        events => events.MoveHubAsync(),
        events => events.DeployAsync(),
        events => events.LoseDiskAsync(events.AnyShop()),
        events => events.DeployOfficesThatThrowAsync(),
        events => events.DeployOfficesThatCannotReadAsync(),
        events => events.DeployShopThatWritesNonsenseAsync(events.AnyShop()),
        events => events.SellPoisonAsync(events.AnyShop()),
        events => events.HangHandlerAsync(events.AnyOffice()),
        events => events.StopLedgerAsync(),
        events => events.ExceedRetentionAsync(events.AnyShop(), -events.Years()),
        events => events.ExceedRetentionAsync(events.AnyOffice(), events.Years()),
        events => events.SetWrongDateAsync(events.AnyShop(), events.OneOf([events.Days(), -events.Days(), events.Years()])),
        events => events.SetWrongDateAsync(events.AnyOffice(), events.OneOf([events.Days(), -events.Days(), -events.Years()])),
        events => events.DamageDatabaseAsync(events.AnyShop()),
        events => events.DamageDatabaseAsync(events.AnyOffice()),
        events => events.DamageRosterAsync(events.OneOf([events.AnyShop(), events.AnyOffice()])),
        events => events.DestroyKeysAsync(events.AnyShop()),
        events => events.DestroyKeysAsync(events.AnyOffice()),
        events => events.ReplaceTillAsync(events.AnyShop()),
        events => events.ReplaceOfficeAsync(),
        events => events.MistypePolicyAsync(events.AnyShop()),
        events => events.RestoreAdminAsync(),
        events => events.RecoverAtLaptopAsync(),
    ];

    private T OneOf<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];

    private string AnyShop() => OneOf(_chain.Shops);

    private string AnyOffice() => OneOf(_chain.Offices);

    private Task OutageAsync() => Task.Delay(random.Next(500, 5000));

    private Task CrashAllOfficesAsync() => CrashAsync(_chain.Offices, isNoticed: random.Next(2) == 0);

    private Task CrashAsync(IReadOnlyList<string> names, bool isNoticed) => drill.ReserveAsync(names, async () =>
    {
        drill.Log($"{(isNoticed ? "noticed" : "unnoticed")} crash of {string.Join(" and ", names)}");
        await Task.WhenAll(names.Select(name => _chain[name].CrashAsync(isNoticed)));
        await OutageAsync();
        await Task.WhenAll(names.Select(name => _chain[name].StartAsync()));
        drill.Log($"restart of {string.Join(" and ", names)}");
    });

    private Task CutLineAsync(string name) => drill.ReserveAsync([$"line of {name}"], async () =>
    {
        drill.Log($"the line of {name} is cut");
        using (_chain.World.Disconnect(_chain[name]))
            await OutageAsync();
        drill.Log($"the line of {name} is back");
    });

    private Task StopHubAsync() => drill.ReserveAsync(["hub"], async () =>
    {
        drill.Log("the hub crashes");
        _chain.World.Hubs[^1].Crash();
        await OutageAsync();
        _chain.World.Hubs[^1].Start();
        drill.Log("the hub is back");
    });

    // The former hub returns afterwards, for the laptop and for machines that are restored from older backups.
    private Task MoveHubAsync() => drill.ReserveAsync([Incident], () => drill.ReserveAsync(["hub"], async () =>
    {
        TestHub former = _chain.World.Hubs[^1], next = _chain.World.AddHub($"hub-{_chain.World.Hubs.Count + 1}");
        await drill.ReserveAsync([Admin], async () =>
        {
            drill.Log($"the office moves the fleet to {next.Address}");
            await _chain.WaitUntilAsync(() => _chain[Admin].Mesh.Roster.Roles.Contains("admin"));
            await _chain[Admin].Mesh.Roster.SetHubsAsync([next.Address]);
        });
        foreach (string name in _chain.Offices.Concat(_chain.Shops))
            await _chain.WaitUntilAsync(() => IsAt(_chain[name], next));
        former.Crash();
        await RecoverAsync(_chain.Shops);
        former.Start();
    }));

    private static bool IsAt(TestMachine machine, TestHub hub)
    {
        try
        {
            // Resolving the mesh of a host that is failing to start would open its state directory again.
            return machine.IsRunning && machine.Mesh.GetStatus() is { Connected: true } status && status.SignalingUrl == hub.Address;
        }
        catch (InvalidOperationException)
        {
            return false;      // another event has stopped it
        }
    }

    private Task DeployAsync() => drill.ReserveAsync([Incident], async () =>
    {
        string version = _chain.Settings[Version] = _chain.Settings[Version] == "1" ? "2" : "1";
        string[] order = [.. _chain.Offices, .. _chain.Shops];
        random.Shuffle(order);
        foreach (string name in order)
        {
            await drill.ReserveAsync([name], async () =>
            {
                drill.Log($"deployment of version {version} at {name}");
                await _chain[name].StopAsync();
                _chain[name].Settings[Version] = version;
                await _chain[name].StartAsync();
            });
        }
    });

    private Task LoseDiskAsync(string name) => drill.ReserveAsync([Incident, name, $"line of {name}", _chain.Offices[0]], async () =>
    {
        TestMachine lost = _chain[name];

        // Otherwise the loss would also excuse sales that are stuck because of a fault in the mesh.
        List<string> earlier = Chain.JournalOf(lost).ReadOutbox();
        drill.Log($"{name} has to deliver {earlier.Count} sales before it loses its disk");
        await _chain.WaitUntilAsync(() => !Chain.JournalOf(lost).ReadOutbox().Intersect(earlier, StringComparer.Ordinal).Any());

        drill.Log($"{name} sells without a line");
        using (_chain.World.Disconnect(lost))
        {
            await drill.SellAsync(name, 3);
            await lost.CrashAsync(isNoticed: false);
        }

        // Work has no custodians, so the outbox had the only copies. A sale that had left it must be in the ledger, and is not excused.
        List<string> waiting = Chain.JournalOf(lost).ReadOutbox();
        drill.Excuse(lost, waiting);
        drill.Log($"{name} loses its disk with {waiting.Count} sales in the outbox");
        await _chain.ReplaceShopAsync(name);
        await AwaitAdmissionAsync(name);
        drill.Log($"{name} has a new machine");
    });
}
