namespace PeerPigeon.Packages.Tests;

/// <summary>The test classes that share one <see cref="Feed"/>, so that the solution is packed once.</summary>
[CollectionDefinition(nameof(Feed))]
public sealed class FeedUsers : ICollectionFixture<Feed>;
