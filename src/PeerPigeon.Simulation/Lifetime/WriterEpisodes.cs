namespace PeerPigeon.Simulation;

/// <summary>The episodes of <see cref="LifetimeScenario"/> in which writers race, come in crowds, restart, leave and return.</summary>
internal sealed class WriterEpisodes(DeviceFleet fleet, Workload workload, ModelChecks checks)
{
    private const int MaxAbsent = 24;

    private static readonly int[] CrowdSizes = [6, 15, 18, 22, 36, 70], RestartCounts = [20, 40, 70, 250];

    /// <summary>Two devices act apart on what one of them has just written. Independent steps rarely line up that way.</summary>
    public void Race(Device writer, Device other)
    {
        Item item = workload.ItemFor(writer);
        fleet.Meet(writer, other);
        workload.Act(writer, item);
        fleet.Synchronize();
        fleet.Meet();
        for (int calls = fleet.Random.Next(1, 4); calls > 0; calls--)
            workload.Act(writer, item);
        workload.Act(other, other.Keeps(item) ? item : null);
        fleet.Meet(writer, other);
    }

    /// <summary>A new process without a disk writes before or after it has looked, and ends.</summary>
    public void Job(Device host)
    {
        fleet.Meet(host);
        Device job = fleet.Add(hasDisk: false, host.Buckets);
        Item item = workload.ItemFor(job);
        if (fleet.Random.Next(2) == 0)
        {
            checks.CheckFirstRead(job, host, item);
            fleet.Meet(host, job);
        }

        workload.Act(job, item);
        fleet.Meet(host, job);
        checks.Check(job, item);
        fleet.Stop(job);
    }

    /// <summary>Many new devices change one item, in turn or concurrently. Most never return, and some deliver their change late.</summary>
    public void Crowd()
    {
        Device host = fleet.Pick(fleet.Regulars);
        Item item = workload.ItemFor(host);
        int size = fleet.Pick(CrowdSizes);
        double informed = fleet.Pick([0, 0, 0.5, 1]);
        double staying = fleet.Pick([0.1, 0.3, 1]);
        OperationKind? same = fleet.Random.Next(3) == 0 ? null : workload.KindFor(item, mayDelete: false);
        for (var i = 0; i < size; i++)
        {
            bool mayReturn = fleet.Absent.Count < MaxAbsent && fleet.Random.NextDouble() < staying;
            Device device = fleet.Add(hasDisk: mayReturn, host.Buckets);
            if (fleet.Random.NextDouble() < informed)
                Visit(device, host, stays: fleet.Random.Next(4) > 0);
            workload.Act(device, item, same ?? workload.KindFor(item, mayDelete: fleet.Random.Next(4) == 0));
            if (device.Peer.IsUp || !mayReturn || fleet.Random.Next(8) > 0)
                fleet.Meet(host, device);
            // Members keep probing a device that has crashed, which would cost most of the run.
            if (fleet.Random.Next(10) > 0)
                fleet.Meet(host);
            fleet.Stop(device);
            checks.Check(host, item);
            if (mayReturn)
                fleet.Absent.Add(device);
        }

        for (int calls = fleet.Random.Next(3); calls > 0; calls--)
        {
            bool isAny = calls > 1 || item.Type == ItemType.Counter;
            workload.Act(host, item, isAny ? workload.KindFor(item) : fleet.Pick([OperationKind.Write, OperationKind.Delete]));
            checks.Check(host, item);
        }
    }

    /// <summary>One device restarts many times and makes a few calls in each run, while the others hold versions from its earlier runs.</summary>
    public void RestartSeries()
    {
        Device device = fleet.Pick(fleet.Regulars);
        int count = fleet.Pick(RestartCounts);
        bool mayDelete = fleet.Random.Next(2) == 0;
        for (var run = 0; run < count; run++)
        {
            fleet.Restart(device);
            for (int calls = fleet.Random.Next(1, 4); calls > 0; calls--)
            {
                Item item = workload.ItemFor(device);
                workload.Act(device, item, workload.KindFor(item, mayDelete));
            }

            if (fleet.Random.Next(count) >= 4)
                continue;
            Device other = fleet.Pick([.. fleet.Regulars.Where(one => one != device)]);
            fleet.Meet(device, other);
            checks.Check(other);
            workload.Act(other);
            fleet.Synchronize();
        }
    }

    /// <summary>A job writes and ends, and days pass in which only some devices are running.</summary>
    public void WriteAndWaitDays()
    {
        Device host = fleet.Pick(fleet.Regulars);
        Job(host);
        Job(host);
        Device[] off = [.. fleet.Regulars.Where(device => device != host || fleet.Random.Next(4) == 0)];
        Array.ForEach(off, fleet.Stop);
        fleet.Meet();
        fleet.Wait(TimeSpan.FromHours(fleet.Pick([20, 50, 100, 130])));
        Array.ForEach(off, fleet.Start);
    }

    /// <summary>A device that was switched off delivers what it has, and leaves for good.</summary>
    public void Return(Device device, Device host)
    {
        fleet.Meet(device.Buckets.Any(host.Keeps) ? host : fleet.Server, device);
        checks.Check(host);
        checks.Check(device);
        fleet.Stop(device);
        fleet.Absent.Remove(device);
    }

    private void Visit(Device device, Device host, bool stays)
    {
        fleet.Meet(host, device);
        if (!stays)
            fleet.Meet(host);
    }
}
