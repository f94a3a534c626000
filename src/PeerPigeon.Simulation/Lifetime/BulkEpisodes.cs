namespace PeerPigeon.Simulation;

/// <summary>The episodes of <see cref="LifetimeScenario"/> in which stores are full, or half full.</summary>
/// <remarks>The model does not know which device has the bulk data, so each episode checks and deletes its documents itself.</remarks>
internal sealed class BulkEpisodes(DeviceFleet fleet, Workload workload, QuietChecks quiet)
{
    private const string Prefix = "bulk/";

    private int _written;

    /// <summary>Two devices fill their stores apart, so that the documents do not fit together.</summary>
    public void FillStores()
    {
        Device[] all = [.. fleet.Regulars];
        fleet.Meet(all);
        fleet.Meet();
        string value = new('x', fleet.Pick([8_000, 20_000, 40_000]));
        foreach (Device device in all[..2])
            FillHalf(device, value);
        fleet.Meet(all[..3]);
        fleet.Restart(fleet.Pick(all[..3]));
        fleet.Meet(all[..3]);
        quiet.CheckTraffic();
        fleet.Call(() => all[2].Storage.StoreAsync($"{Prefix}{++_written}", value, Workload.Shared));      // there is always room for own writes

        // Once there is room, every device gets the documents that it had refused.
        DeleteAll(all[0]);
        fleet.Meet(all);
        fleet.World.Advance(5 * DeviceFleet.Minute);
        ExpectNames(all, Names(all[1]));
        DeleteAll(all[1]);
        fleet.Meet(all);
        ExpectNames(all, []);
    }

    /// <summary>A device is away for longer than half-full stores remember deletions. It must not bring back what was deleted meanwhile.</summary>
    public void OutlastDeletions()
    {
        Device[] all = [.. fleet.Regulars];
        Device away = fleet.Pick(all[1..]);
        Device[] present = [.. all.Where(device => device != away)];
        fleet.Meet(all);
        FillHalf(fleet.Server, new('x', 40_000));
        fleet.Synchronize();
        fleet.World.Advance(2 * DeviceFleet.Minute);      // until every writer has learned that its writes have a copy
        fleet.Stop(away);
        fleet.Call(() => fleet.Server.Storage.DeleteAsync($"{Prefix}{_written}"));
        foreach (Device device in present.Concat(present))
        {
            workload.Act(device);
            fleet.Synchronize();
        }

        // Changes that are delivered only after more than a year can restore deleted data.
        fleet.Absent.Clear();
        Array.ForEach(all, device => device.Backup = null);
        fleet.World.Advance(2 * DeviceFleet.Minute);
        Array.ForEach(present, fleet.Stop);
        fleet.Wait(TimeSpan.FromDays(fleet.Random.Next(370, 800)));
        fleet.Meet(present);
        // The history is purged at a start, if there are later entries.
        fleet.Call(() => fleet.Server.Storage.StoreAsync($"{Prefix}{++_written}", 1, Workload.Shared));
        fleet.World.Advance(2 * DeviceFleet.Minute);
        Array.ForEach(present, fleet.Stop);
        fleet.Meet(present);
        string[] left = Names(fleet.Server);
        fleet.Meet(all);
        ExpectNames(all, left);
        DeleteAll(fleet.Server);
        fleet.Meet(all);
        ExpectNames(all, []);
    }

    // A store has 1 MiB. Encryption adds a third to a value, so the store is measured.
    private void FillHalf(Device device, string value)
    {
        int bytes = fleet.Random.Next(600_000, 750_000);
        while (fleet.Call(() => device.Storage.GetUsageAsync()).Bytes < bytes)
            fleet.Call(() => device.Storage.StoreAsync($"{Prefix}{++_written}", value, Workload.Shared));
    }

    private string[] Names(Device device) =>
        [.. fleet.Call(() => device.Storage.ListAsync(new() { Prefix = Prefix, Limit = 1000 })).Documents.Select(document => document.Name)];

    private void DeleteAll(Device device)
    {
        fleet.Meet();
        foreach (string name in Names(device))
            fleet.Call(() => device.Storage.DeleteAsync(name));
    }

    private void ExpectNames(Device[] devices, string[] expected)
    {
        foreach (Device device in devices)
        {
            string[] names = Names(device);
            ViolationException.ThrowUnless(
                names.SequenceEqual(expected, StringComparer.Ordinal), ModelChecks.MatchesModel,
                $"device {device} lacks [{string.Join(", ", expected.Except(names))}], "
                + $"and should not list [{string.Join(", ", names.Except(expected))}]");
        }
    }
}
