using System.Buffers;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Collects the packets that are ready together into segments, and passes those to the <see cref="QueueSessions"/>.</summary>
internal sealed class PacketSender(QueueContext context)
{
    private const int MaxSpareSegments = 4;

    private readonly Dictionary<(PeerIdentity To, bool IsAnswer), Lane> _lanes = [];
    private readonly Stack<PacketSegment> _spare = [];
    private readonly ArrayBufferWriter<byte> _packet = new();

    public void Send(PeerId to, QueuePacket packet, QueueSessions.Channel? replyOn)
    {
        Lane lane = LaneOf(to, packet.IsAnswer);
        bool isAlone = !packet.MayShareSegment;
        if (isAlone || lane.ReplyOn != replyOn)
            Flush(lane);

        lane.ReplyOn = replyOn;
        lane.MayWait = !isAlone && lane.Segment.IsEmpty && packet is QueuePacket.Answer { MayWait: true };
        if (isAlone)
        {
            Transmit(lane, packet.Encode());
            return;
        }

        _packet.ResetWrittenCount();
        packet.Write(_packet);
        while (!lane.Segment.TryAdd(_packet.WrittenSpan))
            Flush(lane);
    }

    public void Flush()
    {
        foreach (Lane lane in _lanes.Values)
        {
            Flush(lane);
            if (_spare.Count < MaxSpareSegments)
                _spare.Push(lane.Segment);
        }

        _lanes.Clear();
    }

    private Lane LaneOf(PeerId to, bool isAnswer)
    {
        if (_lanes.TryGetValue((to, isAnswer), out Lane? lane))
            return lane;

        if (_lanes.Count == 0)
            context.Clock.Next(Flush);

        PacketSegment segment = _spare.Count > 0 ? _spare.Pop() : new PacketSegment();
        lane = new Lane(to, isAnswer, segment);
        _lanes[(to, isAnswer)] = lane;
        return lane;
    }

    private void Flush(Lane lane)
    {
        if (!lane.Segment.IsEmpty)
            Transmit(lane, lane.Segment.Take());
    }

    private void Transmit(Lane lane, ReadOnlyMemory<byte> bytes)
    {
        QueueSessions.Send send = new(context.Network, lane.To, bytes, lane.ReplyOn, lane.IsAnswer) { MayWait = lane.MayWait };
        context.Queue.Messaging?.Tell(send, ActorRefs.NoSender);
    }

    /// <summary>The packets of one priority for one member, which keep their order.</summary>
    private sealed record Lane(PeerId To, bool IsAnswer, PacketSegment Segment)
    {
        public QueueSessions.Channel? ReplyOn { get; set; }

        /// <summary>Only a lone answer waits, because a sender with a backlog needs its answers to continue.</summary>
        public bool MayWait { get; set; }
    }
}
