using System.Buffers;
using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>What a member can and cannot do with the packets of durable messaging.</summary>
public sealed class DurableWireTests : DurableSpec
{
    private static readonly DurableId Id = new(1, new(ulong.MaxValue, 2), 3);

    [Fact]
    public void Packets_survive_encoding_and_damaged_ones_never_throw()
    {
        ItemKey key = new(Office.Id, Edge.Id, Id, ItemKind.Receipt);
        QueuePacket[] packets =
        [
            new QueuePacket.Offer(1, 2, key, TimeSpan.FromDays(3), 4, new byte[5]), new QueuePacket.Answer(1, 2, OfferAnswer.Done, QueueState.Dead),
            new QueuePacket.Release(key), new QueuePacket.Progress(Id, 1, "down"), new QueuePacket.Query([Id]), new QueuePacket.Finished([Id, Id]),
            new QueuePacket.Handled(Id, Id, 1), new QueuePacket.Handled(Id, Id with { Sequence = 9 }, 2), new QueuePacket.Confirmed(Id),
            new QueuePacket.Assign(Id, 1, TimeSpan.FromHours(2), new byte[3]),
            new QueuePacket.WorkReport(Id, 1, WorkStatus.Failed) { Concurrency = 2, MaxAttempts = 3, RetryAfter = TimeSpan.FromHours(4) },
        ];
        Random random = new(1);
        foreach (byte[] bytes in packets.Select(packet => packet.Encode().ToArray()))
        {
            Assert.Equal(bytes, QueuePacket.Read(bytes)!.Encode().ToArray());
            Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Null(QueuePacket.Read(bytes.AsMemory(0, length))));
            for (var i = 0; i < 500; i++)
            {
                byte[] damaged = [.. bytes];
                damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
                Assert.Null(Record.Exception(() => (QueuePacket.Read(damaged), MessageContent.Read(damaged))));
            }
        }
    }

    [Fact]
    public void Member_can_neither_forge_a_receipt_nor_cancel_or_release_the_message_of_another()
    {
        TestPeer liar = Add("liar");
        Pass(10);
        EnqueuedMessage sent = Enqueue(1);
        AwaitCopies(2);
        ItemKey key = new(Office.Id, Edge.Id, DurableId.Parse(sent.MessageId)!);
        var body = new ArrayBufferWriter<byte>();
        body.WriteBlock([]);
        body.WriteText("key");
        body.Write(new byte[64]);
        QueuePacket.Offer offer = new(1, 0, key with { Kind = ItemKind.Cancellation }, TimeSpan.FromHours(1), 1, body.WrittenMemory);
        Send(liar, Edge, offer);
        Send(liar, Carrier, offer);
        Send(liar, Carrier, new QueuePacket.Release(key));
        Send(liar, Office, offer with { Key = new(Edge.Id, Office.Id, key.Id, ItemKind.Receipt) });
        Send(liar, Office, new QueuePacket.Progress(key.Id, 9, "forged"));
        Send(liar, Office, new QueuePacket.Handled(key.Id, key.Id, 1));
        Pass(10);
        Assert.Equal((QueueState.Waiting, 0, 1, 1), (Describe(sent).State, Describe(sent).Attempts, Bodies(Edge), Bodies(Carrier)));

        // The control: the same packet from the addressee has its effect.
        Send(Edge, Carrier, new QueuePacket.Release(key));
        Pass(5);
        Assert.Equal(0, Bodies(Carrier));
    }

    private static void Send(TestPeer from, TestPeer to, QueuePacket packet) => MeshProbe.QueueOf(from.Mesh)!.Messaging!.Tell(
        new QueueSessions.Send(from.Mesh.NetworkName, to.Id, packet.Encode(), ReplyOn: null), Akka.Actor.ActorRefs.NoSender);
}
