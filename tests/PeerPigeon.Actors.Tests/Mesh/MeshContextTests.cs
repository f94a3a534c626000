namespace PeerPigeon.Actors.Tests;

public sealed class MeshContextTests
{
    [Fact]
    public void Network_secret_appears_in_no_loggable_text()
    {
        using VirtualActors actors = new();
        MeshContext mesh = actors.Mesh with { NetworkSecret = "swordfish" };

        Assert.DoesNotContain("swordfish", $"{new MeshSupervisor.StartMesh(mesh, null!, Unlisted: false)}", StringComparison.Ordinal);
    }
}
