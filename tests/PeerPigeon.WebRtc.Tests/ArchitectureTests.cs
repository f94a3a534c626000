namespace PeerPigeon.WebRtc.Tests;

public sealed class ArchitectureTests
{
    [Fact]
    public void Stack_does_not_reference_mesh_or_actor_assemblies() =>
        Assert.DoesNotContain(
            typeof(RtcEndpoint).Assembly.GetReferencedAssemblies(),
            reference => !reference.Name!.StartsWith("System.", StringComparison.Ordinal)
                && !reference.Name.StartsWith("Microsoft.", StringComparison.Ordinal)
                && reference.Name != "BouncyCastle.Cryptography");
}
