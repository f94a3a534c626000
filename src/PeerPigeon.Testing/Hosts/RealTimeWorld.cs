using Akka.Actor;
using Akka.Configuration;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>
/// A network in a test whose machines run unchanged .NET hosts, on real threads and in real time. Links and hubs are simulated, with the same faults
/// as in a <see cref="TestWorld"/>.
/// </summary>
/// <remarks>A host's rooms use its machine's network and disk, and crash with it. A mesh that owns its actor system is outside the world.</remarks>
/// <example>
/// <code>
/// await using var world = new RealTimeWorld();
/// TestMachine office = world.AddMachine("office");
/// await office.StartAsync&lt;Program&gt;();
/// await office.CrashAsync();
/// await office.StartAsync();
/// </code>
/// </example>
public sealed class RealTimeWorld : IAsyncDisposable
{
    private static readonly Config Quiet =
        HoconConfig.Parse("akka { loglevel = WARNING, stdout-loglevel = WARNING, coordinated-shutdown.run-by-clr-shutdown-hook = off }");

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(2), PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly ActorSystem _system;
    private readonly HubSettings _hubSettings;
    private readonly ulong _seed;
    private readonly Dictionary<string, MemoryLan> _lans = new(StringComparer.Ordinal);
    private TestHub[] _hubs = [];
    private TestMachine[] _machines = [];
    private bool _isDisposed;

    /// <summary>Creates a world with one hub and no machines.</summary>
    /// <param name="seed">Determines the random latencies and faults of links. Real threads make every run different all the same.</param>
    /// <param name="hubSettings">HOCON that overrides the defaults of the hubs. Each host has its own settings.</param>
    public RealTimeWorld(ulong seed = 0, string hubSettings = "")
    {
        Config config = HoconConfig.Parse(hubSettings).WithFallback(Quiet).WithFallback(HubConfig.Reference);
        _seed = seed;
        _hubSettings = HubSettings.From(config);
        Links = new(TimeProvider.System, seed);
        Partitions = new(Links);
        _system = ActorSystem.Create("world", config);
        Directory = System.IO.Directory.CreateTempSubdirectory("pigeon-world-").FullName;
        Hub = AddHub("hub");
    }

    /// <summary>A temporary directory that is deleted with the world. Put files that outlast a machine here, such as a shared database.</summary>
    public string Directory { get; }

    /// <summary>The links between peers, with their latency, loss (<see cref="InMemoryNetwork.Options"/>) and bandwidth.</summary>
    public InMemoryNetwork Links { get; }

    /// <summary>The first hub. It also answers at every address that no other hub of this world has, such as one in a program's code.</summary>
    public TestHub Hub { get; }

    /// <summary>All hubs, in the order in which they were added.</summary>
    public IReadOnlyList<TestHub> Hubs => Volatile.Read(ref _hubs);

    /// <summary>All machines, in the order in which they were added.</summary>
    public IReadOnlyList<TestMachine> Machines => Volatile.Read(ref _machines);

    internal MachinePartitions Partitions { get; }

