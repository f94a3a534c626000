using System.Buffers.Binary;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Sessions;

/// <summary>The end of a session that accepts it.</summary>
internal sealed class ServerSession : Session
{
    private readonly ISessionAcceptor _acceptor;
    private readonly ISessionServer _server;
    private readonly byte[] _welcome;
    private ISessionHandler? _protocol;
    private int _welcomes;
    private MonotonicTime? _welcomedAt;

    public ServerSession(SessionTable table, ISessionAcceptor acceptor, PeerId client, long id, byte[] secret, long run)
        : base(table, client, id, SessionPacketType.ServerData)
    {
        IsBinary = secret.AsSpan().EndsWith(SessionCipher.BinaryMark);
        _welcome = new byte[SessionCipher.WelcomeBytes + (IsBinary ? 1 : 0)];
        Transport.Random.Value.NextBytes(_welcome.AsSpan(..SessionCipher.ServerNonceBytes));
        BinaryPrimitives.WriteInt64BigEndian(_welcome.AsSpan(SessionCipher.ServerNonceBytes), run);
        Cipher = new(secret, _welcome, isClient: false);
        _acceptor = acceptor;
        _server = acceptor.Serve(this);
    }

    /// <summary>The name in the client's hello, which can arrive before its announcement.</summary>
    public string? ClientName { get; init; }

    /// <summary>Whether the client has sent a message. A replayed handshake never gets that far.</summary>
    public bool IsConfirmed { get; private set; }

    /// <summary>Whether it carries a protocol of <see cref="SessionTable.Register"/>, instead of topics and requests.</summary>
    public bool HasOwnProtocol => _protocol is not null;

    public ISessionServer Server => _server;

    /// <summary>The memory that it used after it last transmitted.</summary>
    public long BufferedBytes { get; private set; }

    public override bool IsFlushed => base.IsFlushed && (IsSilent || (HasPeerLeft ? !_server.HasWork : HasFlushedQueue || HasNothingToSend));

    protected override ISessionHandler Handler => _protocol ?? _server;

    private bool HasNothingToSend => _server.IsIdle && QueuedBytes == 0 && Channel.Deadline is null;

    private long QueuedBytes => _server.QueuedBytes + (_protocol?.QueuedBytes ?? 0);

    public void SendWelcome()
    {
        _welcomedAt = Now;
        Transport.Send(Peer, new SessionPacket(SessionPacketType.Welcome, Id, _welcome), _welcomes++);
    }

    /// <summary>The server has a new reply to send, which restarts the idle timeout.</summary>
    public void OnReplied()
    {
        ActiveAt = Now;
        TransmitSoon();
    }

    public override void Transmit()
    {
        base.Transmit();
        if (!IsClosed)
            SetBuffered(QueuedBytes + Channel.BufferedBytes);
    }

    // The first data answers the welcome. Without that measurement, the first reply would time out on every slow path.
    protected override void OnTraffic(int bytes)
    {
        if (_welcomes == 1 && _welcomedAt is { } welcomedAt)
            Channel.Sender.Measure(Now - welcomedAt, Now);
        _welcomedAt = null;
    }

    protected override void OnTimer()
    {
        _server.OnTimer();
        if (IsDue(ActiveAt + (2 * IdleTimeout)) && _server.IsIdle && Tunnels.IsEmpty)
            Close();
        else
            Transmit();
    }

    protected override void OnMessage(SessionMessage message, MonotonicTime sentAt)
    {
        IsConfirmed = true;
        switch (message)
        {
            case SessionMessage.TunnelConnect m: Tunnels.Accept(m, m.Service, _acceptor); break;
            case SessionMessage.TunnelMessage m: Tunnels.Handle(m); break;
            case var _ when Table.ProtocolOf(message) is { } accept: (_protocol ??= accept(this)).OnMessage(message, sentAt); break;
            default: _server.OnMessage(message, sentAt); break;
        }
    }

    protected override void OnClosed()
    {
        SetBuffered(0);
        _server.OnClosed();
        _protocol?.OnClosed();
    }

    private void SetBuffered(long bytes)
    {
        long change = bytes - BufferedBytes;
        BufferedBytes = bytes;
        Table.OnBuffered(change);
    }
}
