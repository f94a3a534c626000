using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>Compares what a device reads with the reference model.</summary>
internal sealed class ModelChecks(DeviceFleet fleet, DocumentModel model, Workload workload)
{
    public const string MatchesModel = "MatchesModel", CopiesExist = "CopiesExist";

    private const int ShownOperations = 40;

    /// <summary>Checks the values and conflicts of all items that a device keeps.</summary>
    public void Check(Device device)
    {
        foreach (Item item in workload.Items.Where(device.Keeps))
            Check(device, item);
    }

    public void Check(Device device, Item item)
    {
        long[] read = fleet.Call(() => ReadAsync(device.StorageOf(item), item));
        string? difference = item.Type == ItemType.Counter ? CounterDifference(device, item, read.Sum()) : Difference(device, item, read);
        if (difference is not null)
            throw new ViolationException(
                MatchesModel,
                $"device {device} reads {item} as [{string.Join(',', read)}], but {difference}; it knows: "
                + string.Join("; ", model.On(item, device.Known).TakeLast(ShownOperations)));
    }

    /// <summary>Connects a device and reads at once. It must not report as absent an item that all connected devices have.</summary>
    public void CheckFirstRead(Device device, Device host, Item item)
    {
        device.Peer.Join();
        fleet.World.Settle();
        long[] read = fleet.Call(() => ReadAsync(device.StorageOf(item), item));
        ViolationException.ThrowUnless(
            item.Type == ItemType.Counter || read.Length > 0 || model.Read(item, host.Known, fleet.World.Now).Must.Length == 0, MatchesModel,
            $"device {device} reports {item} as absent while it joins device {host}, which has it");
    }

    /// <summary>Whether a device has written a document that is still valid, and whose time to live is within the error of the clocks.</summary>
    public bool MayArriveExpired(Device device, string bucket) => device.EntriesOf(bucket).Any(entry => entry.Writer == device.Peer.Id
        && entry.Causality?.Expires > (fleet.World.Now + device.Peer.ClockSkew).ToUnixTimeMilliseconds()
        && entry.Causality.Expires - entry.Time <= model.ClockTolerance.TotalMilliseconds);

    /// <summary>Waits for copies. The call must succeed if enough devices with a disk are connected, and only if the copies exist.</summary>
    public void CheckCopies(Device device, int copies)
    {
        string bucket = fleet.Pick(device.Buckets);
        bool isConfirmed = fleet.Call(() => IsConfirmedAsync(device.Storage.Bucket(bucket), copies));
        int connected = device.Peer.IsUp ? fleet.Online.Count(other => other != device && other.Peer.HasDisk && other.Keeps(bucket)) : 0;
        fleet.Log(device, $"waits for {copies} copies: {isConfirmed}");
        ViolationException.ThrowUnless(
            isConfirmed || connected < copies || MayArriveExpired(device, bucket), CopiesExist,
            $"device {device} gets no confirmation of {copies} copies from {connected} devices");
        long purgeable = fleet.World.Now.AddDays(-365).ToUnixTimeMilliseconds();      // other devices may have forgotten earlier deletions
        HashSet<ulong> own = [.. device.EntriesOf(bucket).Where(entry => entry.Writer == device.Peer.Id && entry.Causality is { Expires: 0 })
            .Where(entry => entry.Kind != Protocol.DocumentKind.Note)      // notes may be local
            .Where(entry => entry.Kind != Protocol.DocumentKind.Removal || entry.Causality!.Clock >> Protocol.Causality.LogicalBits > purgeable)
            .Select(entry => entry.Id)];
        int made = fleet.Online.Count(
            other => other != device && other.Peer.HasDisk && own.IsSubsetOf(other.EntriesOf(bucket).Select(entry => entry.Id)));
        ViolationException.ThrowUnless(
            !isConfirmed || own.Count == 0 || made >= copies, CopiesExist,
            $"device {device} confirms {copies} copies of its writes, but {made} exist");
    }

    private string? CounterDifference(Device device, Item counter, long total)
    {
        (Operation[] must, Operation[] may) = model.Read(counter, device.Known, fleet.World.Now);
        int least = must.Sum(addition => addition.Number);
        int most = may.Sum(addition => addition.Number);
        return total < least || total > most ? $"the model expects {least} to {most}" : null;
    }

    private string? Difference(Device device, Item item, long[] read)
    {
        (Operation[] must, Operation[] may) = model.Read(item, device.Known, fleet.World.Now);
        if (item.Type == ItemType.Element)
            return read.Length == 0 ? must.Length > 0 ? "it must be present" : null : may.Length == 0 ? "it must be absent" : null;
        Operation?[] found = [.. read.Select(value => Array.Find(may, write => write.Number == value))];
        if (Array.IndexOf(found, null) is >= 0 and var stale)
            return $"{read[stale]} was replaced, was deleted or has expired";
        int limit = DocumentModel.MaxVersionsOf(item);
        if (found.Length > limit || found.Skip(1).Any(write => write!.Kind == OperationKind.Default))
            return $"the conflicts must be at most {limit - 1}, and include no default";
        if (Array.Find(must, write => !read.Contains(write.Number) && (write.Kind != OperationKind.Default || read.Length == 0)) is { } lost)
            return $"{lost.Number} is missing";
        return found is [{ } winner, ..] && found.Concat(must).FirstOrDefault(other => Outranks(other!, winner)) is { } better
            ? $"{better.Number} should win"
            : null;

        static bool Outranks(Operation one, Operation other) =>
            one.Kind > other.Kind || (one.IsTimely && other.IsTimely && one.Rank.CompareTo(other.Rank) > 0);
    }

    /// <returns>The value and then its conflicts; nothing if the item is absent or unreadable.</returns>
    private static async Task<long[]> ReadAsync(IMeshStorage storage, Item item)
    {
        try
        {
            IEnumerable<JToken> values = item.Type switch
            {
                ItemType.Document => await storage.GetAsync(item.Name) is { } document
                    ? [document.Value, .. document.Conflicts.Select(conflict => conflict.Value)]
                    : [],
                ItemType.Field => (await storage.Map(Workload.Collection).GetAsync()).TryGetValue(item.Name, out JToken? value)
                    ? [value, .. await storage.Map(Workload.Collection).GetConflictsAsync(item.Name)]
                    : [],
                ItemType.Element => (await storage.Set(Workload.Collection).GetAsync()).Any(element => (string?)element == item.Name) ? [1] : [],
                _ => [await storage.Counter(item.Name).GetAsync()],
            };
            return [.. values.Select(value => (long)value)];
        }
        catch (MeshException error) when (error.Code == MeshErrors.NotReadable)
        {
            return [];
        }
    }

    public static async Task<bool> IsConfirmedAsync(IMeshStorage storage, int copies)
    {
        try
        {
            await storage.WaitForCopiesAsync(copies, DeviceFleet.Minute);
            return true;
        }
        catch (MeshException error) when (error.Code == MeshErrors.NotAcknowledged)
        {
            return false;
        }
    }
}
