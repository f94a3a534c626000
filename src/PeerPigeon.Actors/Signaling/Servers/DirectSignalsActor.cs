using System.Collections.Immutable;
using System.Net;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Carries signals over the socket of the links, so that a member finds a server again without a hub.</summary>
/// <remarks>
/// A peer remembers the address of a linked server once that has answered a ping there, and pings those addresses while it has no such link.
/// Only private networks use it, because nothing else would keep out the peers that their hub refuses.
/// </remarks>
internal sealed class DirectSignalsActor : GuardedActor, IWithTimers
{
    private const int MaxAddresses = 4096, MaxPinged = 2, MaxWaiting = 4096, PromptAnswers = 8;

    // The hub gets a head start. Two servers cost about 50 kB an hour at the longest pause.
    private static readonly TimeSpan FirstPing = TimeSpan.FromSeconds(2), MaxPingPause = TimeSpan.FromSeconds(24);

    // A link often opens through the relay and then moves to a direct path. Later changes are rare.
    private static readonly TimeSpan FirstCheck = TimeSpan.FromSeconds(1), MaxCheckPause = TimeSpan.FromHours(1);

    private readonly MeshContext _mesh;
    private readonly NetworkName _network;
    private readonly ActorClock _clock;
    private readonly SignalDatagrams _codec;
    private readonly IDatagramPort? _port;
    private readonly Lazy<Random> _random;
    private readonly TwoGenerationDictionary<PeerIdentity, IPEndPoint> _addresses = new(MaxAddresses);
    private ImmutableArray<ILink> _links = [];
    private int _waiting;
    private int _rounds;
    private int _answeredRounds;      // since the last link
    private bool _isAnswered;

