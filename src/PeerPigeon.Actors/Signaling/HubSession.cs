using System.Buffers.Text;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>What we say on one open connection to a hub.</summary>
/// <param name="mesh">Who we are.</param>
/// <param name="connection">The connection.</param>
/// <param name="random">Salts sightings.</param>
internal sealed class HubSession(MeshContext mesh, ISignalingConnection connection, Random random)
{
    private const string CloseReason = "Client disconnect";

    // Reasons that are told, 16: a hub may make up any number.
    private const int MostRefusals = 16;

    private readonly HashSet<string> _refusals = [];
    private NetworkName? _announced;

    /// <summary>What the hub says about itself; null on a legacy hub, or before it spoke.</summary>
    public HubDescription? Hub { get; set; }

    /// <summary>Whether the hub was told that we are here.</summary>
    public bool IsAnnounced => _announced is not null;

    /// <summary>Whether the hub has not refused anything for this reason before.</summary>
    public bool IsNewRefusal(string reason) => _refusals.Count < MostRefusals && _refusals.Add(reason);

    /// <summary>Says that we are here, or says it anew.</summary>
    public void Announce(SignalingProtocol.Connect wanted)
    {
        _announced = wanted.Network;
        bool isAway = wanted.Network != wanted.Home;
        bool counts = Hub?.Capabilities.Contains(Capabilities.Counts) ?? false;
        var data = new AnnounceData(mesh.Self)
        {
            Agent = MeshContext.Agent,
            Capabilities = mesh.Capabilities,
            Unlisted = wanted.Unlisted,
            // A native hub counts by it and tells nobody; one of 1.1.3 would tell everybody.
            HomeNetwork = isAway && Hub is not null ? wanted.Home : null,
            // Whoever has not its key cannot test a private network's name.
            Sighting = isAway && !counts && (!wanted.Unlisted || wanted.Home.IsPrivate) && mesh.Settings.Fallback.Sightings
                ? NewSighting(wanted.Home)
                : null,
        };
        Send(SignalMessage.Create(SignalKind.Announce, data.ToJson()) with { Network = wanted.Network, MaxPeers = mesh.Settings.Topology.MaxPeers });
    }

    /// <summary>The hub holds another socket with our id; the key behind the id settles whose it is.</summary>
    public void Prove(SignalMessage challenged)
    {
        if (mesh.Ports.Key is { } key && ChallengeData.TryRead(challenged.Data, out ChallengeData? challenge, out _))
        {
            byte[] signature = key.Sign(KeyProof.SignedBytes(challenge.Nonce, mesh.Self));
            Send(SignalMessage.Create(SignalKind.Proof, new KeyProof(key.PublicKey, Base64Url.EncodeToString(signature)).ToJson()));
        }
    }

    /// <summary>Has the hub show that the connection is alive.</summary>
    public void Ping() => Send(SignalMessage.Create(SignalKind.Ping));

    /// <summary>Requests the hub's STUN and TURN servers, if it has any to name.</summary>
    public void RequestIceServers()
    {
        if (Hub?.Capabilities.Contains(Capabilities.IceServers) == true)
            Send(SignalMessage.Create(SignalKind.IceServers));
    }

    /// <summary>Sends something to a peer through the hub. That of 1.1.3 answers a rejection with an error and passes it on to nobody.</summary>
    public void Pass(SignalingProtocol.SendSignal signal)
    {
        if (signal.Kind != SignalKind.ConnectionRejected || Hub is not null)
            Send(SignalMessage.Create(signal.Kind, signal.Data) with { Network = signal.Network, Target = signal.To });
    }

    /// <summary>
    /// Says goodbye and closes. A legacy peer closes its link to us on goodbye alone, so
    /// that goes out before the socket closes, with the network's name.
    /// </summary>
    public void Leave(DateTimeOffset now)
    {
        if (_announced is { } network)
        {
            var goodbye = new GoodbyeData(mesh.Self, mesh.Stamp(now), Reason: null);
            Send(SignalMessage.Create(SignalKind.Goodbye, goodbye.ToJson()) with { Network = network });
        }

        connection.Close(CloseReason);
    }

    /// <summary>Closes without a goodbye, on which legacy peers would close their links: this peer is at another hub.</summary>
    public void Change() => connection.Close(CloseReason);

    private Sighting NewSighting(NetworkName home)
    {
        Span<byte> salt = stackalloc byte[Sighting.SaltBytes];
        random.NextBytes(salt);
        return Sighting.Create(home, mesh.NetworkSecret, mesh.Self, salt);
    }

    private void Send(SignalMessage message)
    {
        if (connection.TrySend(SignalCodec.Encode(message)) != SendOutcome.Sent)
            mesh.Counters.Drop(DropReason.SignalingUnavailable);
    }
}
