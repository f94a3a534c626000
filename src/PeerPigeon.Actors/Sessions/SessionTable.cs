using System.Text;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Sessions;

/// <summary>
/// The sessions of one network. It passes each packet to its session, and limits the number, rate and memory of the sessions that others open.
/// </summary>
internal sealed class SessionTable(SessionTransport transport)
{
    private const int MaxPerClient = 4;

    private readonly Dictionary<PeerIdentity, List<Session>> _byPeer = [];
    private readonly TwoGenerationDictionary<PeerIdentity, RateLimit> _clientHandshakes = new(1024);
    private readonly RateLimit _handshakes = new(perSecond: 500, burst: 2000);
    private readonly Dictionary<Type, Func<ServerSession, ISessionHandler>> _protocols = [];
    private MembersProtocol.MembersChanged? _members;
    private int _servers;
    private long _bufferedBytes;

    public SessionTransport Transport => transport;

    public ISessionAcceptor? Acceptor { get; set; }

    /// <summary>Whether this peer is sending its last messages before it leaves.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>Whether every session has sent its pending data, or cannot send it.</summary>
    public bool IsFlushed => All.All(session => session.IsFlushed);

    /// <inheritdoc cref="Session.HasQueueToFlush" />
    public bool HasQueueToFlush => All.Any(session => session.HasQueueToFlush);

    public IEnumerable<ServerSession> Servers => All.OfType<ServerSession>();

    private IEnumerable<Session> All => _byPeer.Values.SelectMany(sessions => sessions);

    /// <summary>Registers a protocol that uses sessions of its own. Its first message takes a session over from the acceptor.</summary>
    public void Register<TMessage>(Func<ServerSession, ISessionHandler> accept)
        where TMessage : SessionMessage => _protocols.Add(typeof(TMessage), accept);

    /// <summary>Finds what serves the protocol of a message in a server session; null if the acceptor's own handler does.</summary>
    public Func<ServerSession, ISessionHandler>? ProtocolOf(SessionMessage message) => _protocols.GetValueOrDefault(message.GetType());

    /// <summary>Opens a session. Its handshake starts with the first <see cref="Session.TransmitSoon"/>.</summary>
    public ClientSession Open(PeerId server, ISessionClient client) => Add(new ClientSession(this, server, client));

    public void OnPacket(SessionPacketReceived received)
    {
        PeerId from = received.From.ToLowerCase();
        SessionPacket packet = received.Packet;
        if (transport.Managed?.Roster.IsMember(from) == false)
            return;
        bool isFromClient = packet.Type is SessionPacketType.Hello or SessionPacketType.ClientData or SessionPacketType.Abort;
        Session? session = Find(from, packet.Session, isFromClient);
        bool isData = packet.Type is SessionPacketType.ClientData or SessionPacketType.ServerData;

        // The session key authenticates data. Every other packet counts only with the signature of its frame.
        if (isData && session?.TryReceive(packet) == true)
            return;

        bool isForLostClient = packet.Type == SessionPacketType.ServerData && session is null;

        // The packet was sent before or after a revocation that the other end did not know yet, and is retransmitted.
        if (isData && session is not null && transport.Managed is not null)
            OnUndecryptable(session, received);
        else if (isFromClient && !TryTakeHandshake(from))
            transport.Mesh.Counters.Drop(DropReason.Flood);
        else if (isFromClient && IsAuthentic(received))
            OnClientControl(from, packet, session as ServerSession);
        else if (session is ClientSession client && IsAuthentic(received))
            client.OnControl(packet);
        // After this peer has restarted, a server would otherwise keep writing into the tunnels of the former process.
        else if (isForLostClient && TryTakeHandshake(from) && IsAuthentic(received))
            transport.Send(from, new SessionPacket(SessionPacketType.Abort, packet.Session, default));
        else
            transport.Mesh.Counters.Drop(DropReason.NotOpened);
    }

