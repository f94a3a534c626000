using System.Buffers;
using System.Buffers.Text;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Migrations;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Durable messages from the office to the edge that are stored as documents, as version 0.3.0 wrote them.</summary>
public sealed class QueueDocumentMigrationTests : DurableSpec
{
    [Fact]
    public void Documents_that_arrive_later_are_handled_in_order_without_their_sender_and_never_again()
    {
        string edgeKey = KeyOf(Edge);
        Edge.Crash();
        DurableId[] sent = WriteMessages(edgeKey, 1, 2, 3);
        Office.Leave();

        Edge.Start();
        List<int> received = Serve(Edge);
        Pass(60);
        Assert.Equal([1, 2, 3], received);

        Restart(Edge);
        List<int> afterRestart = Serve(Edge);
        Office.Start();
        Array.ForEach(sent, AwaitReceipt);
        Assert.Empty(afterRestart);
    }

    [Fact]
    public void Own_documents_stay_ahead_of_new_messages_through_crashes()
    {
        string edgeKey = KeyOf(Edge);
        Edge.Crash();
        DurableId[] sent = WriteMessages(edgeKey, 1, 2);
        Restart(Office);
        Restart(Office);
        EnqueuedMessage last = Enqueue(3);
        Restart(Office);

        Edge.Start();
        List<int> received = Serve(Edge);
        Array.ForEach(sent, AwaitReceipt);
        AwaitReceipt(last);
        Pass(60);

        Assert.Equal([1, 2, 3], received);
    }

    [Fact]
    public void Message_with_a_receipt_is_finished_and_not_handled_again()
    {
        string edgeKey = KeyOf(Edge);
        Edge.Crash();
        DurableId[] sent = WriteMessages(edgeKey, 1, 2);
        Office.Leave();
        Edge.Start();
        Write(Edge, new QueueKey(Office.Id, Edge.Id, sent[0]).Receipt, RawJson.FromString(QueueDocument.Handled), readers: null);
        Restart(Edge);

        List<int> received = Serve(Edge);
        Office.Start();
        Array.ForEach(sent, AwaitReceipt);

        Assert.Equal([2], received);
    }

    [Fact]
    public void Message_that_its_sender_has_cancelled_is_not_handled()
    {
        string edgeKey = KeyOf(Edge);
        Edge.Crash();
        DurableId[] sent = WriteMessages(edgeKey, 1, 2);
        Write(Office, new QueueKey(Office.Id, Edge.Id, sent[0]), RawJson.FromString(MeshErrors.Expired), readers: null);
        AwaitCopies(1);
        Office.Leave();

        Edge.Start();
        List<int> received = Serve(Edge);
        Pass(60);

        Assert.Equal([2], received);
    }

    private static RawJson Envelope(DurableId? after, int value)
    {
        ArrayBufferWriter<byte> output = new();
        output.WriteNumber(after is null ? 0 : 1);
        if (after is not null)
            output.WriteText($"{after}");
        output.WriteText("office");
        new TopicPayload("work", RawJson.From(value).Utf8).Write(output);
        return RawJson.FromString(Base64Url.EncodeToString(output.WrittenSpan));
    }

    private void AwaitReceipt(DurableId id) => World.Run(() => Office.Mesh.WaitForReceiptAsync($"{id}"));

    // Each message follows the one before it. The carrier has them all afterwards.
    private DurableId[] WriteMessages(string edgeKey, params int[] values)
    {
        long now = World.Time.GetUtcNow().ToUnixTimeMilliseconds();
        long expires = now + TimeSpan.MillisecondsPerHour;
        DurableId[] ids = [.. values.Select(value => new DurableId(now + value - 100, new Dot(Replica: 7, value), expires))];
        Grants readers = Grants.None.Grant(Edge.Id, edgeKey);
        for (var i = 0; i < ids.Length; i++)
            Write(Office, new QueueKey(Office.Id, Edge.Id, ids[i]), Envelope(ids.ElementAtOrDefault(i - 1), values[i]), readers);
        AwaitCopies(1);
        return ids;
    }

    private void Write(TestPeer peer, QueueKey key, RawJson value, Grants? readers)
    {
        DhtKey stored = key.In(peer.Mesh.OriginalNetworkName);
        VersionRequest version = new(stored) { Expires = key.Id.RetainedUntil, Origin = readers is null ? null : key.Id.Origin };
        object answer = OnDocuments<object>(peer, (bucket, reply) => bucket.Writes.Write(version, stored.Label, "message", value, readers, reply));
        Assert.IsNotType<MeshProtocol.Refused>(answer);
    }

    private string KeyOf(TestPeer peer) => OnDocuments<string>(peer, (bucket, reply) => reply(bucket.Context.Mesh.Ports.Key!.PublicKey));

    private T OnDocuments<T>(TestPeer peer, Action<BucketStore, Action<T>> use) => World.Run(async () =>
    {
        TaskCompletionSource<T> answer = new();
        IActorRef mesh = await ((PeerPigeonMesh)peer.Mesh).Actor;
        DocumentRead request = new(peer.Mesh.OriginalNetworkName, bucket => use(bucket, answer.SetResult), answer.SetException);
        World.System.ActorSelection(mesh.Path / "storage").Tell(request, ActorRefs.NoSender);
        return await answer.Task;
    });
}
