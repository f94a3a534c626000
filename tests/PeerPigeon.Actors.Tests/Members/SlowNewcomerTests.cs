using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A newcomer whose line takes several probe timeouts to carry the member list.</summary>
[Trait("Tier", "Commit")]
public abstract class SlowNewcomerTests(ulong seed) : MessagingSpec(seed: seed)
{
    [Fact]
    public void AskAll_waits_for_the_whole_directory_or_fails()
    {
        for (var number = 0; number < 40; number++)
            Serve(Add($"shop-{number}"));
        Pass(60);
        TestPeer office = Add("office");
        World.Links.LimitBandwidth(office.Id, 8_000, 8_000);

        MeshException error = Fails(MeshErrors.NotConnected, () => Count(TimeSpan.FromSeconds(5)));

        Assert.Contains("raise the timeout", error.Message, StringComparison.Ordinal);
        Assert.Equal(40, Count(TimeSpan.FromMinutes(2)));

        int Count(TimeSpan timeout) => World.Run(() => office.Mesh
            .AskAllAsync<string>(To.Tag("role", "shop"), "work", 1, new CallOptions { Timeout = timeout }).CountAsync().AsTask());
    }

    public sealed class Seed52() : SlowNewcomerTests(52);

    public sealed class Seed53() : SlowNewcomerTests(53);

    public sealed class Seed54() : SlowNewcomerTests(54);
}
