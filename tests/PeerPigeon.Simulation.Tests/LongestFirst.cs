using Xunit.Abstractions;

[assembly: TestCollectionOrderer("PeerPigeon.Simulation.Tests.LongestFirst", "PeerPigeon.Simulation.Tests")]

namespace PeerPigeon.Simulation.Tests;

/// <summary>Starts the slowest classes first. The tests of a class run on one thread, so a late start would leave the other cores idle.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly Type[] Slowest =
    [
        typeof(ScenarioTests), typeof(LargeScenarioTests), typeof(AttackTests), typeof(Documents.LargeStoreTests), typeof(MeshScenarioTests),
    ];

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) => testCollections.OrderBy(
        collection => Slowest.TakeWhile(type => !collection.DisplayName.EndsWith($" {type.FullName}", StringComparison.Ordinal)).Count());
}
