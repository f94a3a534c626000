using System.Collections.Immutable;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>
/// The devices of one network. They exchange data only in meetings, which last until they have synchronized, so it is always known which operations
/// have reached which device.
/// </summary>
internal sealed class DeviceFleet : IDisposable
{
    public static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Minute = TimeSpan.FromMinutes(1);

    // Far more than any meeting needs. It ends a run in which members exchange data without end.
    private const long MaxMeetingBytes = 60_000_000;

    private readonly List<Device> _running = [];
    private readonly DateTimeOffset _start;
    private int _starts;

    /// <param name="seed">Determines all random choices.</param>
    /// <param name="trace">Records the steps.</param>
    /// <param name="settings">HOCON for all devices.</param>
    public DeviceFleet(ulong seed, SimulationTrace trace, string settings = "")
    {
        World = new(seed, trace, config: HoconConfig.Parse(settings));
        World.Observers.Add(new DiskTracer());
        _start = World.Now;
    }

    public SimulatedWorld World { get; }

    public Random Random => World.Random;

    /// <summary>The key that devices use from their next start; null in an open network.</summary>
    public NetworkKey? Key { get; set; }

    /// <summary>The devices that stay for the whole run. The first is the server, which never loses its disk.</summary>
    public List<Device> Regulars { get; } = [];

    /// <summary>Devices that are switched off, and may return with old data.</summary>
    public List<Device> Absent { get; } = [];

    public Device Server => Regulars[0];

    public Device[] Online => [.. _running.Where(device => device.Peer.IsUp)];

    public T Pick<T>(IReadOnlyList<T> among) => among[Random.Next(among.Count)];

    public void Log(Device device, string step) => World.Trace.Add(World.Now, "step", device.Peer.IdText, ("device", device.Index), ("step", step));

    public T Call<T>(Func<Task<T>> call) => World.Runtime.Run(call, 3 * Minute);

    public void Call(Func<Task> call) => World.Runtime.Run(call, 3 * Minute);

    /// <summary>Starts a new device, offline.</summary>
    public Device Add(bool hasDisk = true, ImmutableArray<string> buckets = default)
    {
        buckets = buckets.IsDefault ? [Item.DefaultBucket] : buckets;
        MeshOptions options = new() { NetworkName = ScenarioContext.Name("shop"), AllowGlobalFallback = false, Buckets = buckets };
        options.SetSecrets(Key?.ToText());
        Device device = new(World.AddStopped(options)) { Buckets = buckets };
        device.Peer.HasDisk = hasDisk;
        Start(device);
        return device;
    }

    /// <summary>Starts a device offline, unless it is running.</summary>
    public void Start(Device device)
    {
        if (device.Peer.IsRunning)
            return;
        if (Key is not null)
            device.Peer.SetNetworkKey(Key);
        device.Peer.StartOffline();
        _running.Add(device);
        _starts++;
        Log(device, "starts");
    }

    public void Stop(Device device)
    {
        device.Peer.Crash();
        _running.Remove(device);
        if (!device.Peer.HasDisk)
            device.Known = [];
    }

    /// <summary>Restarts a device offline, optionally with another disk.</summary>
    public void Restart(Device device, (Action Restore, ImmutableHashSet<Operation> Known)? disk = null)
    {
        Stop(device);
        disk?.Restore();
        device.Known = disk?.Known ?? device.Known;
        Start(device);
    }

    /// <summary>Connects the given devices, disconnects all others, and waits until they have synchronized.</summary>
    public void Meet(params IReadOnlyList<Device> group)
    {
        Device[] leaving = [.. Online.Except(group)];
        foreach (Device device in leaving)
            device.Peer.Leave();
        if (leaving.Length > 0)
            World.Advance(Second);
        foreach (Device device in group)
        {
            Start(device);
            device.Peer.Join();
        }

        if (group.Count > 0)
            Log(group[0], $"meets {string.Join(' ', group)}");
        Synchronize();
    }

    /// <summary>Lets a long time pass. The hub is off while no device is connected, because its timers would cost most of the run.</summary>
    public void Wait(TimeSpan time)
    {
        if (Online.Length == 0)
            World.Hub.Crash();
        World.Advance(time);
        World.Hub.Start();
    }

    /// <summary>Waits until the connected devices store the same entries or, since they need not, until nothing has changed for a while.</summary>
    public void Synchronize()
    {
        Device[] online = Online;
        IGrouping<string, Device>[] keepers =
            [.. (from device in online from bucket in device.Buckets group device by bucket).Where(bucket => bucket.Skip(1).Any())];
        long limit = World.Links.Counters.BytesDelivered + MaxMeetingBytes;
        ulong[][] digests = [];
        DateTimeOffset changed = World.Now;
        for (TimeSpan pause = Second / 4; World.Now - changed < 2.5 * Minute; pause = TimeSpan.FromTicks(Math.Min(2 * pause.Ticks, 5 * Second.Ticks)))
        {
            World.Advance(pause);
            if (online.Length < 2)
                return;
            if (World.Links.Counters.BytesDelivered > limit)
                throw new ViolationException(QuietChecks.TrafficStops, $"devices {string.Join<Device>(' ', online)} exchange data without end");
            ulong[][] current = [.. keepers.Select(bucket => bucket.Select(device => DigestOf(device, bucket.Key)).ToArray())];
            if (!current.SelectMany(bucket => bucket).SequenceEqual(digests.SelectMany(bucket => bucket)))
            {
                digests = current;
                changed = World.Now;
            }

            if (current.All(bucket => bucket.Distinct().Count() == 1)
                && keepers.All(bucket => bucket.All(device => device.Storage.Bucket(bucket.Key).CatchUp == CatchUpState.Compared)))
                break;
        }

        Share(online);
    }

    /// <summary>Notes that devices have exchanged all operations in the buckets that they keep.</summary>
    public static void Share(IReadOnlyList<Device> devices)
    {
        foreach (Device device in devices)
            device.Known = device.Known.Union(
                devices.Where(other => other != device).SelectMany(other => other.Known).Where(operation => device.Keeps(operation.Item)));
    }

    /// <summary>Ends a run. An actor that has thrown counts as a violation.</summary>
    public ScenarioResult Result(Findings findings, params ReadOnlySpan<(string Name, double Value)> measures)
    {
        new NoFaults(World, findings).Sample(World.Now);
        return new(
            findings.All.DrainToImmutable(), Messages: 0, (World.Now - _start).TotalSeconds, World.Steps, World.Trace.Digest,
            [("starts", _starts), .. measures], Fallbacks: 0, Returns: 0, findings.Before);
    }

    public void Dispose() => World.Dispose();

    private static ulong DigestOf(Device device, string bucket) => device.EntriesOf(bucket).Aggregate(0UL, (digest, entry) => digest ^ entry.Id);
}
