using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>Rotates the network key as docs/build/networks.md describes, while one device may be away and write with the old key.</summary>
internal sealed class KeyRotation(DeviceFleet fleet, DocumentModel model, Workload workload)
{
    public void Rotate()
    {
        fleet.Meet(fleet.Regulars);
        Device? away = fleet.Random.Next(3) > 0 ? fleet.Pick(fleet.Regulars[1..]) : null;
        Device[] present = [.. fleet.Regulars.Where(device => device != away)];
        if (away is not null)
        {
            fleet.Meet(present);
            foreach (Item item in workload.Items.Where(item => away.Keeps(item) && fleet.Random.Next(2) == 0))
                workload.Act(away, item, item.Type == ItemType.Counter ? OperationKind.Add : OperationKind.Write);
            fleet.Stop(away);
        }

        Give(fleet.Key!.Rotate(fleet.World.Now, fleet.Random), present);
        workload.Key++;
        foreach (Device device in present)
        {
            foreach (Item item in workload.Items.Where(device.Keeps).DistinctBy(item => item.Bucket))
                fleet.Call(() => device.StorageOf(item).ReencryptAsync());
            RecordReencryption(device);
            fleet.Synchronize();
        }

        model.OldestKey = workload.Key;
        fleet.Absent.Clear();
        Give(fleet.Key.WithoutOld(fleet.World.Now), [.. fleet.Regulars]);
    }

    // Any device rewrites shared versions, but only its own additions.
    private void RecordReencryption(Device device)
    {
        fleet.Log(device, "re-encrypts");
        foreach (Item item in workload.Items.Where(device.Keeps))
        {
            foreach (Operation old in model.Read(item, device.Known, fleet.World.Now).May.Where(one => one.Key == workload.Key - 1))
            {
                if (item.Type != ItemType.Counter)
                    device.Known = device.Known.Add(model.Reencrypt(old, workload.Key, device.Peer.Incarnation));
                else if (old.Device == device.Index)
                    old.Key = workload.Key;
            }
        }
    }

    private void Give(NetworkKey key, Device[] devices)
    {
        fleet.Key = key;
        foreach (Device device in devices)
        {
            fleet.Stop(device);
            device.Backup = null;
            device.Peer.ClockSkew = TimeSpan.Zero;
        }

        fleet.Meet(devices);
    }
}