    private DirectSignalsActor(MeshContext mesh, NetworkName network, NetworkCipher cipher, IDatagramTransport transport)
    {
        _mesh = mesh;
        _network = network;
        _codec = new(mesh.Self, cipher);
        _random = new(mesh.Ports.NewRandom);
        _clock = new(this, mesh.ClockOf(Context));
        IActorRef self = Self;
        _port = transport.Open(mesh.Self, (from, datagram) =>
        {
            if (Interlocked.Increment(ref _waiting) <= MaxWaiting)
                self.Tell(new Arrived(from, datagram), ActorRefs.NoSender);
            else
                Interlocked.Decrement(ref _waiting);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private IEnumerable<MemberRecord> Servers => _mesh.Ports.Members.ServersIn(_network, _mesh.ManagedIn(_network)?.Roster);

    /// <returns>Null if the network or its links cannot use it.</returns>
    public static Props? Props(MeshContext mesh, NetworkName network) =>
        SealedSignals.CipherOf(mesh, network) is { } cipher
        && mesh.Ports.Links.OfType<IDatagramTransport>().FirstOrDefault() is { } transport
            ? ActorFactory<DirectSignalsActor>.Props(() => new DirectSignalsActor(mesh, network, cipher, transport))
            : null;

    protected override void PostStop() => _port?.Dispose();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ServerLinks m: OnLinks(m); break;
            case Arrived m: OnArrived(m); break;
            case SignalingProtocol.SendSignal m when _addresses.TryGetValue(m.To, out IPEndPoint? to): Send(m.To, to, m.Kind, m.Data); break;
            case SignalingProtocol.SendSignal: _mesh.Counters.Drop(DropReason.SignalingUnavailable); break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }
    }

    private void OnLinks(ServerLinks update)
    {
        _links = update.Links;
        _rounds = 0;
        _answeredRounds = _links.IsEmpty ? _answeredRounds : 0;
        if (!_links.IsEmpty)
            _clock.Once(this, FirstCheck, CheckAddresses);
        else if (update.IsSeeking)
            _clock.Once(this, FirstPing, PingServers);
        else
            _clock.Cancel(this);
    }

    // A link may use a temporary socket of the server, which does not answer.
    private void CheckAddresses()
    {
        foreach (ILink link in _links)
        {
            if (link is IAddressedLink { RemoteAddress: { } address }
                && !address.Equals(_mesh.Ports.Members.In(_network).GetValueOrDefault(link.Remote)?.Address))
                Send(link.Remote, address, SignalKind.Ping);
        }

        _clock.Once(this, Handshakes.Backoff(FirstCheck, ++_rounds, MaxCheckPause), CheckAddresses);
    }

    private void PingServers()
    {
        MemberRecord[] servers = [.. Servers.Where(server => server.Address is not null)];
        if (servers.Length == 0)
            return;
        for (var i = 0; i < Math.Min(servers.Length, MaxPinged); i++)
        {
            MemberRecord server = servers[((_rounds * MaxPinged) + i) % servers.Length];
            Send(server.Id, server.Address!, SignalKind.Ping);
        }

        // Each answer leads to an offer. A server that keeps answering without a link refuses this peer, as after its removal.
        _answeredRounds = _isAnswered ? _answeredRounds + 1 : 0;
        _isAnswered = false;
        TimeSpan cap = Handshakes.Backoff(MaxPingPause, _answeredRounds - PromptAnswers, MaxCheckPause);
        _clock.Once(this, Handshakes.Backoff(FirstPing, ++_rounds, cap) * (1 - (_random.Value.NextDouble() / 4)), PingServers);
    }

    private void OnArrived(Arrived arrived)
    {
        Interlocked.Decrement(ref _waiting);
        _mesh.Counters.Traffic.CountReceived(TrafficPurpose.Upkeep, arrived.Datagram.Length);
        if (_codec.Decode(arrived.Datagram) is not { From: { } from } signal)
            return;
        if (signal.Kind == SignalKind.Ping)
        {
            Send(from, arrived.From, SignalKind.Pong);
        }
        else if (signal.Kind == SignalKind.Pong)
        {
            OnPong(from, arrived.From);
        }
        else
        {
            _addresses.Set(from, arrived.From);
            Context.Parent.Tell(new SignalReceived(signal with { Network = _network, Target = _mesh.Self }));
        }
    }

    // Only an address that this peer has pinged counts, so that a replayed answer cannot replace it.
    private void OnPong(PeerId server, IPEndPoint address)
    {
        if (_links.Any(link => link.Remote.SameBytes(server) && link is IAddressedLink addressed && address.Equals(addressed.RemoteAddress)))
        {
            _mesh.Ports.Members.Update(_network, records =>
            {
                if (records.TryGetValue(server, out MemberRecord? record))
                    records[server] = record with { Address = address };
            });
            _mesh.Ports.Members.Save(_clock.UnixTime);
        }
        else if (_links.IsEmpty && Servers.Any(known => known.Id.SameBytes(server) && address.Equals(known.Address)))
        {
            _isAnswered = true;
            _addresses.Set(server, address);
            Context.Parent.Tell(new ServerAnswered(server));
        }
    }

    private void Send(PeerId to, IPEndPoint address, SignalKind kind, RawJson data = default)
    {
        foreach (byte[] datagram in _codec.Encode(to, kind, data, data.IsAbsent ? 0 : _random.Value.Next()))
        {
            _mesh.Counters.Traffic.CountSent(TrafficPurpose.Upkeep, datagram.Length);
            _port?.Send(address, datagram);
        }
    }

    /// <summary>From the network actor: its links to servers, and whether it makes offers.</summary>
    public sealed record ServerLinks(ImmutableArray<ILink> Links, bool IsSeeking) : IDeadLetterSuppression;

    /// <summary>To the network actor: a server has answered at its remembered address, and this actor can carry an offer to it.</summary>
    public sealed record ServerAnswered(PeerId Server) : IDeadLetterSuppression;

    /// <summary>To the network actor: an offer, an answer or a candidate.</summary>
    public sealed record SignalReceived(SignalMessage Signal) : IDeadLetterSuppression;

    private sealed record Arrived(IPEndPoint From, byte[] Datagram) : IDeadLetterSuppression;
}
