using PeerPigeon.Cluster;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class BootstrapPolicyTests
{
    private static readonly Contact First = Node('1', "first"), Second = Node('2', "second"), Third = Node('3', name: null);
    private static readonly To[] Seeds = [To.Name("first"), To.Name("second"), Third.Id];

    [Fact]
    public void Only_the_first_seed_forms_a_cluster()
    {
        Assert.Null(BootstrapPolicy.ReasonToWait(First, Seeds, [Second, Third]));
        Assert.Contains("first", BootstrapPolicy.ReasonToWait(Second, Seeds, [First, Third]), StringComparison.Ordinal);
        Assert.NotNull(BootstrapPolicy.ReasonToWait(Node('4', "worker"), Seeds, [First, Second, Third]));
    }

    [Fact]
    public void Missing_seed_is_named() =>
        Assert.Contains("second", BootstrapPolicy.ReasonToWait(First, Seeds, [Third]), StringComparison.Ordinal);

    [Fact]
    public void Node_that_may_be_in_a_cluster_prevents_a_new_one_even_if_it_is_no_seed() => Assert.All(
        [NodeState.Member, NodeState.Unknown, (NodeState)99],
        state => Assert.NotNull(BootstrapPolicy.ReasonToWait(First, Seeds, [Second, Third, Node('4', "worker") with { State = state }])));

    [Fact]
    public void Two_nodes_with_the_name_of_the_first_seed_do_not_both_form_a_cluster() =>
        Assert.Contains("more than one", BootstrapPolicy.ReasonToWait(First, Seeds, [Second, Third, Node('4', "first")]), StringComparison.Ordinal);

    [Fact]
    public void Node_waits_longer_while_the_hub_counts_peers_that_it_does_not_know()
    {
        Assert.True(BootstrapPolicy.StableMargin(members: 0, hubCount: 3) > 10 * BootstrapPolicy.StableMargin(members: 2, hubCount: 3));
        Assert.Equal(BootstrapPolicy.StableMargin(members: 2, hubCount: 3), BootstrapPolicy.StableMargin(members: 2, hubCount: null));
    }

    private static Contact Node(char digit, string? name) => new(PeerId.Parse(new(digit, 40)), name, NodeState.Waiting);
}
