using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>Runs the production hub on in-memory connections. It can be stopped and restarted, with a new epoch each time.</summary>
/// <param name="system">The actor system that hosts it.</param>
/// <param name="newRandom">Creates the random number generator for each run.</param>
/// <param name="verifier">Verifies the proof of a peer that takes over an id.</param>
/// <param name="name">The name of its actor; the number of the run is appended.</param>
internal sealed class HubProcess(ActorSystem system, HubSettings settings, Func<Random> newRandom, ISignatureVerifier verifier, string name)
{
    private int _starts;

    /// <summary>The gate of the latest run.</summary>
    public HubGate Gate { get; private set; } = null!;

    private string ActorName => string.Create(CultureInfo.InvariantCulture, $"{name}-{_starts}");

    public IMemoryHub Begin()
    {
        _starts++;
        Gate = HubGate.Start(system, settings, newRandom(), ActorName, verifier);
        return new MemoryHubAdapter(Gate);
    }

    public void End() => system.ActorSelection($"/user/{ActorName}").Tell(PoisonPill.Instance);

    private sealed class MemoryHubAdapter(HubGate gate) : IMemoryHub
    {
        public IMemoryHubSession Open(string? peerId, IMemoryHubSocket socket) => new Session(gate.Open(peerId, new Socket(socket)));

        public async Task<ImmutableArray<NetworkListing>> ListNetworksAsync() => (await gate.GetSnapshotAsync()).Listed;
    }

    private sealed class Socket(IMemoryHubSocket socket) : IHubSocket
    {
        public string? RemoteAddress => socket.RemoteAddress;

        public long PendingBytes => socket.PendingBytes;

        public SendOutcome TrySend(ReadOnlyMemory<byte> utf8) => socket.TrySend(utf8);

        public void Ping() => socket.Ping();

        public void Close(int code, string reason) => socket.Close(code, reason);
    }

    private sealed class Session(IHubSession session) : IMemoryHubSession
    {
        public ValueTask OnMessageAsync(ReadOnlyMemory<byte> utf8, bool isBinary) => session.OnMessageAsync(utf8, isBinary);

        public void OnActivity() => session.OnActivity();

        public void OnClosed(int? code, string reason) => session.OnClosed(code, reason);
    }
}
