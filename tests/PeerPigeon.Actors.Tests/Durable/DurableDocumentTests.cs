using PeerPigeon.Actors.Compatibility.V030;
using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Durable messages in the format of version 0.3.0, which an addressee without <c>queue/1</c> gets.</summary>
[Trait("Tier", "Commit")]
public sealed class DurableDocumentTests : DurableSpec
{
    public DurableDocumentTests()
    {
        Edge.StandIn = new((_, _) => null, [Capabilities.Queue]);
        Restart(Edge);
        Pass(15);
    }

    [Fact]
    public void Messages_arrive_in_order_while_the_sender_is_offline_and_leave_no_documents()
    {
        Edge.Crash();
        Restart(Office);
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 20).Select(i => Enqueue(i))];
        AwaitCopies(1);
        Assert.Equal((20, 0), (Documents(Carrier).Length, Bodies(Carrier)));

        // After a crash, the edge might first ask the office for its cancellations, and wait for the answer.
        Office.Leave();
        Edge.Start();
        List<int> received = Serve(Edge);
        Pass(30);
        Assert.Equal(Enumerable.Range(0, 20), received);
        Office.Start();
        Array.ForEach(sent, AwaitReceipt);
        Pass(30);
        Assert.Empty(World.Peers.SelectMany(Documents));
    }

    [Fact]
    public void Deduplication_key_is_not_sent_because_the_addressee_would_reject_its_header()
    {
        List<TopicMessage<int>> received = Subscribe<int>(Edge, "work");

        AwaitReceipt(Enqueue(1, options: new() { DeduplicationKey = "till/1" }));

        Assert.Null(Assert.Single(received).DeduplicationKey);
    }

    [Fact]
    public void Upgraded_sender_adopts_its_documents_and_they_stay_ahead_of_new_messages()
    {
        List<int> before = Serve(Edge);
        EnqueuedMessage handled = Enqueue(0), bad = Enqueue("text");
        Fails(MeshErrors.BadContent, () => AwaitReceipt(bad));
        Edge.Crash();
        EnqueuedMessage large = Enqueue(new string('x', 500_000), "large"), waiting = Enqueue(1);
        AwaitCopies(1);
        Office.Crash();
        NetworkName network = Office.Mesh.OriginalNetworkName;
        Office.State!.Disk.WriteQueue(network, [.. Office.State.Disk.ReadQueue(network).Select(row => row with { Head = null })], true);
        Edge.StandIn = null;
        Edge.Start();
        Office.Start();
        Pass(5);
        Assert.Equal(("work", QueueState.Waiting), (Describe(waiting).Topic, Describe(waiting).State));
        EnqueuedMessage last = Enqueue(2);
        List<int> after = Serve(Edge);
        List<TopicMessage<string>> texts = Subscribe<string>(Edge, "large");
        Array.ForEach([handled, large, waiting, last], AwaitReceipt);
        Fails(MeshErrors.BadContent, () => AwaitReceipt(bad));
        Pass(30);
        Assert.Equal([0, 1, 2], before.Concat(after));
        Assert.Single(texts);
        Assert.DoesNotContain(World.Peers.SelectMany(Documents), row => row.Entry!.Entry.IsPrivate);
    }

    [Fact]
    public void Addressee_whose_clock_is_briefly_ahead_does_not_refuse_the_message_of_an_absent_sender()
    {
        Edge.Crash();
        EnqueuedMessage sent = Enqueue(1);
        AwaitCopies(1);
        Office.Leave();
        Edge.ClockOffset = TimeSpan.FromDays(1);
        Edge.Start();
        List<int> received = Serve(Edge);
        Pass(120);

        Edge.ClockOffset = TimeSpan.Zero;
        Pass(60);

        Assert.Equal([1], received);
        Office.Start();
        AwaitReceipt(sent);
    }

    [Fact]
    public void Expired_message_of_an_absent_sender_is_not_delivered_and_does_not_block_later_ones()
    {
        Edge.Crash();
        EnqueuedMessage expired = Enqueue(1, seconds: 60);
        Enqueue(2);
        AwaitCopies(1);
        Office.Leave();
        Pass(120);
        Edge.Start();
        List<int> received = Serve(Edge);
        Pass(60);
        Assert.Equal([2], received);

        Office.Start();
        Fails(MeshErrors.Expired, () => AwaitReceipt(expired));
        Pass(60);
        Assert.Equal([2], received);
    }

    [Fact]
    public void Cancellation_overwrites_the_document()
    {
        EnqueuedMessage cancelled = Enqueue(1);
        Pass(5);
        World.Run(() => Office.Mesh.Queue.CancelAsync(cancelled.MessageId));
        Pass(5);
        List<int> received = Serve(Edge);
        AwaitReceipt(Enqueue(2));
        Fails(MeshErrors.Cancelled, () => AwaitReceipt(cancelled));
        Assert.Equal([2], received);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Gap_behind_an_expired_message_holds_delivery_until_the_sender_returns(bool hasSenderLostIt)
    {
        Edge.Crash();
        EnqueuedMessage first = Enqueue(1);
        Enqueue(2, seconds: 5);
        EnqueuedMessage last = Enqueue(3);
        Pass(10);
        Office.Crash();
        Carrier.Crash();
        foreach (TestPeer peer in hasSenderLostIt ? [Carrier, Office] : (TestPeer[])[Carrier])
            Write(peer, Documents(peer).Single(row => $"{QueueKey.Of(EntryHead.Of(row.Entry!))!.Id}" == first.MessageId) with { Entry = null });
        NetworkName network = Office.Mesh.OriginalNetworkName;
        if (hasSenderLostIt)
            Office.State!.Disk.WriteQueue(network, [Office.State.Disk.ReadQueue(network).MinBy(row => row.Number)! with { Head = null }], true);
        Carrier.Start();
        Edge.Start();
        List<int> received = Serve(Edge);
        Pass(120);
        Assert.Empty(received);
        Office.Start();
        AwaitReceipt(last);
        Assert.Equal(hasSenderLostIt ? [3] : [1, 3], received);
    }

    [Fact]
    public void Receipt_without_the_signature_of_the_addressee_is_ignored()
    {
        EnqueuedMessage sent = Enqueue(1, seconds: 60);
        Carrier.Crash();
        DhtKey key = new QueueKey(Office.Id, Edge.Id, DurableId.Parse(sent.MessageId)!).Receipt.In(Office.Mesh.NetworkName);
        DocumentEntry receipt = DocumentEntry.Create(key, RawJson.FromString(QueueStore.Handled), Edge.Id, time: 1);
        Write(Carrier, new(receipt.Slot, new(receipt, RecordProof.Unsigned), IsPending: true));
        Carrier.Start();
        Fails(MeshErrors.Expired, () => AwaitReceipt(sent));
        Assert.Contains(Documents(Carrier), row => row.Slot == receipt.Slot);
    }

    [Fact]
    public void Message_arrives_in_the_format_in_which_an_older_carrier_keeps_it()
    {
        Edge.Crash();
        EnqueuedMessage sent = Enqueue(1);
        Pass(5);
        Office.Crash();
        Carrier.Crash();
        StoredEntry row = Assert.Single(Documents(Carrier));
        DocumentEntry stripped = row.Entry!.Entry.With(row.Entry.Entry.Signature, causality: null);
        Write(Carrier, row with { Entry = null });
        Write(Carrier, new(stripped.Slot, new(stripped, row.Entry.Proof), IsPending: false));
        Carrier.Start();
        Edge.Start();
        List<int> received = Serve(Edge);
        World.WaitUntil(() => received.Count > 0);
        Office.Start();
        AwaitReceipt(sent);
        Pass(30);
        Assert.Equal([1], received);
        Assert.Empty(World.Peers.SelectMany(Documents));
    }

    private static void Write(TestPeer peer, StoredEntry row) => peer.State!.Disk.Write(peer.Mesh.OriginalNetworkName, [row]);
}
