using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.CommandLine;

public sealed class IdPrefixTests
{
    private static readonly PeerId Bystander = PeerId.Parse("0042cafe" + new string('1', 32)), Shop = PeerId.Parse(new string('9', 40));

    [Theory, InlineData("00", false), InlineData("004", false), InlineData("0042", true), InlineData("0042caf", true)]
    public void Name_of_an_absent_member_does_not_select_the_id_that_begins_with_it(string name, bool areNamesUsed)
    {
        MeshException refused = Assert.Throws<MeshException>(() => IdPrefix.Resolve(name, [], [Bystander], areNamesUsed));

        Assert.Contains("if you mean 0042cafe", refused.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData("0042", false), InlineData("0042CAFE", true)]
    public void Long_enough_prefix_selects_its_member(string prefix, bool areNamesUsed) =>
        Assert.Equal(Bystander, IdPrefix.Resolve(prefix, [], [Shop, Bystander, Bystander], areNamesUsed));

    [Fact]
    public void Short_name_of_a_present_member_is_not_ambiguous() =>
        Assert.Equal(Shop, IdPrefix.Resolve("00", [Shop], [Shop, Bystander], areNamesUsed: true));
}
