namespace PeerPigeon.Actors.Tests.Backend;

/// <summary>The size and load of an ordinary backend service.</summary>
/// <param name="Replicas">The replicas that share its topics. Scaling adds others.</param>
/// <param name="HasState">Whether they keep their names and state directories, or are replaced by new containers.</param>
/// <param name="Topics">The number of topics of each kind. Each is at two replicas, so that one of them can restart.</param>
/// <param name="Interval">The mean time between two calls of one kind from one caller.</param>
/// <param name="DiskLatency">The time of one read or commit, from a local SSD to a throttled network volume.</param>
internal sealed record BackendPlan(int Replicas, bool HasState, int Topics, TimeSpan Interval, TimeSpan DiskLatency)
{
    private static readonly int[] Sizes = [2, 2, 3, 3, 5, 5, 10, 20];
    private static readonly int[] TopicCounts = [1, 10, 100, 100, 1000, 5000];
    private static readonly double[] Intervals = [60, 10, 1, 1, 0.2, 0.03];
    private static readonly double[] DiskMilliseconds = [2, 20, 200];

    public static BackendPlan Draw(Random random) => new(
        Sizes[random.Next(Sizes.Length)],
        HasState: random.Next(2) == 0,
        TopicCounts[random.Next(TopicCounts.Length)],
        TimeSpan.FromSeconds(Intervals[random.Next(Intervals.Length)]),
        TimeSpan.FromMilliseconds(DiskMilliseconds[random.Next(DiskMilliseconds.Length)]));

    public bool Owns(int slot, int topic) => topic % Replicas == slot || (topic + 1) % Replicas == slot;
}