    public void OnLinks(LinkTable links)
    {
        LinkTable before = transport.Links;
        transport.Links = links;
        foreach (LinkChange change in links.ChangesSince(before))
        {
            SetLeft(change.Entry.Peer, change is LinkChange.Closed { Closure: { Reason: LinkReasons.LeftNetwork, MayBeGone: true } });
            OnLinkChanged(change.Entry.Peer);
        }

        if (before.Count == 0 && links.Count > 0 && transport.OnDemandLinks.IsEmpty)
            Array.ForEach([.. All.OfType<ClientSession>()], session => session.OnFirstLink());
    }

    public void OnMembers(MembersProtocol.MembersChanged changed)
    {
        // A flush need not wait for the acknowledgements of a member that has announced that it stops.
        foreach (PeerId member in changed.Stopped)
            SetLeft(member, hasLeft: true);
        foreach (Session session in All.ToArray())
            session.Tunnels.OnMembers(_members, changed);
        _members = changed;
    }

    public void OnLinks(OnDemandProtocol.LinksChanged links)
    {
        transport.OnDemandLinks = links.Links;
        OnLinkChanged(links.Changed);
    }

    /// <summary>Breaks all tunnels behind their queued bytes, so that the other ends learn at once that this peer is leaving.</summary>
    public void FinishTunnels()
    {
        foreach (Session session in All)
            session.Tunnels.AbortAll(new MeshException(MeshErrors.PeerUnreachable, $"member {transport.Mesh.Self} has left the network"));
    }

    /// <summary>Closes the sessions of former members, and the tunnels that the policy no longer allows.</summary>
    public void OnRosterChanged(Roster roster)
    {
        foreach (Session session in All.ToArray())
        {
            (PeerId client, PeerId server) = session is ServerSession ? (session.Peer, transport.Mesh.Self) : (transport.Mesh.Self, session.Peer);
            session.Tunnels.ResetAll(tunnel => transport.DenyTunnel(client, server, tunnel.Service));
            if (!roster.IsMember(session.Peer))
                session.Close();
        }
    }

    /// <summary>Finds out whether a member that has restarted still knows the sessions in which it opened tunnels.</summary>
    public void ProbeTunnelsOf(PeerId client)
    {
        foreach (Session session in _byPeer.GetValueOrDefault(client, []).Where(session => session is ServerSession { Tunnels.IsEmpty: false }))
            session.KeepAlive();
    }

    public void ResetServers() => Array.ForEach([.. Servers], Reset);

    public void CloseAll() => Array.ForEach([.. All], session => session.Close());

    /// <summary>Called by a server session when its memory has changed by this many bytes.</summary>
    public void OnBuffered(long bytes)
    {
        _bufferedBytes += bytes;
        while (bytes > 0 && _bufferedBytes > transport.Mesh.Settings.Memory.SessionBytes)
            Reset(Servers.MaxBy(session => session.BufferedBytes)!);
    }

    /// <summary>Removes a session that has closed. Only that session calls it.</summary>
    public void Remove(Session session)
    {
        List<Session> sessions = _byPeer[session.Peer];
        sessions.Remove(session);
        if (sessions.Count == 0)
            _byPeer.Remove(session.Peer);
        _servers -= session is ServerSession ? 1 : 0;
    }

    private void SetLeft(PeerId peer, bool hasLeft) => _byPeer.GetValueOrDefault(peer)?.ForEach(session => session.HasPeerLeft = hasLeft);

    private void OnLinkChanged(PeerId peer) => _byPeer.GetValueOrDefault(peer)?.ForEach(session => session.Wake());

    private T Add<T>(T session)
        where T : Session
    {
        if (!_byPeer.TryGetValue(session.Peer, out List<Session>? sessions))
        {
            sessions = [];
            _byPeer[session.Peer] = sessions;
        }

        sessions.Add(session);
        _servers += session is ServerSession ? 1 : 0;
        return session;
    }

