using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>
/// Carries the packets of durable messaging between the durable actor and other members. It uses sessions of its own, in both directions, so that a
/// receipt needs no second handshake and requests do not wait behind a backlog.
/// </summary>
internal sealed class QueueSessions(NetworkContext network, ServiceDirectory directory, QueueView view)
{
    // Beyond this and the memory budget, packets are dropped, and the protocol above repeats them.
    private const int MaxQueuedPackets = 1 << 18, PacketOverhead = 128;

    private const int RetriesWithoutMember = 5, RetriesOnBusyLine = 3;

    // A burst above SmallBurstBytes is sent as bulk data. A burst of BurstBytes can fill a slow line by itself.
    private const int SmallBurstBytes = 4 * 1024, BurstBytes = 64 * 1024;

    // A client closes an idle session after five minutes, without telling the server.
    private static readonly TimeSpan ServerLifetime = TimeSpan.FromMinutes(4);

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1), AnswerDelay = TimeSpan.FromMilliseconds(40);

    private readonly Dictionary<PeerIdentity, Channel> _clients = [], _servers = [];
    private long _unreadBytes;
    private bool _isWatching;

    public bool IsFlushed => _clients.Values.Concat(_servers.Values).All(channel => channel.QueuedBytes == 0 || !directory.IsReachable(channel.Peer));

    private NetworkContext Network => network;

    private bool IsLineBusy => network.Sessions.Transport.Queues.IsLineQueued;

    public Channel Accept(ServerSession session) => new(this, session.Peer) { Session = session };

    public void On(ICommand command)
    {
        switch (command)
        {
            case Send m when !network.IsFallback:
                Choose(m).Add(m.Packet, m.IsAnswer, m.MayWait);
                WatchProgress();
                break;
            case Learn m: directory.Learn(m.Members); break;
            case Reset m:
                _servers.Remove(m.Peer);
                if (_clients.Remove(m.Peer, out Channel? client))
                    client.Session.Close();
                break;
        }
    }

    private Channel Choose(Send send)
    {
        if (send.ReplyOn is { Session.IsClosed: false } channel)
            return channel;
        if (_clients.TryGetValue(send.To, out Channel? client))
            return client;
        if (_servers.TryGetValue(send.To, out Channel? server) && network.Now - server.Session.ActiveAt < ServerLifetime)
            return server;
        client = new(this, send.To);
        _clients[send.To] = client;
        client.Session = network.Sessions.Open(send.To, client);
        return client;
    }

    // Only the session can tell a slow or shared line from a member that does not answer.
    private void WatchProgress()
    {
        if (_isWatching)
            return;
        _isWatching = true;
        network.Sessions.Transport.Clock.Once(this, ProgressInterval, () =>
        {
            _isWatching = false;
            Channel[] busy = [.. _clients.Values.Concat(_servers.Values).Where(channel => !channel.IsIdle)];
            if (Array.FindAll(busy, channel => channel.TakeProgress()) is { Length: > 0 } sending)
                view.Durable?.Tell(new Sending(Array.ConvertAll(sending, channel => channel.Peer)), ActorRefs.NoSender);
            if (busy.Length > 0)
                WatchProgress();
        });
    }

    private void OnPacket(Channel channel, SessionMessage.QueueData data, MonotonicTime sentAt)
    {
        if (network.IsFallback || Volatile.Read(ref _unreadBytes) > network.Context.Mesh.Settings.Memory.BufferBytes)
            return;
        if (channel.Session is ServerSession)
            _servers[channel.Peer] = channel;
        Interlocked.Add(ref _unreadBytes, data.Packet.Length + PacketOverhead);
        view.Durable?.Tell(new Received(network.Name, channel, data.Packet, network.Now - sentAt + data.Waited), ActorRefs.NoSender);
    }

    private void OnClosed(Channel channel)
    {
        Dictionary<PeerIdentity, Channel> channels = channel.Session is ServerSession ? _servers : _clients;
        if (channels.GetValueOrDefault(channel.Peer) == channel && channels.Remove(channel.Peer))
            view.Durable?.Tell(new Closed(network.Name, channel.Peer), ActorRefs.NoSender);
    }

    private bool IsGone(Channel channel) => channel.Session.Retries >= RetriesWithoutMember && !directory.IsReachable(channel.Peer);

    /// <summary>From the durable actor.</summary>
    public interface ICommand : IDeadLetterSuppression
    {
        NetworkName Network { get; }
    }

    /// <summary>Sends a packet, on the given channel if that is still open.</summary>
    public sealed record Send(NetworkName Network, PeerId To, ReadOnlyMemory<byte> Packet, Channel? ReplyOn, bool IsAnswer = false) : ICommand
    {
        /// <summary>Whether it waits briefly for a further packet, like a delayed acknowledgement.</summary>
        public bool MayWait { get; init; }
    }

    /// <summary>The member has left or restarted, so later packets need a new session.</summary>
    public sealed record Reset(NetworkName Network, PeerId Peer) : ICommand;

    /// <summary>Makes a leaf follow these members.</summary>
    public sealed record Learn(NetworkName Network, MemberSelector Members) : ICommand;

    /// <summary>To the durable actor, which must call <see cref="Channel.OnRead"/>. The age is the time since the member queued it.</summary>
    public sealed record Received(NetworkName Network, Channel Channel, ReadOnlyMemory<byte> Packet, TimeSpan Age) : IDeadLetterSuppression;

    /// <summary>To the durable actor: packets for these members are on their way, and nothing suggests that they are lost.</summary>
    public sealed record Sending(PeerId[] Peers) : IDeadLetterSuppression;

    /// <summary>To the durable actor: a session has ended, and packets may have been lost.</summary>
    public sealed record Closed(NetworkName Network, PeerId Peer) : IDeadLetterSuppression;

    /// <summary>The packets of one session. Other actors may use only <see cref="Peer"/> and <see cref="OnRead"/>.</summary>
    public sealed class Channel(QueueSessions owner, PeerId peer) : ISessionClient
    {
        private readonly Queue<(ReadOnlyMemory<byte> Packet, MonotonicTime At)> _packets = [], _answers = [];
        private long _acknowledged, _burstBytes;

        public PeerId Peer => peer;

        public Session Session { get; set; } = null!;

        public long QueuedBytes { get; private set; }

        public bool IsIdle => _packets.Count + _answers.Count == 0 && Session.IsDrained;

        public bool IsPresent => true;

        public bool AwaitsReplies => false;

        public void Add(ReadOnlyMemory<byte> packet, bool isAnswer, bool mayWait)
        {
            if (_packets.Count + _answers.Count >= MaxQueuedPackets)
                return;
            _burstBytes = (IsIdle ? 0 : _burstBytes) + (isAnswer ? 0 : packet.Length);
            (isAnswer ? _answers : _packets).Enqueue((packet, Session.Now));
            QueuedBytes += packet.Length + PacketOverhead;
            if (mayWait && _answers.Count == 1)
                owner.Network.Sessions.Transport.Clock.Once(this, AnswerDelay, Session.TransmitSoon);
            else
                Session.TransmitSoon();
        }

        /// <summary>Whether data has been acknowledged since the last call, or is no more overdue than a busy line explains.</summary>
        public bool TakeProgress()
        {
            bool hasProgressed = Session.Acknowledged > _acknowledged;
            _acknowledged = Session.Acknowledged;
            return hasProgressed || Session.Retries <= (_burstBytes >= BurstBytes || owner.IsLineBusy ? RetriesOnBusyLine : 0);
        }

        public void OnRead(Received received) => Interlocked.Add(ref owner._unreadBytes, -received.Packet.Length - PacketOverhead);

        // Answers are never bulk: they are paced by the member's offers, and it cannot continue without them.
        public SessionMessage? TakeNext(long segment) => Take(_answers) ?? (_burstBytes <= SmallBurstBytes ? Take(_packets) : null);

        public SessionMessage? TakeBulk() => _burstBytes > SmallBurstBytes ? Take(_packets) : null;

        public void OnMessage(SessionMessage message, MonotonicTime sentAt)
        {
            if (message is SessionMessage.QueueData data)
                owner.OnPacket(this, data, sentAt);
        }

        public void OnAcknowledged(long segment)
        {
            // The protocol above has its own confirmations.
        }

        public void OnHealthChanged()
        {
            if (owner.IsGone(this))
                owner.Network.Sessions.Transport.Clock.Next(Session.Close);
        }

        public void OnClosed()
        {
            _packets.Clear();
            _answers.Clear();
            owner.OnClosed(this);
        }

        private SessionMessage.QueueData? Take(Queue<(ReadOnlyMemory<byte> Packet, MonotonicTime At)> queue)
        {
            if (!queue.TryDequeue(out (ReadOnlyMemory<byte> Packet, MonotonicTime At) next))
                return null;
            QueuedBytes -= next.Packet.Length + PacketOverhead;
            return new(Session.Now - next.At, next.Packet) { IsCiphertext = !QueuePacket.MayCompress(next.Packet.Span) };
        }
    }
}
