using System.Buffers;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>What a member can and cannot do with the packets of durable messaging.</summary>
public sealed class DurableWireTests : DurableSpec
{
    private static readonly DurableId Id = new(1, new(ulong.MaxValue, 2), 3);

    private static readonly Registration Entry = new(new("billing", "order.*"), 1, default, new byte[] { 7 });

    [Fact]
    public void Packets_survive_encoding_and_damaged_ones_never_throw()
    {
        ItemKey key = new(Office.Id, Edge.Id, Id, ItemKind.Receipt);
        QueuePacket[] packets =
        [
            new QueuePacket.Offer(1, 2, key, TimeSpan.FromDays(3), 4, new byte[5]), new QueuePacket.Answer(1, 2, OfferAnswer.Done, QueueState.Dead),
            new QueuePacket.Release(key), new QueuePacket.Progress(Id, 1, "down"), new QueuePacket.Query([Id]), new QueuePacket.Finished([Id, Id]),
            new QueuePacket.Handled(Id, Id, 1), new QueuePacket.Handled(Id, Id with { Sequence = 9 }, 2), new QueuePacket.Confirmed(Id),
            new QueuePacket.Run([new(Id, 1, IsPrefetched: false, 7_200_000, 5, new byte[3])]) { Subscriber = "billing", SenderKey = "key" },
            new QueuePacket.WorkConfirmed(7),
            new QueuePacket.WorkReport(WorkStatus.Failed, [Id], new(QueueState.Waiting, 1, "why"))
            {
                Number = 4, RetryAfter = TimeSpan.FromHours(4), Receiver = new(2, 16, 3),
            },
            new QueuePacket.RegistryQuery((1L << 52) - 1, 64), new QueuePacket.RegistryPage(5, 64, IsLast: false, []),
            new QueuePacket.RegistryPage(5, 0, IsLast: true, [Entry, Entry with { Topic = new("büro", ">"), Version = Registration.MaxVersion }]),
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
    public void Registry_packets_have_fixed_bytes()
    {
        string author = new('0', 40);

        Assert.Equal("0EAC0240", Convert.ToHexString(new QueuePacket.RegistryQuery(300, 64).Encode().Span));
        Assert.Equal(
            "0F05000101" + "0762696C6C696E67" + "076F726465722E2A" + $"01{author}0107",
            Convert.ToHexString(new QueuePacket.RegistryPage(5, 0, IsLast: true, [Entry]).Encode().Span));
    }

    [Fact]
    public void Run_keeps_its_leases_and_a_further_one_of_a_burst_takes_three_bytes_beside_its_content()
    {
        Lease first = new(Id, Attempt: 1, IsPrefetched: false, TimeLeft: 60_000, CreatedAt: 5, new byte[] { 1, 2 });
        Lease next = first with { Id = new(Id.Sequence + 1, Id.Origin with { Number = Id.Origin.Number + 1 }, Id.Expires) };
        Lease other = new(new(3, new Dot(4, 5), 6), Attempt: 2, IsPrefetched: true, TimeLeft: 1, CreatedAt: 9, new byte[] { 3 });

        QueuePacket.Run read = Assert.IsType<QueuePacket.Run>(QueuePacket.Read(new QueuePacket.Run([first, next, other]).Encode()));

        Assert.Equal([Facts(first), Facts(next), Facts(other)], read.Leases.Select(Facts));
        Assert.Equal(5, new QueuePacket.Run([first, next]).Encode().Length - new QueuePacket.Run([first]).Encode().Length);

        static (Lease, string) Facts(Lease lease) => (lease with { Content = default }, Convert.ToHexString(lease.Content.Span));
    }

    [Fact]
    public void Only_the_content_of_a_lone_job_may_be_compressed()
    {
        Lease lease = new(Id, Attempt: 1, IsPrefetched: false, TimeLeft: 60_000, CreatedAt: 5, new byte[100]);

        Assert.True(QueuePacket.MayCompress(new QueuePacket.Run([lease]).Encode().Span));
        Assert.False(QueuePacket.MayCompress(new QueuePacket.Run([lease, lease]).Encode().Span));
    }

    [Fact]
    public void Addressee_is_appended_to_a_query_and_its_answer()
    {
        QueuePacket.Query query = new([Id]);
        QueuePacket.Finished answer = new([Id]);
        byte[] addressee = Convert.FromHexString(Edge.Id.ToString());
        byte[] fromCustodian = (query with { Addressee = Edge.Id }).Encode().ToArray();
        byte[] toCustodian = (answer with { Addressee = Edge.Id }).Encode().ToArray();

        Assert.Equal([.. query.Encode().Span, .. addressee], fromCustodian);
        Assert.Equal([.. answer.Encode().Span, .. addressee], toCustodian);
        Assert.Equal(Edge.Id, Assert.IsType<QueuePacket.Query>(QueuePacket.Read(fromCustodian)).Addressee);
        Assert.Equal(Edge.Id, Assert.IsType<QueuePacket.Finished>(QueuePacket.Read(toCustodian)).Addressee);
        Assert.Null(QueuePacket.Read(toCustodian.AsMemory(..^1)));
    }

    [Fact]
    public void Only_the_answer_of_its_sender_with_its_addressee_drops_a_copy()
    {
        TestPeer other = AddWithDisk("other");
        Edge.Crash();
        Pass(15);
        QueuePacket.Finished answer = new([DurableId.Parse(Enqueue(1).MessageId)!]);
        AwaitCopies(2);

        Send(other, Carrier, answer with { Addressee = Edge.Id });
        Send(Office, Carrier, answer);
        Pass(5);
        Assert.Equal(1, Bodies(Carrier));

        Send(Office, Carrier, answer with { Addressee = Edge.Id });
        Pass(5);
        Assert.Equal(0, Bodies(Carrier));
    }

    [Fact]
    public void Registry_page_skips_malformed_entries_and_has_a_limit()
    {
        Registration[] malformed =
        [
            Entry with { Topic = new("", "a") }, Entry with { Topic = new("*", "a") }, Entry with { Topic = new("a=b", "a") },
            Entry with { Topic = new("a\u001b[2J", "a") }, Entry with { Topic = new("billing", "a..b") }, Entry with { Version = 0 },
            Entry with { Signature = new byte[129] },
        ];

        Assert.Equal(Entry.Topic, Assert.Single(Assert.IsType<QueuePacket.RegistryPage>(ReadPage([.. malformed, Entry])).Entries).Topic);
        Assert.Null(ReadPage([Entry with { Version = Registration.MaxVersion + 1 }]));
        Assert.NotNull(ReadPage([.. Enumerable.Repeat(Entry, QueuePacket.RegistryPage.MaxEntries)]));
        Assert.Null(ReadPage([.. Enumerable.Repeat(Entry, QueuePacket.RegistryPage.MaxEntries + 1)]));

        static QueuePacket? ReadPage(Registration[] entries) => QueuePacket.Read(new QueuePacket.RegistryPage(1, 0, true, [.. entries]).Encode());
    }

    [Fact]
    public void Unsolicited_registry_packets_change_nothing()
    {
        Send(Edge, Office, new QueuePacket.RegistryPage(Entry.Hash, 0, IsLast: true, [Entry]));
        Send(Edge, Office, new QueuePacket.RegistryQuery(1, int.MaxValue));
        Pass(10);

        Assert.Empty(UsageOf(Office).Subscribers);
        Serve(Edge);
        AwaitReceipt(Enqueue(1));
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
