using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>
/// An upgrade in progress: a member of version 0.2.0 or 0.3.0 joins the quiet periods with whatever it last saw, until it is upgraded in place.
/// </summary>
/// <remarks>It meets only all regular devices together, so that it is never the only way by which an operation travels.</remarks>
internal sealed class Upgrade(DeviceFleet fleet, DocumentModel model, Workload workload)
{
    private V030Store? _store;
    private int _restsLeft;

    /// <summary>The member that has not been upgraded, if any.</summary>
    public List<Device> Released { get; } = [];

    public void Begin()
    {
        (_store, _restsLeft) = (new(isCausal: fleet.Random.Next(3) == 0), fleet.Random.Next(4));
        Device device = fleet.Add(standIn: V030StoreActor.StandInFor(_store));
        Released.Add(device);
        fleet.Log(device, _store.IsCausal ? "runs 0.3.0" : "runs 0.2.0");
        (model.HasTombstones, model.LastMixedOperation) = (true, _store.IsCausal ? 0 : int.MaxValue);
        foreach (Item item in workload.Items.Where(item => item is { Type: ItemType.Document, Bucket: Item.DefaultBucket }
            && fleet.Random.Next(3) == 0))
        {
            workload.RecordWrite(device, item, value => _store.Add(new(
                DocumentEntry.Create(
                    DhtKey.Plain(device.Peer.Home, item.Name), RawJson.From(value), device.Peer.Id, fleet.World.Now.ToUnixTimeMilliseconds()),
                RecordProof.Unsigned)));
        }

        fleet.Meet([.. fleet.Regulars, device]);
        fleet.Meet(fleet.Regulars);
    }

    /// <summary>When its time has come, restarts the member as this version, with the entries that it has.</summary>
    public void BeforeQuietPeriod()
    {
        if (Released is not [var device] || _restsLeft-- > 0)
            return;
        fleet.Log(device, "is upgraded");
        fleet.Stop(device);
        device.Peer.StandIn = null;
        device.Peer.Disk.Write(device.Peer.Home, [.. _store!.Entries.Select(entry => new StoredEntry(entry.Entry.Slot, entry, IsPending: false))]);
        Released.Clear();
        model.LastMixedOperation = Math.Min(model.LastMixedOperation, workload.Count + 1);
        fleet.Regulars.Add(device);
    }

    /// <summary>Disconnects the member until the next quiet period.</summary>
    public void AfterQuietPeriod()
    {
        if (Released.Count > 0)
            fleet.Meet(fleet.Regulars);
    }
}