    private Session? Find(PeerId peer, long id, bool isServer)
    {
        if (!_byPeer.TryGetValue(peer, out List<Session>? sessions))
            return null;
        foreach (Session session in sessions)
        {
            if (session.Id == id && session is ServerSession == isServer)
                return session;
        }

        return null;
    }

    // The budget for packets that cost public-key operations.
    private bool TryTakeHandshake(PeerId client)
    {
        if (!_clientHandshakes.TryGetValue(client, out RateLimit? limit))
        {
            limit = new(perSecond: 20, burst: 2 * SegmentSender.MaxSegments);
            _clientHandshakes.Set(client, limit);
        }

        return limit.TryTake(transport.Clock.Now) && _handshakes.TryTake(transport.Clock.Now);
    }

    private bool IsAuthentic(SessionPacketReceived received) =>
        received.Unverified is not { } frame || transport.Mesh.Ports.Verifier.IsVerified(frame);

    // The client may still use the key of an evicted session that a repeated hello has replaced. It detects that from the welcome.
    private void OnUndecryptable(Session session, SessionPacketReceived received)
    {
        transport.Mesh.Counters.Drop(DropReason.NotOpened);
        if (session is ServerSession { IsConfirmed: false } server && TryTakeHandshake(server.Peer) && IsAuthentic(received))
            server.SendWelcome();
    }

    // A hello, an abort, or data for which there is no key.
    private void OnClientControl(PeerId client, SessionPacket packet, ServerSession? known)
    {
        if (packet.Type == SessionPacketType.Abort)
            known?.Close();
        else if (packet.Type != SessionPacketType.Hello)
            transport.Send(client, new SessionPacket(SessionPacketType.Reset, packet.Session, default));
        else if ((known ?? Accept(client, packet)) is { } session)
            session.SendWelcome();
        else
            transport.Mesh.Counters.Drop(DropReason.NotOpened);
    }

    private byte[]? DecryptHello(PeerId client, SessionPacket hello)
    {
        if (transport.Mesh.Ports.Cipher is not { } cipher)
            return null;
        if (!RawJson.TryParse(hello.Body, ProtocolLimits.Default, out RawJson json, out _))
            return null;
        if (!SealedContent.TryRead(json, out SealedContent? encrypted))
            return null;

        string info = SessionCipher.Info(client, transport.Mesh.Self, transport.Network);
        return cipher.TryOpen(encrypted, info, [], out byte[]? body) ? body : null;
    }

    private ServerSession? Accept(PeerId client, SessionPacket hello)
    {
        if (Acceptor is not { Run: { } run } acceptor || DecryptHello(client, hello) is not { Length: >= SessionCipher.SecretBytes } body)
            return null;

        ServerSession[] ofClient = [.. _byPeer.GetValueOrDefault(client, []).OfType<ServerSession>()];
        if (ofClient.Length >= MaxPerClient)
            Evict(ofClient);
        if (_servers >= transport.Mesh.Settings.Messaging.Sessions)
            Evict(Servers);
        string name = Encoding.UTF8.GetString(body.AsSpan(SessionCipher.SecretBytes));
        return Add(new ServerSession(this, acceptor, client, hello.Session, body[..SessionCipher.SecretBytes], run)
        {
            ClientName = transport.Managed?.Access.NameOf(client) ?? (Labels.ValidateName(name) is null ? name : null),
        });
    }

    private void Evict(IEnumerable<ServerSession> sessions) => Reset(sessions.MinBy(session => (session.IsConfirmed, session.ActiveAt))!);

    // A client that is not notified would find out only by losing its next request or publication.
    private void Reset(ServerSession session)
    {
        if (session is { IsClosed: false, IsConfirmed: true })
            transport.Send(session.Peer, new SessionPacket(SessionPacketType.Reset, session.Id, default));
        session.Close();
    }
}
