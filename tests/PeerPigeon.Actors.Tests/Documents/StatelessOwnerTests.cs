namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>A peer without a state directory loses its id when it stops, so it cannot own a document for ever.</summary>
public sealed class StatelessOwnerTests : MessagingSpec
{
    [Theory]
    [InlineData(null, false, MeshErrors.NoState)]
    [InlineData(DocumentSpace.Public, false, MeshErrors.NoState)]
    [InlineData(DocumentSpace.Frozen, false, MeshErrors.NoState)]
    [InlineData(DocumentSpace.Private, true, null)]
    [InlineData(DocumentSpace.Shared, false, null)]
    public void Write_without_state_needs_the_shared_space_or_a_time_to_live(DocumentSpace? space, bool expires, string? code)
    {
        IMeshStorage storage = Add("job").Mesh.Storage;
        StoreOptions options = new() { Space = space, TimeToLive = expires ? TimeSpan.FromHours(1) : null };

        Exception? error = Record.Exception(() => World.Run(() => storage.StoreAsync("report", 1, options)));

        Assert.Equal(code, ((MeshException?)error)?.Code);
    }
}
