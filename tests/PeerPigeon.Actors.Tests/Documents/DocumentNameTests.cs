using PeerPigeon.Simulation;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>How a name is resolved when both an owned and a shared document have it.</summary>
public sealed class DocumentNameTests : DocumentBench
{
    [Fact]
    public void Write_with_a_stale_version_is_told_to_read_again_instead_of_to_overwrite()
    {
        SimulatedPeer peer = Members(2)[0];
        Document stale = Store(peer, "diary", "first");
        Store(peer, "diary", "second");

        MeshException error = Assert.Throws<MeshException>(
            () => Run(() => peer.Mesh.Storage.StoreAsync("diary", "third", new() { IfVersion = stale.Version })));

        Assert.Equal(MeshErrors.Conflict, error.Code);
        Assert.Contains("read it again", error.Message, StringComparison.Ordinal);
        Assert.Equal("second", Read(peer, "diary"));
    }

    [Fact]
    public void Write_without_a_space_never_overwrites_an_unread_shared_document()
    {
        SimulatedPeer[] peers = Members(2);
        Document shared = Store(peers[1], "diary", "of all");
        World.Advance(Minute);

        Assert.Equal(MeshErrors.Conflict, Refused(() => Store(peers[0], "diary", "secret", space: null)));
        Assert.Equal("of all", Read(peers[1], "diary"));
        Assert.Equal(DocumentSpace.Shared, Run(() => peers[0].Mesh.Storage.StoreAsync("diary", "read", new() { IfVersion = shared.Version })).Space);
        DocumentUpdate update = Run(() => peers[0].Mesh.Storage.UpdateAsync("diary", before => before + " and changed"));
        Assert.Equal((false, DocumentSpace.Shared), (update.IsConflict, update.Document!.Space));

        Document mine = Store(peers[0], "diary", "secret", DocumentSpace.Private);
        Assert.Equal(mine.Name, Store(peers[0], "diary", "another secret", space: null).Name);
        World.Advance(Minute);
        Assert.Equal("read and changed", Read(peers[1], "diary"));
    }

    [Fact]
    public void A_deletion_that_is_repeated_leaves_the_shared_document_of_that_name()
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[0], "list", "mine", DocumentSpace.Private);
        Store(peers[1], "list", "of all");
        World.Advance(Minute);

        Assert.True(Delete(peers[0], "list"));
        Assert.Equal(MeshErrors.Conflict, Refused(() => Delete(peers[0], "list")));
        World.Advance(Minute);
        Assert.Equal("of all", Read(peers[1], "list"));

        Assert.True(Run(() => peers[0].Mesh.Storage.DeleteAsync("list", new() { Space = DocumentSpace.Shared })));
        Assert.False(Delete(peers[0], "list"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_longest_name_of_an_owned_document_is_the_same_in_a_private_network(bool isPrivate)
    {
        SimulatedPeer peer = Members(1, isPrivate ? NetworkKey.Create(new Random(1)) : null)[0];
        string longest = new('n', 470);

        Assert.Equal(MeshErrors.BadKey, Refused(() => Store(peer, longest + "n", 1, DocumentSpace.Private)));
        Store(peer, longest, "x", DocumentSpace.Private);
        Store(peer, "o", 1);

        Assert.Equal("x", Read(peer, longest));
        DocumentPage page = Run(() => peer.Mesh.Storage.ListAsync(new() { Limit = 1 }));
        Assert.Equal("o", Assert.Single(Run(() => peer.Mesh.Storage.ListAsync(new() { Limit = 1, After = page.Next })).Documents).Name);
        Assert.True(Delete(peer, longest));
    }
}
