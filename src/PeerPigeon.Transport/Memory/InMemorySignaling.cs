using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>
/// Simulated connections between clients and hubs in one process, with seeded latency and faults. The counterpart of <see cref="InMemoryNetwork"/>.
/// </summary>
/// <remarks>
/// Connection tasks complete on the clock's thread, so with a virtual clock no work moves to the thread pool. Thread-safe.
/// </remarks>
public sealed class InMemorySignaling : ISignalingConnector
{
    private readonly Dictionary<Uri, IMemoryHub> _hubs = [];
    private readonly List<MemoryHubConnection> _connections = [];
    private readonly ulong _seed;
    private readonly RandomStream _random;
    private volatile InMemorySignalingOptions _options;
    private ulong _ordinal;

    /// <summary>Creates an instance without hubs.</summary>
    public InMemorySignaling(TimeProvider time, ulong seed, InMemorySignalingOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(time);
        MemoryScheduler = new(new(time));
        _seed = seed;
        _random = new(RandomStream.Derive(seed, ulong.MaxValue));
        _options = options ?? new();
    }

    /// <summary>The current latency and fault options.</summary>
    public InMemorySignalingOptions Options
    {
        get => _options;
        set => _options = value ?? throw new ArgumentNullException(nameof(value));
    }

    /// <summary>Counters of connections, messages and injected faults.</summary>
    public InMemorySignalingCounters Counters { get; } = new();

    internal MemoryScheduler MemoryScheduler { get; }

    /// <summary>Registers a hub at an address, replacing any existing one. Connections to unregistered addresses are refused.</summary>
    internal void Listen(Uri address, IMemoryHub hub)
    {
        ArgumentNullException.ThrowIfNull(address);
        ArgumentNullException.ThrowIfNull(hub);
        MemoryScheduler.Post(() => _hubs[address] = hub);
    }

    /// <summary>Removes the hub at an address: its connections break, and new ones are refused.</summary>
    public void Stop(Uri address)
    {
        ArgumentNullException.ThrowIfNull(address);
        MemoryScheduler.Post(() => _hubs.Remove(address));
        ForEachConnection(c => c.Hub == address, c => c.Break("hub gone"));
    }

    /// <summary>Breaks a peer's connections; both sides notice at once.</summary>
    public void Cut(PeerId peer) => ForEachConnection(c => c.Self == peer, c => c.Break("cut"));

    /// <summary>Breaks every connection; both sides notice at once.</summary>
    public void CutAll() => ForEachConnection(_ => true, c => c.Break("cut"));

    /// <summary>Simulates a crash of the peer's process: it receives nothing more, and hubs see its connections close.</summary>
    public void Crash(PeerId peer) => ForEachConnection(c => c.Self == peer, c => c.Crash(noticed: true));

    /// <summary>Simulates the loss of the peer's machine: it receives nothing more, and hubs detect that only by pinging it.</summary>
    public void Vanish(PeerId peer) => ForEachConnection(c => c.Self == peer, c => c.Crash(noticed: false));

    Task<ISignalingConnection> ISignalingConnector.ConnectAsync(Uri hub, PeerId self, CancellationToken stop) => ConnectAsync(hub, self, stop);

    internal Task<ISignalingConnection> ConnectAsync(Uri hub, PeerId self, CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(hub);
        // Continuations run inline on the clock's thread, because the thread pool would break determinism.
        var opened = new TaskCompletionSource<ISignalingConnection>();
        CancellationTokenRegistration registration = stop.Register(() => opened.TrySetCanceled(stop));
        MemoryScheduler.Post(() => BeginConnect(hub, self, opened, registration));
        return opened.Task;
    }

    /// <inheritdoc />
    public async Task<ImmutableArray<NetworkListing>> ListNetworksAsync(Uri hub, CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(hub);
        var found = new TaskCompletionSource<IMemoryHub?>();
        MemoryScheduler.Post(() => MemoryScheduler.After(Options.Latency(_random), () => found.TrySetResult(_hubs.GetValueOrDefault(hub))));
        IMemoryHub server = await found.Task.WaitAsync(stop) ?? throw new SignalingException($"hub {HubAddress.Redact(hub)} does not answer; is it running there?");
        return await server.ListNetworksAsync();
    }

    internal void Forget(MemoryHubConnection connection) => MemoryScheduler.Post(() => _connections.Remove(connection));

    private void BeginConnect(Uri hub, PeerId self, TaskCompletionSource<ISignalingConnection> opened, CancellationTokenRegistration registration)
    {
        InMemorySignalingOptions options = Options;
        ulong seed = RandomStream.Derive(_seed, ++_ordinal);
        long latency = options.Latency(_random);
        bool refused = _random.Chance(options.Refusal);
        MemoryScheduler.After(latency, () =>
        {
            registration.Dispose();
            if (opened.Task.IsCompleted)
                return;
            if (refused || !_hubs.TryGetValue(hub, out IMemoryHub? server))
            {
                Interlocked.Increment(ref Counters.Refused);
                opened.TrySetException(new SignalingException($"hub {HubAddress.Redact(hub)} refused the connection of {self}; is it running there?"));
                return;
            }

            Interlocked.Increment(ref Counters.Connected);
            var connection = new MemoryHubConnection(this, hub, self, seed);
            _connections.Add(connection);
            connection.Open(server);
            if (!opened.TrySetResult(connection))
                connection.Break("abandoned");
        });
    }

    private void ForEachConnection(Func<MemoryHubConnection, bool> which, Action<MemoryHubConnection> act) => MemoryScheduler.Post(() =>
    {
        foreach (MemoryHubConnection connection in _connections.FindAll(c => which(c)))
            act(connection);
    });
}
