using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class DurableCustodyTests : DurableSpec
{
    private readonly TestPeer[] _others;

    public DurableCustodyTests()
    {
        _others = [Carrier, .. Enumerable.Range(0, 5).Select(i => AddWithDisk($"shop-{i}"))];
        Pass(20);
    }

    private TestPeer[] Custodians => [.. _others.Where(peer => peer.IsRunning && Bodies(peer) > 0)];

    [Fact]
    public void Promptly_accepted_message_has_no_custodian_until_the_sender_waits_for_copies()
    {
        EnqueuedMessage sent = Enqueue(1);
        Pass(10);
        Assert.Empty(Custodians);
        AwaitCopies(4);
        Assert.Equal((3, 4), (Custodians.Length, Describe(sent).Copies));
        Assert.Contains("4 of 5", Fails(MeshErrors.NotAcknowledged, () => AwaitCopies(5)).Message, StringComparison.Ordinal);
        Serve(Edge);
        AwaitReceipt(sent);
        Pass(5);
        Assert.Equal(0, World.Peers.Sum(Bodies));
    }

    [Fact]
    public void Large_messages_on_a_slow_line_go_only_to_their_addressees()
    {
        TestPeer[] addressees = _others[..3];
        Array.ForEach(addressees, peer => Subscribe<string>(peer, "work"));
        Pass(5);
        World.Links.LimitBandwidth(Office.Id, 16_000, 16_000);
        EnqueuedMessage[] sent = [.. addressees.Select(peer => Enqueue(new string('x', 100_000), to: peer.Id))];
        Assert.InRange(SecondsOf(() => Array.ForEach(sent, AwaitReceipt)), 18, 60);

        // Unlike the bytes on all links, the sender's do not depend on the routes. Encoding adds a third, and custodians would quadruple them.
        Assert.InRange(Office.Mesh.GetStatus().Traffic.Own.Sent, 300_000, 600_000);
    }

    [Fact]
    public void Servers_are_preferred_and_leaves_are_never_chosen()
    {
        TestPeer server = AddWithDisk("server", mesh => mesh.NodeType = NodeType.Server);
        TestPeer leaf = AddWithDisk("leaf", mesh => mesh.NodeType = NodeType.Leaf);
        Array.ForEach(_others[1..], peer => peer.Leave());
        Edge.Leave();
        Pass(60);
        Enqueue(1);
        Pass(5);
        Assert.Equal((1, 1, 0), (Bodies(server), Bodies(Carrier), Bodies(leaf)));
        Array.ForEach(_others[1..], peer => peer.Start());
        Pass(300);
        Assert.Equal((1, 2, 0), (Bodies(server), Custodians.Length, Bodies(leaf)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Lost_custodians_are_replaced(bool isSenderPresent)
    {
        Edge.Leave();
        Pass(5);
        Enqueue(1);
        Enqueue(2);
        AwaitCopies(3);
        if (!isSenderPresent)
            Office.Crash();
        foreach (TestPeer first in Custodians)
        {
            first.Crash();
            Pass(180);
            Assert.Equal(3, Custodians.Length);
        }

        if (isSenderPresent)
            Office.Crash();
        Edge.Start();
        List<int> received = Serve(Edge);
        Pass(60);
        Assert.Equal([1, 2], received);
        Assert.Empty(Custodians);
    }

    [Fact]
    public void Full_custodian_is_replaced()
    {
        Edge.Leave();
        Pass(5);
        Enqueue(1);
        AwaitCopies(3);
        Custodians[0].State!.Disk.IsFull = true;
        Enqueue(2);
        AwaitCopies(3);
        Assert.Equal(3, _others.Count(peer => Bodies(peer) == 2));
    }

    [Fact]
    public void Cancellation_reaches_custodians_and_an_addressee_that_had_accepted_the_message()
    {
        EnqueuedMessage cancelled = Enqueue(1);
        AwaitCopies(4);
        Edge.Crash();
        Enqueue(2);
        Assert.Equal(QueueState.Cancelled, World.Run(() => Office.Mesh.Queue.CancelAsync(cancelled.MessageId)));
        Fails(MeshErrors.Cancelled, () => AwaitReceipt(cancelled));
        Pass(10);
        Assert.Equal([1, 1, 1], Custodians.Select(Bodies));
        Office.Crash();
        Edge.Start();
        List<int> received = Serve(Edge);
        Pass(60);
        Assert.Equal([2], received);
    }

    [Fact]
    public void Custodian_sees_neither_topic_nor_value()
    {
        Edge.Leave();
        Enqueue("confidential", "payroll");
        AwaitCopies(1);
        Core.QueueRow row = Assert.Single(Custodians[0].State!.Disk.ReadQueue(Office.Mesh.NetworkName));
        Assert.DoesNotMatch("confidential|payroll|office", System.Text.Encoding.Latin1.GetString([.. row.Head!, .. row.Body!]));
    }

    [Fact]
    public void Leaf_reaches_an_absent_leaf_through_its_uplinks_and_gets_the_receipt()
    {
        TestPeer till = AddWithDisk("till", mesh => mesh.NodeType = NodeType.Leaf), door = AddWithDisk("door", mesh => mesh.NodeType = NodeType.Leaf);
        Pass(30);
        Serve(door);
        World.Run(async () => await till.Mesh.WaitForReceiptAsync((await EnqueueAsync(1)).MessageId));
        door.Crash();
        EnqueuedMessage sent = World.Run(() => EnqueueAsync(2));
        World.Run(() => till.Mesh.Storage.WaitForCopiesAsync(1, TimeSpan.FromSeconds(30)));
        till.Crash();
        door.Start();
        List<int> received = Serve(door);
        Pass(60);
        door.Crash();
        till.Start();
        World.Run(() => till.Mesh.WaitForReceiptAsync(sent.MessageId));
        Assert.Equal([2], received);

        Task<EnqueuedMessage> EnqueueAsync(int value) => till.Mesh.EnqueueAsync(To.Name("door"), "work", value, TimeSpan.FromHours(1));
    }
}
