namespace PeerPigeon.Actors.Tests.Backend;

/// <summary>A clean stop fails no call and loses no message. A kill affects only the calls that the killed replica could serve.</summary>
[Trait("Category", "Long")]
public sealed class BackendTests
{
    private const int CommitSeeds = 3, AllSeeds = 100;

    public static TheoryData<int> FirstSeeds => [.. Enumerable.Range(1, CommitSeeds)];

    public static TheoryData<int> FurtherSeeds => [.. Enumerable.Range(CommitSeeds + 1, AllSeeds - CommitSeeds)];

    [Theory]
    [Trait("Tier", "Commit")]
    [MemberData(nameof(FirstSeeds))]
    public void Deployments_scaling_and_a_kill_are_uneventful(int seed) => Check(seed);

    [Theory]
    [Trait("Size", "Huge")]
    [MemberData(nameof(FurtherSeeds))]
    public void Further_seeds_are_uneventful(int seed) => Check(seed);

    private static void Check(int seed)
    {
        using BackendService service = new(Seeds.Of((ulong)seed));

        string[] errors = service.Run();

        Assert.InRange(service.Calls, 100, int.MaxValue);
        Assert.True(
            errors.Length == 0,
            $"{service.Plan}: {errors.Length} of {service.Calls} calls\n{string.Join('\n', errors.Take(10))}\n{string.Join(", ", service.Processes)}");
    }
}
