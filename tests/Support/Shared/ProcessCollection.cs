namespace PeerPigeon.Tests;

/// <summary>The collection for tests that start processes. They run without parallelism, because they check real time limits.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public static class ProcessCollection
{
    public const string Name = "processes";
}
