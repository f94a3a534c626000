using Akka.Actor;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Durable messages and documents have separate actors.</summary>
public sealed class DurableActorTests : DurableSpec
{
    [Fact]
    public void Stored_and_new_messages_are_delivered_while_the_documents_never_load()
    {
        Enqueue(1);
        Pass(5);
        Edge.Crash();
        RestartWithoutDocuments(Office);
        EnqueuedMessage last = Enqueue(2);
        Edge.Start();
        RestartWithoutDocuments(Edge);
        List<int> received = Serve(Edge);

        AwaitReceipt(last);
        Assert.Equal([1, 2], received);
    }

    [Fact]
    public void Pin_holds_while_the_documents_never_load()
    {
        Enqueue(1);
        Edge.Leave();
        RestartWithoutDocuments(Office);
        AddWithDisk("edge", mesh => mesh.StatePath = "replacement");
        Pass(30);

        Fails(MeshErrors.NameChanged, () => Enqueue(2));
    }

    [Fact]
    public void Block_holds_while_the_documents_never_load()
    {
        World.Run(() => Edge.Mesh.Storage.BlockOwnerAsync(Office.Id));
        RestartWithoutDocuments(Edge);
        List<int> received = Serve(Edge);
        Enqueue(1);
        _ = World.Begin(() => Carrier.Mesh.EnqueueAsync(To.Name("edge"), "work", 2, TimeSpan.FromHours(1)));
        Pass(120);

        Assert.Equal([2], received);
    }

    [Fact]
    public void Name_that_was_resolved_before_becomes_ambiguous()
    {
        Enqueue(1);
        AddWithDisk("edge", mesh => mesh.StatePath = "twin");
        Pass(15);

        Fails(MeshErrors.AmbiguousName, () => Enqueue(2));
    }

    [Fact]
    public void Changed_address_replaces_its_note_in_the_format_of_earlier_versions()
    {
        Edge.Leave();
        Restart(Office);
        Pass(30);
        World.Run(() => Office.Mesh.ForgetMembersAsync(To.Name("edge")));

        StoredEntry row = Assert.Single(Office.State!.Disk.ReadAll(), row => row.Slot.Item == "edge");
        EntryHead head = EntryHead.Of(row.Entry!);
        Assert.True(QueueKey.IsAddress(head));
        Assert.True(DocumentReplica.IsWellFormed(head, row.Entry!.Entry.Key));
        Assert.Equal(ProofLevel.Verified, row.Entry.Proof.Level);
        Assert.Equal("$pigeon-queue/names", EntryIndex.ReadName(row.Index));
    }

    [Theory]
    [InlineData("storage", "ok")]
    [InlineData("durable", MeshErrors.Internal)]
    public void Only_a_fault_of_the_durable_actor_interrupts_an_enqueue(string actor, string outcome)
    {
        List<int> received = Serve(Edge);
        Office.State!.Disk.Latency = TimeSpan.FromSeconds(1);
        Task call = World.Runtime.Begin(() => EnqueueAsync(1));
        Pass(0.1);
        new FaultInjector(World.System).Fail($"/user/pigeon/{Office.Id}/{actor}");
        Pass(5);

        Assert.Equal(outcome, OutcomeOf(call));
        AwaitReceipt(Enqueue(2));
        Assert.Equal([1, 2], received);
    }

    [Fact]
    public void Concurrent_calls_share_one_commit()
    {
        Office.State!.Disk.Latency = TimeSpan.FromSeconds(1);

        Assert.Equal(1, SecondsOf(() => World.Run(() => Task.WhenAll(Enumerable.Range(0, 64).Select(EnqueueAsync)))), tolerance: 0.5);
    }

    [Fact]
    public void Calls_around_a_switch_stay_in_their_networks()
    {
        Office.State!.Disk.Latency = TimeSpan.FromSeconds(1);
        World.Run(async () =>
        {
            await Office.Mesh.DisconnectAsync();
            Task before = EnqueueAsync(1);
            Office.Mesh.SetNetworkName("other");
            Assert.Empty(await Office.Mesh.Queue.ListAsync());
            await before;
        });

        Assert.Equal(1, Office.Mesh.GetStatus().WaitingInOtherNetworks["fleet"]);
    }

    private Task<EnqueuedMessage> EnqueueAsync(int value) => Office.Mesh.EnqueueAsync(To.Name("edge"), "work", value, TimeSpan.FromHours(1));

    // A suspended actor never receives the index that it has requested, or any other message.
    private void RestartWithoutDocuments(TestPeer peer)
    {
        peer.State!.Disk.Latency = TimeSpan.FromSeconds(1);
        Restart(peer);
        Pass(0.1);
        DocumentsView documents = ((PeerPigeonMesh)peer.Mesh).View.Documents;
        ((IInternalActorRef)documents.Actor!).Suspend();
        Pass(2);
        peer.State.Disk.Latency = TimeSpan.Zero;
        Assert.False(documents.Snapshot.Facts!.IsLoaded);
    }
}
