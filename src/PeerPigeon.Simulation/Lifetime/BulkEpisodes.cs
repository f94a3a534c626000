using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>The episodes of <see cref="LifetimeScenario"/> with documents outside the model: bulk data, and private ones.</summary>
/// <remarks>The model does not know which device has them, so each episode checks its documents itself and deletes them at its end.</remarks>
internal sealed class BulkEpisodes(DeviceFleet fleet, Workload workload, QuietChecks quiet)
{
    private const string Prefix = "bulk/";

    private int _written;

    /// <summary>The number of tombstones that these episodes may have left.</summary>
    public int Leftovers(bool hasTombstones) => hasTombstones ? _written : 0;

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
        string[] left = Names(fleet.Server);
        fleet.Meet(all);
        ExpectNames(all, left);
        DeleteAll(fleet.Server);
        fleet.Meet(all);
        ExpectNames(all, []);
    }

    /// <summary>An owner shares a private document with a reader that is away, and deletes it while any device is away.</summary>
    public void SharePrivately()
    {
        Device[] all = [.. fleet.Regulars];
        fleet.Meet(all);
        fleet.Random.Shuffle(all);
        (Device owner, Device reader, int value) = (all[0], all[1], ++_written);
        fleet.Meet([owner, .. all[2..]]);
        string name = fleet.Call(() => owner.Storage.StoreAsync($"{Prefix}{value}", value)).Name;
        fleet.Call(() => owner.Storage.GrantAsync(name, reader.Peer.Id));
        fleet.Call(() => owner.Storage.WaitForCopiesAsync(1, DeviceFleet.Minute));
        fleet.Synchronize();
        fleet.Meet(all[1..]);
        ViolationException.ThrowUnless(
            fleet.Call(() => reader.Storage.GetAsync<int>(name)) == value, ModelChecks.MatchesModel,
            $"device {reader} cannot read the private document that device {owner} has granted to it");

        Device away = fleet.Pick(all[1..]);
        fleet.Meet([.. all.Where(device => device != away)]);
        fleet.Call(() => owner.Storage.DeleteAsync(name));
        fleet.Synchronize();
        fleet.Meet(all[1..]);
        ExpectNames(all, []);
    }

    // A store has 1 MiB.
    private void FillHalf(Device device, string value)
    {
        for (int bytes = fleet.Random.Next(600_000, 750_000); bytes > 0; bytes -= value.Length + 700)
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
                $"device {device} lacks [{string.Join(", ", expected.Except(names))}], and should not list [{string.Join(", ", names.Except(expected))}]");
        }
    }
}
