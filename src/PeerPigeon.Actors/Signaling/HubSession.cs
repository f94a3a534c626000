using System.Buffers.Text;
using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Signaling;

/// <summary>Builds and sends the outgoing signaling messages on one open hub connection.</summary>
/// <param name="mesh">The identity and settings of the local peer.</param>
/// <param name="random">Salts sightings.</param>
internal sealed class HubSession(MeshContext mesh, ISignalingConnection connection, Random random)
{
    private const string CloseReason = "Client disconnect";

    // Limits the distinct refusal reasons that are logged, because a hub can send any number.
    private const int MaxRefusals = 16;

    private readonly HashSet<string> _refusals = [];
    private NetworkName? _announced;

    /// <summary>The hub's description; null for a legacy hub, or until it has arrived.</summary>
    public HubDescription? Hub { get; set; }

    /// <summary>Whether this peer has announced itself on this connection.</summary>
    public bool IsAnnounced => _announced is not null;

    // A leaf's line may be metered, and with such thresholds no decision depends on the exact size of a large network.
    private bool TakesCoarseCounts =>
        mesh.Settings.NodeType == NodeType.Leaf && mesh.Settings.Fallback.Rules.ReturnThreshold <= ProtocolLimits.MaxPeerList;

    /// <summary>Whether the hub has not refused anything for this reason before.</summary>
    public bool IsNewRefusal(string reason) => _refusals.Count < MaxRefusals && _refusals.Add(reason);

    /// <summary>Announces this peer in a network. May be repeated.</summary>
    public void Announce(SignalingProtocol.Connect wanted)
    {
        _announced = wanted.Network;
        bool isAway = wanted.Network != wanted.Home;
        bool counts = Hub?.Capabilities.Contains(Capabilities.Counts) ?? false;
        ImmutableArray<string> served = mesh.In(wanted.Network, wanted.Home).Capabilities;

        // A private network's name cannot be tested without its key.
        bool mayBeSighted = mesh.Settings.Fallback.Sightings && (!wanted.Unlisted || wanted.Home.IsPrivate);
        var data = new AnnounceData(mesh.Self)
        {
            Agent = MeshContext.Agent,
            Capabilities = counts && TakesCoarseCounts ? [.. served, Capabilities.CoarseCounts] : served,
            Unlisted = wanted.Unlisted,
            // A native hub uses this only for counting; a 1.1.3 hub would reveal it to all peers.
            HomeNetwork = isAway && Hub is not null ? wanted.Home : null,
            Sighting = isAway && !counts && mayBeSighted ? NewSighting(wanted.Home) : null,
        };
        Send(SignalMessage.Create(SignalKind.Announce, data.ToJson()) with { Network = wanted.Network, MaxPeers = mesh.Settings.Topology.MaxPeers });
    }

    /// <summary>Answers the hub's challenge with a signature. The hub sends one when another socket has our id.</summary>
    public void Prove(SignalMessage challenged)
    {
        if (mesh.Ports.Key is { } key && ChallengeData.TryRead(challenged.Data, out ChallengeData? challenge, out _))
        {
            byte[] signature = key.Sign(KeyProof.SignedBytes(challenge.Nonce, mesh.Self));
            Send(SignalMessage.Create(SignalKind.Proof, new KeyProof(key.PublicKey, Base64Url.EncodeToString(signature)).ToJson()));
        }
    }

    /// <summary>Sends a ping to check that the connection is alive.</summary>
    public void Ping() => Send(SignalMessage.Create(SignalKind.Ping));

    /// <summary>Requests the hub's STUN and TURN servers, if it has any to name.</summary>
    public void RequestIceServers()
    {
        if (Hub?.Capabilities.Contains(Capabilities.IceServers) == true)
            Send(SignalMessage.Create(SignalKind.IceServers));
    }

    /// <summary>Sends a signal to a peer through the hub. Rejections are not sent to a 1.1.3 hub, which would only answer with an error.</summary>
    public void Forward(SignalingProtocol.SendSignal signal)
    {
        if (signal.Kind != SignalKind.ConnectionRejected || Hub is not null)
            Send(SignalMessage.Create(signal.Kind, signal.Data) with { Network = signal.Network, Target = signal.To });
    }

    /// <summary>Sends a goodbye with the network's name, then closes. A legacy peer closes its link to us only on a goodbye.</summary>
    public void Leave(DateTimeOffset now)
    {
        if (_announced is { } network)
        {
            var goodbye = new GoodbyeData(mesh.Self, now.ToUnixTimeMilliseconds(), Reason: null);
            Send(SignalMessage.Create(SignalKind.Goodbye, goodbye.ToJson()) with { Network = network });
        }

        connection.Close(CloseReason);
    }

    /// <summary>Closes without a goodbye, so that legacy peers keep their links while this peer reconnects or changes hubs.</summary>
    public void CloseWithoutGoodbye() => connection.Close(CloseReason);

    private Sighting NewSighting(NetworkName home)
    {
        Span<byte> salt = stackalloc byte[Sighting.SaltBytes];
        random.NextBytes(salt);
        return Sighting.Create(home, mesh.NetworkSecret, mesh.Self, salt);
    }

    private void Send(SignalMessage message)
    {
        byte[] utf8 = SignalCodec.Encode(message);
        if (connection.TrySend(utf8) == SendOutcome.Sent)
            mesh.Counters.Traffic.CountSent(TrafficPurpose.Upkeep, utf8.Length);
        else
            mesh.Counters.Drop(DropReason.SignalingUnavailable);
    }
}
