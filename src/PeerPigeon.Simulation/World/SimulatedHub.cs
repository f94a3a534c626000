using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>Base class of simulated hubs. A hub can crash, restart at the same address, and be slowed down.</summary>
public abstract class SimulatedHub
{
    private static readonly InMemorySignalingOptions DefaultOptions = new();

    private DateTimeOffset _uncertainUntil;
    private bool _isSlow;

    private protected SimulatedHub(SimulatedWorld world, Uri address, ulong seed)
    {
        World = world;
        Address = address;
        Signaling = new(world.Runtime.TimeProvider, seed);
    }

    /// <summary>The hub's address.</summary>
    public Uri Address { get; }

    /// <summary>The connections to it, and their faults.</summary>
    public InMemorySignaling Signaling { get; }

    /// <summary>Whether it takes connections.</summary>
    public bool IsUp { get; private set; }

    /// <summary>Whether it is a native hub, which reports counts and lets an id be in several networks.</summary>
    public abstract bool IsOurs { get; }

    /// <summary>Until when its view may be stale, because a peer vanished unnoticed or the hub is slow.</summary>
    public DateTimeOffset UncertainUntil => _isSlow ? DateTimeOffset.MaxValue : _uncertainUntil;

    private protected SimulatedWorld World { get; }

    /// <summary>Starts it, with a new epoch each time.</summary>
    public void Start()
    {
        if (IsUp)
            return;
        IsUp = true;
        Signaling.Listen(Address, Begin());
    }

    /// <summary>Simulates a crash: all connections break and all state is lost.</summary>
    public void Crash()
    {
        if (!IsUp)
            return;
        IsUp = false;
        Signaling.Stop(Address);
        End();
    }

    /// <summary>Sets the maximum latency of messages to and from the hub. Null restores the default.</summary>
    public void Slow(TimeSpan? latency)
    {
        _isSlow = latency is not null;
        MarkStale(TimeSpan.FromSeconds(30));
        Signaling.Options = latency is { } most ? DefaultOptions with { MinLatency = most / 2, MaxLatency = most } : DefaultOptions;
    }

    /// <summary>Marks its view as possibly stale for the given time.</summary>
    internal void MarkStale(TimeSpan time) => _uncertainUntil = _uncertainUntil > World.Now + time ? _uncertainUntil : World.Now + time;

    private protected abstract IMemoryHub Begin();

    private protected abstract void End();
}
