using System.Runtime.InteropServices;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <content>The data path: channels and the connections that carry them.</content>
internal sealed partial class RelayClient
{
    private sealed class Channel(RelayClient client, UInt128 key, IRelayReceiver receiver) : IRelayChannel
    {
        /// <summary>The connection to the hub at which the other end may still be; null once it is known to be at the current hub.</summary>
        public volatile Connection? Former;

        public IRelayReceiver Receiver => receiver;

        // The current connection comes last: a clustered hub delivers to the process through which an end sent most recently.
        public void Send(ReadOnlySpan<byte> datagrams, int segment)
        {
            Connection? active = client._active;
            if (active is null)
                client.Prepare(isUrgent: true);
            else
                client.MarkNeeded();
            Send(Former, datagrams, segment);
            Send(active, datagrams, segment);
        }

        public void Prepare(bool isUrgent) => client.Prepare(isUrgent);

        public void Dispose() => client.Close(key);

        private void Send(Connection? connection, ReadOnlySpan<byte> datagrams, int segment)
        {
            if (connection is null)
                return;
            int most = (RelayFrame.MaxBytes - RelayFrame.DataHeaderBytes) / segment * segment;
            for (var at = 0; at < datagrams.Length; at += most)
                connection.Send(RelayFrame.Data(RelayFrame.Counterpart(key), datagrams.Slice(at, Math.Min(most, datagrams.Length - at)), segment));
        }
    }

    private sealed class Connection(RelayClient client, SocketChannel socket) : ISocketReceiver
    {
        // Data is dropped beyond this, which leaves the rest of the socket's queue to control frames.
        private const int MaxQueuedData = 1 << 20;

        public volatile bool IsAccepted;
        public volatile bool IsAwaitingPong;
        public volatile bool IsSuspect;
        public volatile bool HasReceived;

        private long _receivedAt = client._time.GetTimestamp();

        /// <summary>The time that the hub has to answer the last ping.</summary>
        public TimeSpan PongTimeout { get; set; }

        public TimeSpan Silence => client._time.GetElapsedTime(Volatile.Read(ref _receivedAt));

        public void Start() => socket.Start(this);

        public void Close(string reason) => socket.Close(1000, reason);

        public void Send(ReadOnlyMemory<byte> frame)
        {
            if (socket.PendingBytes < MaxQueuedData)
                socket.TrySend(new(frame, IsBinary: true));
        }

        // A lost frame would leave a channel unbound for good; the next connection binds them all.
        public void SendControl(byte[] frame)
        {
            if (socket.TrySend(new(frame, IsBinary: true)) == SendOutcome.Full)
                Close("the send queue to the hub is full");
        }

        void ISocketReceiver.OnMessage(ReadOnlyMemory<byte> payload, bool isBinary)
        {
            socket.Release(payload.Length);
            // A process of an older version in a clustered hub takes the connection for a signalling session.
            if (!isBinary)
            {
                Close("the hub process has no relay");
                return;
            }

            Volatile.Write(ref _receivedAt, client._time.GetTimestamp());
            IsAwaitingPong = IsSuspect = false;
            if (!IsAccepted)
            {
                IsAccepted = true;
                client.OnAccepted();
            }

            ReadOnlySpan<byte> frame = payload.Span;
            if (RelayFrame.TypeOf(frame) != RelayFrameType.Data || !client._channels.TryGetValue(RelayFrame.KeyOf(frame), out Channel? channel))
                return;
            client.OnData(this, channel);
            channel.Receiver.OnDatagrams(MemoryMarshal.AsMemory(payload)[RelayFrame.DataHeaderBytes..], RelayFrame.SegmentOf(frame));
        }

        void ISocketReceiver.OnClosed(int? code, string reason) => client.OnClosed(this, reason);
    }
}
