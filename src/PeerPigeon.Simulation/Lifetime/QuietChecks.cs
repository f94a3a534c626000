using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks what idle devices cost: their traffic stops, and what they store follows the live data and not the history.</summary>
internal sealed class QuietChecks(DeviceFleet fleet, DocumentModel model, Workload workload)
{
    public const string TrafficStops = "TrafficStops", StoreFollowsData = "StoreFollowsData";

    // Enough for a few comparisons that find nothing to fetch.
    private const int IdleBytesPerDevice = 40_000;

    // A version with the longest lists of writers and creations, the records that all deletions share, and the range that one run's deletions add.
    private const int BytesPerVersion = 2_000, BytesOfDeletions = 16_000, BytesPerRun = 40;

    private static readonly TimeSpan Idle = TimeSpan.FromMinutes(10);

    public void CheckTraffic()
    {
        fleet.World.Advance(Idle / 2);
        long before = fleet.World.Links.Counters.BytesDelivered, limit = IdleBytesPerDevice * fleet.Online.Length;
        for (TimeSpan passed = TimeSpan.Zero; passed < Idle; passed += Idle / 40)
        {
            fleet.World.Advance(Idle / 40);
            long bytes = fleet.World.Links.Counters.BytesDelivered - before;
            ViolationException.ThrowUnless(bytes <= limit, TrafficStops, $"{fleet.Online.Length} idle devices exchange {bytes} bytes in {passed}");
        }
    }

    /// <param name="device">A device that has synchronized with all that are running.</param>
    public void CheckStore(Device device)
    {
        foreach (Item item in workload.Items.Where(item => !device.Keeps(item)))
            ViolationException.ThrowUnless(
                !device.EntriesOf(item.Bucket).Any(), StoreFollowsData,
                $"device {device} stores entries of bucket {item.Bucket}, which it does not keep");
        foreach (IGrouping<string, Item> bucket in workload.Items.Where(device.Keeps).GroupBy(item => item.Bucket, StringComparer.Ordinal))
        {
            int versions = bucket.Sum(item => LiveVersions(device, item));
            CheckClearedSums(device, bucket);
            int runs = bucket.SelectMany(item => model.On(item, device.Known)).Select(operation => operation.Run).Distinct().Count();
            long limit = BytesOfDeletions + (runs * BytesPerRun) + (versions * BytesPerVersion);
            long bytes = device.EntriesOf(bucket.Key).Sum(DocumentSlots.SizeOf);
            ViolationException.ThrowUnless(
                bytes <= limit, StoreFollowsData,
                $"device {device} stores {bytes} bytes for {versions} live versions after {runs} runs, where {limit} suffice: "
                + string.Join(", ", device.EntriesOf(bucket.Key).CountBy(entry => entry.Kind)));
        }
    }

    private void CheckClearedSums(Device device, IGrouping<string, Item> bucket) => ViolationException.ThrowUnless(
        !device.EntriesOf(bucket.Key).Any(entry => entry is { Kind: DocumentKind.Counter, IsDeleted: false } && entry.Writer == device.Peer.Id)
        || bucket.SelectMany(item => model.Read(item, device.Known, fleet.World.Now).May)
            .Any(one => one.Kind == OperationKind.Add && one.Device == device.Index),
        StoreFollowsData, $"device {device} keeps its sum although all of its additions were cleared");

    // A counter has a sum and a marker for each device. A document may have a tombstone, or a hidden version.
    private int LiveVersions(Device device, Item item) => item.Type == ItemType.Counter
        ? model.On(item, device.Known).Where(one => one.Kind == OperationKind.Add).Select(addition => addition.Device).Distinct().Count()
        : 1 + Math.Min(DocumentModel.MaxVersionsOf(item), model.Read(item, device.Known, fleet.World.Now - TimeSpan.FromDays(2)).May.Length);
}
