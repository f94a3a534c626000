using PeerPigeon.Hub;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>The production hub, running inside a test on in-memory connections. It can crash and restart.</summary>
public sealed class TestHub
{
    private static readonly InMemorySignalingOptions DefaultOptions = new();

    private readonly HubProcess _process;

    internal TestHub(Uri address, HubProcess process, InMemorySignaling connections)
    {
        Address = address;
        _process = process;
        Connections = connections;
        Start();
    }

    /// <summary>The hub's address, for <c>ConnectAsync</c> and <c>SignalingUrl</c>.</summary>
    public Uri Address { get; }

    /// <summary>Whether the hub accepts connections.</summary>
    public bool IsUp { get; private set; }

    /// <summary>The in-memory connections to the hub, with fault injection.</summary>
    public InMemorySignaling Connections { get; }

    /// <summary>Gives access to the hub's state and counters.</summary>
    public HubGate Gate => _process.Gate;

    /// <summary>Raised with a description when the hub crashes or restarts.</summary>
    internal event Action<string>? Changed;

    internal string Name => Address.Host[..^".test".Length];

    /// <summary>Restarts the hub after a crash, with empty state.</summary>
    public void Start()
    {
        if (IsUp)
            return;
        IsUp = true;
        Connections.Listen(Address, _process.Begin());
        Changed?.Invoke("restarts");
    }

    /// <summary>Simulates a crash: all connections break, and new ones are refused.</summary>
    public void Crash()
    {
        if (!IsUp)
            return;
        IsUp = false;
        Connections.Stop(Address);
        _process.End();
        Changed?.Invoke("crashes");
    }

    /// <summary>Sets the maximum latency of messages to and from the hub. Null restores the default of 25 ms.</summary>
    public void Slow(TimeSpan? latency) => Connections.Options = latency is { } most ? DefaultOptions with
    {
        MinLatency = most / 2, MaxLatency = most
    } : DefaultOptions;

    internal static Uri NewAddress(string name, IEnumerable<TestHub> others)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        Uri address = new($"ws://{name}.test:3000/");
        return others.Any(known => known.Address == address)
            ? throw new ArgumentException($"a hub '{name}' already exists; give each its own name", nameof(name))
            : address;
    }

    internal void OnCrashed(PeerId peer, bool isNoticed)
    {
        if (isNoticed)
            Connections.Crash(peer);
        else
            Connections.Vanish(peer);
    }
}
