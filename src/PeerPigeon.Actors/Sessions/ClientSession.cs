using System.Buffers.Binary;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Sessions;

/// <summary>The end of a session that opens it.</summary>
internal sealed class ClientSession : Session
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(2);

    private readonly ISessionClient _client;
    private readonly byte[] _secret = new byte[SessionCipher.SecretBytes];
    private readonly LinkDemand _link;
    private byte[] _welcome = [];
    private int _hellos;
    private bool _isHelloRepeated;
    private int _reportedRetries;
    private MonotonicTime _helloSentAt = MonotonicTime.Start, _helloTimerStart = MonotonicTime.Start;

    public ClientSession(SessionTable table, PeerId server, ISessionClient client)
        : base(table, server, table.Transport.Random.Value.NextInt64(), SessionPacketType.ClientData)
    {
        _client = client;
        _link = new(Transport.Mesh.Settings.Messaging.LinkIdle);
        Transport.Random.Value.NextBytes(_secret);
        SessionCipher.BinaryMark.CopyTo(_secret.AsSpan(^SessionCipher.BinaryMark.Length));
    }

    public override int Retries => Cipher is null ? _hellos - 1 : base.Retries;

    /// <summary>The <see cref="MemberProfile.Run"/> of the process that accepted the session; null before its welcome.</summary>
    public long? ServerRun { get; private set; }

    // Nothing is retransmitted to a server that is not a member.
    public override bool IsFlushed => base.IsFlushed || !_client.IsPresent;

    protected override ISessionHandler Handler => _client;

    private MonotonicTime HelloDeadline => _hellos == 0 ? MonotonicTime.Start : _helloTimerStart + Channel.Sender.TimeoutAfter(_hellos - 1);

    /// <summary>Handles a handshake packet whose sender is authenticated.</summary>
    public void OnControl(SessionPacket packet)
    {
        if (packet is { Type: SessionPacketType.Welcome, Body.Length: SessionCipher.WelcomeBytes or SessionCipher.WelcomeBytes + 1 }
            && Cipher is null)
        {
            IsBinary = packet.Body.Length > SessionCipher.WelcomeBytes;
            _welcome = packet.Body.ToArray();
            Cipher = new(_secret, _welcome, isClient: true);
            ServerRun = BinaryPrimitives.ReadInt64BigEndian(packet.Body.Span[SessionCipher.ServerNonceBytes..]);
            OnWelcome();
            _client.OnHealthChanged();
            TransmitSoon();
        }
        else if (packet.Type == SessionPacketType.Reset ? Cipher is not null : IsWelcomeOfAnotherSession(packet))
        {
            Close();
        }
    }

    /// <summary>Repeats an unanswered hello at once, because it had no link to leave by.</summary>
    /// <remarks>A neighbour's announcement can overtake the news of the link that carries it, so a request can come too early.</remarks>
    public void OnFirstLink()
    {
        if (Cipher is not null)
            return;
        _isHelloRepeated = _hellos > 0;
        _hellos = 0;
        Path.Release();
        TransmitSoon();
    }

    public override void Transmit()
    {
        // Detects a member that died with a request long before the membership protocol does.
        bool isOnlyAwaitingReplies = Cipher is not null && _client.AwaitsReplies && Channel.IsDrained;
        if (isOnlyAwaitingReplies && IsDue(ActiveAt + ProbeInterval))
            Channel.Probe(Now);
        base.Transmit();
        if (IsClosed)
            return;
        if (Cipher is not null)
            _client.OnAcknowledged(Channel.IsDrained ? long.MaxValue : Channel.Sender.Acknowledged);
        else
            TransmitHello();
        if (Retries > _reportedRetries)
            _client.OnHealthChanged();
        _reportedRetries = Retries;
    }

    protected override void OnTimer()
    {
        if (!_client.IsPresent)
            return;
        if (IsDue(ActiveAt + IdleTimeout) && _client.IsIdle && Tunnels.IsEmpty)
            Close();
        else
            Transmit();
    }

    protected override void OnMessage(SessionMessage message, MonotonicTime sentAt)
    {
        if (message is SessionMessage.TunnelMessage tunnel)
            Tunnels.Handle(tunnel);
        else
            _client.OnMessage(message, sentAt);
    }

    protected override void OnClosed() => _client.OnClosed();

    // A timeout also asks for a link, because the hub can reach a member to which the routes are stale or congested.
    protected override void OnTraffic(int bytes)
    {
        if (Path.IsRouted && _link.Add(bytes, isUrgent: !Tunnels.IsEmpty || Retries > 0, Now))
            Transport.RequestLink(Peer, hasTunnel: !Tunnels.IsEmpty);
    }

    // The server has lost the session, and opened another for a repeated hello. While data is acknowledged, such a welcome is only late.
    private bool IsWelcomeOfAnotherSession(SessionPacket packet)
    {
        bool isFurtherWelcome = packet.Type == SessionPacketType.Welcome && Cipher is not null;
        return isFurtherWelcome && Retries > 0 && !packet.Body.Span.SequenceEqual(_welcome);
    }

    // After a retry it is unknown which hello was answered, so the round trip is not measured (Karn's algorithm).
    private void OnWelcome()
    {
        if (_hellos == 1 && !_isHelloRepeated)
        {
            Channel.Sender.Measure(Now - _helloSentAt, Now);
            Path.OnAcknowledged();
        }

        Path.Release();
    }

    private void TransmitHello()
    {
        if (Path.Update(isOverdue: Retries > 0))
            _hellos = 0;
        if (_hellos > 0 && IsDue(HelloDeadline) && Path.IsQueued(Now))
            _helloTimerStart = Now;
        if (IsDue(HelloDeadline) && Path.TryEnter())
            SendHello();
    }

    private void SendHello()
    {
        MeshPorts ports = Transport.Mesh.Ports;
        DateTimeOffset now = Transport.Clock.UtcNow;
        string? key = Peer == Transport.Mesh.Self ? ports.Cipher?.KeyAt(now).PublicKey : ports.PeerKeys.Encryption.Use(Peer);
        byte[] body = [.. _secret, .. Encoding.UTF8.GetBytes(Transport.OwnName ?? "")];
        string info = SessionCipher.Info(Transport.Mesh.Self, Peer, Transport.Network);
        if (key is not null && ports.Cipher?.Seal(key, info, body, [], now) is { } encrypted)
            Path.Send(new SessionPacket(SessionPacketType.Hello, Id, encrypted.Encode().Utf8), number: 0, _hellos);
        _hellos++;
        _helloSentAt = Now;
        _helloTimerStart = _helloSentAt;
        WakeAt(HelloDeadline);
        if (Retries > 0)
            OnTraffic(bytes: 0);
    }
}
