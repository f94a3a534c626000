using System.Collections.Immutable;

namespace PeerPigeon.Simulation;

/// <summary>The episodes of <see cref="LifetimeScenario"/> in which a device has a wrong clock, loses its disk or is restored.</summary>
internal sealed class FaultEpisodes(DeviceFleet fleet, DocumentModel model, Workload workload, ModelChecks checks)
{
    public static readonly TimeSpan MaxSkew = TimeSpan.FromHours(5);

    public void SetClock(Device device)
    {
        device.Peer.ClockSkew = MaxSkew * fleet.Pick([-1, -0.2, 0, 0, 0.2, 1]);
        device.UntimelyRun = device.Peer.Incarnation;
        fleet.Log(device, $"clock is off by {device.Peer.ClockSkew}");
    }

    /// <summary>Restarts a device from its backup, or with an empty disk, and lets it write before it has synchronized.</summary>
    public void Restore(Device device)
    {
        Replace(device, device.Backup ?? (device.Peer.Disk.Clear, []));
        workload.Act(device);
    }

    /// <summary>A device works for some runs, is restored to an earlier backup, and works on from there before it synchronizes.</summary>
    public void Fork(bool mayChangeClock)
    {
        Device device = fleet.Pick(fleet.Regulars[1..]);
        Item item = workload.ItemFor(device);
        Work(runs: 1);
        (Action, ImmutableHashSet<Operation>) backup = (device.Peer.Disk.BackUp(), device.Known);
        Work(fleet.Pick([1, 3, 20]));
        fleet.Meet(device, fleet.Server);
        if (fleet.Random.Next(3) == 0)
            workload.Act(fleet.Server, item);
        fleet.Synchronize();
        Replace(device, backup);
        if (mayChangeClock)
            SetClock(device);
        Work(mayChangeClock ? 1 : fleet.Pick([1, 3, 20]));
        fleet.Meet(device, fleet.Server);

        void Work(int runs)
        {
            for (; runs > 0; runs--)
            {
                fleet.Restart(device);
                workload.Act(device, item, workload.KindFor(item, mayDelete: fleet.Random.Next(10) == 0));
            }
        }
    }

    /// <summary>A device loses its disk as soon as a copy of its write is confirmed.</summary>
    public void WriteAndLoseDisk(Device device, Device other)
    {
        fleet.Meet(device, other);
        Item item = workload.ItemFor(device);
        if (!other.Keeps(item))
            return;
        workload.Act(device, item);
        if (checks.MayArriveExpired(device, item.Bucket) && !fleet.Call(() => ModelChecks.IsConfirmedAsync(device.StorageOf(item), copies: 1)))
            return;
        fleet.Call(() => device.StorageOf(item).WaitForCopiesAsync(1, DeviceFleet.Minute));
        DeviceFleet.Share([device, other]);
        Replace(device, (device.Peer.Disk.Clear, []));
    }

    /// <summary>A device that has confirmed copies returns with an empty disk, and is asked again before it has fetched them.</summary>
    public void LoseConfirmedCopies(Device device, Device writer)
    {
        fleet.Meet(device, writer);
        checks.CheckCopies(writer, copies: 1);
        Replace(device, (device.Peer.Disk.Clear, []));
        device.Peer.Join();
        checks.CheckCopies(writer, copies: 1);
    }

    /// <summary>A virtual machine is reverted to a snapshot with memory. It catches up, and continues to work.</summary>
    /// <remarks>The snapshot is taken at the start of a run, so the same disk and the same random numbers reproduce its memory.</remarks>
    public void RevertWithMemory()
    {
        Device device = fleet.Pick(fleet.Regulars[1..]);
        device.Peer.StorageSeed = (ulong)fleet.Random.NextInt64();
        fleet.Restart(device);
        (Action, ImmutableHashSet<Operation>) snapshot = (device.Peer.Disk.BackUp(), device.Known);
        Work();
        Replace(device, snapshot);
        device.Peer.StorageSeed = null;
        Work();

        void Work()
        {
            fleet.Meet(device, fleet.Server);
            for (int calls = fleet.Random.Next(2, 8); calls > 0; calls--)
                workload.Act(device);
            fleet.Synchronize();
            checks.Check(fleet.Server);
        }
    }

    private void Replace(Device device, (Action, ImmutableHashSet<Operation>) disk)
    {
        fleet.Log(device, "is restored");
        model.RestoredDevices.Add(device.Index);
        fleet.Restart(device, disk);
    }
}
