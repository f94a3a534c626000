namespace PeerPigeon.AspNetCore.Tests.Fakes;

/// <summary>The xUnit collection for tests that must not run in parallel with others of this project.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class NonParallelTests
{
    public const string Name = "alone";
}