    /// <summary>Adds a hub.</summary>
    /// <param name="name">The host name: the hub listens at <c>ws://name.test:3000/</c>.</param>
    public TestHub AddHub(string name)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            Uri address = TestHub.NewAddress(name, _hubs);
            HubProcess process = new(_system, _hubSettings, static () => new SecureRandom(), new EcdsaSignatureVerifier(), name);
            TestHub hub = new(address, process, new InMemorySignaling(TimeProvider.System, _seed + (ulong)_hubs.Length));
            _hubs = [.. _hubs, hub];
            return hub;
        }
    }

    /// <summary>Adds a machine that is switched off.</summary>
    /// <param name="name">The name of the machine, of its directory and, by default, of its peer.</param>
    /// <param name="lan">The name of its LAN, in which peers with <see cref="Actors.MeshOptions.LanDiscovery"/> find each other.</param>
    public TestMachine AddMachine(string name, string lan = "lan")
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentException.ThrowIfNullOrEmpty(lan);
        if (!char.IsLetterOrDigit(name[0]) || !name.All(letter => char.IsLetterOrDigit(letter) || letter is '-' or '_' or '.'))
            throw new ArgumentException($"'{name}' cannot name a machine; begin with a letter or digit, and add only '-', '_' and '.'", nameof(name));
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (Array.Exists(_machines, known => known.Name.Equals(name, StringComparison.OrdinalIgnoreCase)))
                throw new ArgumentException($"a machine '{name}' already exists; give each its own name", nameof(name));
            _lans.TryAdd(lan, new MemoryLan(Links));
            TestMachine machine = new(this, name, _lans[lan]);
            _machines = [.. _machines, machine];
            return machine;
        }
    }

    /// <summary>Cuts the links between the given machines and all others, also after a restart. Hub connections are not affected.</summary>
    /// <returns>A handle that heals the partition when disposed.</returns>
    public IDisposable Partition(params IReadOnlyCollection<TestMachine> some)
    {
        ArgumentNullException.ThrowIfNull(some);
        return Partitions.Add([.. some.Select(Own)], cutsHubs: false);
    }

    /// <summary>Simulates an outage of a machine's line: it reaches neither a hub nor another peer, also after a restart.</summary>
    /// <returns>A handle that ends the outage when disposed.</returns>
    public IDisposable Disconnect(TestMachine machine)
    {
        IDisposable outage = Partitions.Add([Own(machine)], cutsHubs: true);
        foreach (TestHub hub in Hubs)
            Array.ForEach(Partitions.PeersOf(machine), hub.Connections.Cut);
        return outage;
    }

    /// <inheritdoc cref="WaitUntilAsync(Func{Task{bool}}, TimeSpan?)" />
    public Task WaitUntilAsync(Func<bool> isSo, TimeSpan? within = null)
    {
        ArgumentNullException.ThrowIfNull(isSo);
        return WaitUntilAsync(() => Task.FromResult(isSo()), within);
    }

    /// <summary>Waits until a condition holds.</summary>
    /// <param name="isSo">The condition, which is evaluated every 50 ms.</param>
    /// <param name="within">The timeout; two minutes if null.</param>
    /// <exception cref="TimeoutException">The condition did not become true. The message lists the state of every machine.</exception>
    public async Task WaitUntilAsync(Func<Task<bool>> isSo, TimeSpan? within = null)
    {
        ArgumentNullException.ThrowIfNull(isSo);
        using CancellationTokenSource timeout = new(within ?? DefaultTimeout, TimeProvider.System);
        try
        {
            while (!await isSo().WaitAsync(timeout.Token))
                await Task.Delay(PollInterval, TimeProvider.System, timeout.Token);
        }
        catch (OperationCanceledException cancelled) when (cancelled.CancellationToken == timeout.Token)
        {
            throw new TimeoutException(
                $"the condition was not met within {within ?? DefaultTimeout}; the machines:\n{string.Join('\n', Machines)}", cancelled);
        }
    }

    /// <summary>Switches off the machines without a clean stop, stops the hubs and deletes <see cref="Directory"/>.</summary>
    /// <exception cref="InvalidOperationException">
    /// A program has failed after its start, and its machine was not stopped or started since.
    /// </exception>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            _isDisposed = true;
        }

        try
        {
            await Task.WhenAll(Machines.Select(machine => machine.RetireAsync()));
        }
        finally
        {
            await _system.Terminate();
            System.IO.Directory.Delete(Directory, recursive: true);
        }
    }

    private TestMachine Own(TestMachine machine)
    {
        ArgumentNullException.ThrowIfNull(machine);
        return Machines.Contains(machine) ? machine : throw new ArgumentException($"machine '{machine.Name}' is in another world", nameof(machine));
    }
}
