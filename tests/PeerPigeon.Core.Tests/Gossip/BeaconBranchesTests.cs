namespace PeerPigeon.Core.Tests;

public sealed class BeaconBranchesTests
{
    private readonly BeaconBranches _branches = new();

    [Fact]
    public void Link_with_a_duplicate_beacon_is_redundant_until_the_next_beacon()
    {
        _branches.Begin(Given.Frame(1), Given.At(0));
        _branches.CameAgain(Given.Frame(1), 2);
        Assert.Equal(default(LinkSet).With(2), _branches.Redundant(Given.At(1)));

        // The previous beacon counts until the copies of the next one have arrived.
        _branches.Begin(Given.Frame(2), Given.At(4));
        _branches.CameAgain(Given.Frame(2), 3);
        Assert.Equal(default(LinkSet).With(2), _branches.Redundant(Given.At(4.9)));
        Assert.Equal(default(LinkSet).With(3), _branches.Redundant(Given.At(5)));
    }

    [Fact]
    public void Old_beacons_and_closed_links_are_ignored()
    {
        _branches.Begin(Given.Frame(1), Given.At(0));
        _branches.Begin(Given.Frame(2), Given.At(4));
        _branches.CameAgain(Given.Frame(1), 2);
        _branches.CameAgain(Given.Frame(2), 3);
        _branches.Forget(3);

        Assert.True(_branches.Redundant(Given.At(5)).IsEmpty);
    }
}
