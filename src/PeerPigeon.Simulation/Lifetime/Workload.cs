using System.Collections.Immutable;
using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>Makes random calls of the storage API, and records each successful one in the model.</summary>
/// <param name="items">The items that it changes.</param>
internal sealed class Workload(DeviceFleet fleet, DocumentModel model, ImmutableArray<Item> items)
{
    /// <summary>The name of the one map and the one set in each bucket.</summary>
    public const string Collection = "stock";

    public static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    private static readonly OperationKind[] RegisterCalls =
        [OperationKind.Write, OperationKind.Write, OperationKind.Write, OperationKind.Delete, OperationKind.CreateOnly, OperationKind.Default];

    private readonly List<DateTimeOffset> _wrongTimes = [];

    public ImmutableArray<Item> Items => items;

    /// <summary>The number of the last operation.</summary>
    public int Count { get; private set; }

    /// <summary>The generation of the network key that new writes use.</summary>
    public int Key { get; set; }

    /// <summary>The probability that a document is written with a time to live.</summary>
    public double Expiring { get; set; }

    public Item ItemFor(Device device) => fleet.Pick([.. items.Where(device.Keeps)]);

    /// <summary>Makes a random call on an item.</summary>
    public void Act(Device device, Item? item = null)
    {
        item ??= ItemFor(device);
        Act(device, item, KindFor(item));
    }

    public OperationKind KindFor(Item item, bool mayDelete = true) => item.Type switch
    {
        ItemType.Counter => mayDelete && fleet.Random.Next(4) == 0 ? OperationKind.Clear : OperationKind.Add,
        ItemType.Element => mayDelete && fleet.Random.Next(3) == 0 ? OperationKind.Delete : OperationKind.Write,
        _ => fleet.Pick([.. RegisterCalls.Where(kind => (mayDelete || kind != OperationKind.Delete)
            && (kind != OperationKind.CreateOnly || item.Type == ItemType.Document))]),
    };

    public void Act(Device device, Item item, OperationKind kind)
    {
        fleet.World.Advance(DeviceFleet.Second / 10);      // the later of two writes wins, so their times must differ
        TimeSpan? life = item.Type == ItemType.Document && kind == OperationKind.Write && fleet.Random.NextDouble() < Expiring
            ? TimeSpan.FromHours(fleet.Random.Next(1, 48))
            : null;
        bool isWhole = kind == OperationKind.Delete && item.Type != ItemType.Document && fleet.Random.Next(4) == 0;
        int number = ++Count;
        if (!fleet.Call(() => isWhole ? ClearAsync(device.StorageOf(item), item) : CallAsync(device.StorageOf(item), item, kind, number, life)))
            return;
        foreach (Item changed in isWhole ? items.Where(other => other.Type == item.Type && other.Bucket == item.Bucket) : [item])
            Record(device, changed, kind, number, life);
    }

    private void Record(Device device, Item item, OperationKind kind, int number, TimeSpan? life)
    {
        DateTimeOffset now = fleet.World.Now;
        if (device.Peer.ClockSkew > TimeSpan.Zero)
            _wrongTimes.Add(now + device.Peer.ClockSkew);
        // A hybrid logical clock adopts times that are up to five minutes ahead.
        bool isTimely = device.Peer.ClockSkew == TimeSpan.Zero && device.UntimelyRun != device.Peer.Incarnation
            && !_wrongTimes.Exists(time => time >= now && time < now + (6 * DeviceFleet.Minute));
        Operation operation = new(number, kind, item, device.Index, device.Peer.Incarnation, device.Known)
        {
            IsTimely = isTimely, Expires = now + device.Peer.ClockSkew + life, Key = Key,
        };
        model.Record(operation, now);
        device.Known = device.Known.Add(operation);
        fleet.Log(device, $"{item}: {operation}");
    }

    /// <returns>Whether the call changed something.</returns>
    private static async Task<bool> CallAsync(IMeshStorage storage, Item item, OperationKind kind, int value, TimeSpan? life)
    {
        try
        {
            switch (item.Type, kind)
            {
                case (ItemType.Document, OperationKind.Delete): return await storage.DeleteAsync(item.Name);
                case (ItemType.Field, OperationKind.Delete): return await storage.Map(Collection).RemoveAsync(item.Name);
                case (ItemType.Element, OperationKind.Delete): return await storage.Set(Collection).RemoveAsync(item.Name);
                case (ItemType.Document, OperationKind.Default): return (int)(await storage.StoreDefaultAsync(item.Name, value)).Value == value;
                case (_, OperationKind.Default): return (int)await storage.Map(Collection).SetDefaultAsync(item.Name, value) == value;
                case (_, OperationKind.CreateOnly): await storage.StoreAsync(item.Name, value, Shared with { IfVersion = "" }); break;
                case (ItemType.Document, _): await storage.StoreAsync(item.Name, value, Shared with { TimeToLive = life }); break;
                case (ItemType.Field, _): await storage.Map(Collection).SetAsync(item.Name, value); break;
                case (ItemType.Element, _): await storage.Set(Collection).AddAsync(item.Name); break;
                case (_, OperationKind.Add): await storage.Counter(item.Name).AddAsync(value); break;
                default: await storage.Counter(item.Name).ClearAsync(); break;
            }

            return true;
        }
        catch (MeshException refused) when (kind is OperationKind.CreateOnly or OperationKind.Default or OperationKind.Add
            && refused.Code is MeshErrors.Conflict or MeshErrors.NotReadable)
        {
            return false;
        }
    }

    private static async Task<bool> ClearAsync(IMeshStorage storage, Item item)
    {
        await (item.Type == ItemType.Field ? storage.Map(Collection).ClearAsync() : storage.Set(Collection).ClearAsync());
        return true;
    }
}
