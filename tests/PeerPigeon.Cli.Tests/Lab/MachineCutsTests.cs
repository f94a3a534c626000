using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Cli.Tests.Lab;

public sealed class MachineCutsTests
{
    private readonly MachineCuts _cuts = new(["a", "b", "c"]);

    [Fact]
    public void Cut_drops_both_directions_and_describes_only_the_named_machine()
    {
        _cuts.Add(new(["a"], ["b", "c"], CutDirections.Both));

        Assert.Equal((true, true, false), (_cuts.Drops("a", "b"), _cuts.Drops("b", "a"), _cuts.Drops("b", "c")));
        Assert.Equal(("b, c", ""), (_cuts.Describe("a"), _cuts.Describe("b")));
    }

    [Fact]
    public void Heal_from_the_other_side_can_leave_one_direction_cut()
    {
        _cuts.Add(new(["a"], ["b", "c"], CutDirections.Both));

        _cuts.Heal(new(["b"], ["a"], CutDirections.Outgoing));

        Assert.Equal((true, false), (_cuts.Drops("a", "b"), _cuts.Drops("b", "a")));
        Assert.Equal("b (outgoing), c", _cuts.Describe("a"));
    }
}
