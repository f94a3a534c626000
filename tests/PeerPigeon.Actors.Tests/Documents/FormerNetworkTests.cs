using PeerPigeon.Actors.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Without a state directory, the documents of former networks stay in memory, and count against the limits.</summary>
[Trait("Tier", "Commit")]
public sealed class FormerNetworkTests() : DocumentBench("peerpigeon.storage { bytes = 1 MiB, documents = 100 }")
{
    // Stored in Base64 parts, it takes nearly a tenth of the limit.
    private static readonly string Large = new('x', 74_000);

    [Theory]
    [InlineData("default")]
    [InlineData("maps")]
    public void Write_is_refused_when_former_networks_fill_the_store(string bucket)
    {
        SimulatedPeer peer = VisitTenRooms(bucket);

        MeshException error = Assert.Throws<MeshException>(() => Store(peer, "map", Large));

        Assert.Equal(MeshErrors.StoreFull, error.Code);
        Assert.Matches("of 1048576 bytes.*former networks keep 10[0-9]{5} bytes.*'room-.*delete.*StatePath.*OpenAsync", error.Message);
        MeshStatus.Problem problem = Assert.Single(peer.Mesh.GetProblems());
        Assert.Equal(MeshStatus.Problem.Memory, problem.Code);
        Assert.Equal(FormerNetworks.Remedy, problem.Remedy);
    }

    [Fact]
    public void Documents_are_kept_and_deleting_them_after_a_return_makes_room()
    {
        SimulatedPeer peer = VisitTenRooms();

        for (var i = 0; i < 10; i++)
        {
            peer.Mesh.SetNetworkName($"room-{i}");
            Assert.Equal(Large, Read(peer, "map"));
            Assert.True(Delete(peer, "map"));
        }

        peer.Mesh.SetNetworkName("lobby");
        for (var i = 0; i < 10; i++)
            Store(peer, $"map-{i}", Large);
        Assert.Equal(10, Names(peer).Length);
    }

    [Fact]
    public void Entries_of_former_networks_count()
    {
        SimulatedPeer peer = Offline(hasDisk: false);
        for (var i = 0; i < 60; i++)
            Store(peer, $"d{i}", i);
        peer.Mesh.SetNetworkName("lobby");

        Assert.Equal(MeshErrors.StoreFull, Refused(() =>
        {
            for (var i = 0; i < 60; i++)
                Store(peer, $"d{i}", i);
        }));
    }

    [Fact]
    public void Networks_without_documents_take_no_room()
    {
        SimulatedPeer peer = Offline(hasDisk: false);
        Visit(peer);
        peer.Leave();
        World.Advance(Minute);

        Assert.Empty(peer.StoredEntries);
    }

    [Fact]
    public void Former_networks_still_count_after_the_storage_actor_has_failed()
    {
        SimulatedPeer peer = VisitTenRooms();
        World.Advance(Second);
        peer.Fail("/storage");
        World.Advance(Second);

        Assert.Equal(MeshErrors.StoreFull, Refused(() => Store(peer, "map", Large)));
    }

    [Fact]
    public void Former_networks_on_a_disk_do_not_count()
    {
        SimulatedPeer peer = VisitTenRooms(hasDisk: true);

        Store(peer, "map", Large);

        Assert.Empty(peer.Mesh.GetProblems());
    }

    [Fact]
    public void Records_in_memory_are_released_when_the_network_is_left()
    {
        SimulatedPeer peer = Offline(hasDisk: false);
        Visit(peer);
        Do(() => peer.Mesh.Dht.PutAsync("motd", "hello"));

        Apart([peer], () => { });

        Assert.Null(Run(() => peer.Mesh.Dht.GetAsync("motd")));
    }

    [Fact]
    public async Task Durable_messages_of_older_members_in_former_networks_count_against_the_queue_limit()
    {
        NetworkName left = NetworkName.Parse("left");
        DocumentEntry entry = DocumentEntry.Create(DhtKey.Plain(left, "$pigeon-queue/m"), RawJson.FromString(Large), writer: default, time: 1);
        ProvenEntry message = new(entry, RecordProof.Unsigned);
        await using MemoryDocumentStorage storage = new();
        await storage.WriteAsync(left, [new(entry.Slot, message, IsPending: false)]);
        FormerNetworks before = FormerNetworks.None.MoveTo(left, storage);

        Assert.True(HasRoom(before));
        Assert.False(HasRoom(before.MoveTo(NetworkName.Global, storage)));

        bool HasRoom(FormerNetworks former)
        {
            DocumentReplica replica = new(new(new(100, 1 << 20)) { Former = former }) { QueueLimit = _ => 100_000 };
            return replica.HasRoom([EntryHead.Of(message)], []);
        }
    }

    private SimulatedPeer Offline(bool hasDisk)
    {
        SimulatedPeer peer = Add(options => options.Buckets = ["*"]);
        World.Advance(Second);
        RestartOffline(peer, () => peer.HasDisk = hasDisk);
        return peer;
    }

    private SimulatedPeer VisitTenRooms(string bucket = "default", bool hasDisk = false)
    {
        SimulatedPeer peer = Offline(hasDisk);
        for (var i = 0; i < 10; i++)
        {
            peer.Mesh.SetNetworkName($"room-{i}");
            Do(() => peer.Mesh.Storage.Bucket(bucket).StoreAsync("map", Large, new() { Space = DocumentSpace.Shared }));
        }

        peer.Mesh.SetNetworkName("lobby");
        return peer;
    }
}
