namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>Processes that discover each other form exactly one cluster.</summary>
[Trait("Tier", "Commit")]
public sealed class ClusterFormationSpecs
{
    [Fact]
    public void Processes_that_start_together_form_one_cluster()
    {
        using FormationSimulator world = new();
        world.Start(3);
        world.Run(4);
        Assert.Empty(world.Hubs);
        world.Run(6);
        Assert.Equal(["0 1 2"], world.Hubs);
        Assert.Equal(1, world.Begun);
    }

    [Fact]
    public void Single_process_below_the_quorum_forms_no_cluster()
    {
        using FormationSimulator world = new();
        world.Start();
        world.Run(600);
        Assert.Empty(world.Hubs);
        world.Start();
        world.Run(10);
        Assert.Equal(["0 1"], world.Hubs);
    }

    [Fact]
    public void Single_process_forms_a_cluster_with_a_quorum_of_one()
    {
        using FormationSimulator world = new(quorum: 1);
        world.Start();
        world.Run(10);
        Assert.Equal(["0"], world.Hubs);
    }

    [Fact]
    public void Late_or_restarted_process_joins_the_existing_cluster()
    {
        using FormationSimulator world = new();
        world.Start(3);
        world.Run(10);
        world.Start();
        world.Restart(0);
        world.Run(5);
        Assert.Equal(["0 1 2 3"], world.Hubs);
        Assert.Equal(1, world.Begun);
    }

    [Fact]
    public void Process_missing_from_lookups_still_takes_part()
    {
        using FormationSimulator world = new() { Finds = static who => who == 0 ? [0, 1, 2] : [1, 2] };
        world.Start(3);
        world.Run(10);
        Assert.Equal(["0 1 2"], world.Hubs);
        Assert.Equal(1, world.Begun);
    }

    [Fact]
    public void Two_processes_without_direct_contact_do_not_both_form_a_cluster()
    {
        using FormationSimulator world = new(quorum: 3) { Reaches = static (a, b) => a + b != 1 };
        world.Start(4);
        world.Run(20);
        Assert.Equal(["0 1 2 3"], world.Hubs);
        Assert.Equal(1, world.Begun);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0.2)]
    public void Start_order_incomplete_lookups_and_lost_messages_never_cause_two_clusters(double loss)
    {
        for (ulong seed = 1; seed <= 25; seed++)
        {
            using FormationSimulator world = new(quorum: 3, seed) { Loss = loss };
            int a = world.Next(5), b = world.Next(5);
            world.Reaches = (from, to) => (from, to) != (a, b) && (from, to) != (b, a);
            world.Finds = who => Enumerable.Range(0, 5).Where(other => other == who || world.Next(3) > 0);
            for (var i = 0; i < 5; i++)
            {
                world.Start();
                world.Run(world.Next(40) / 10.0);
            }

            world.Run(120);
            Assert.True(world.Hubs.SequenceEqual(["0 1 2 3 4"]) && world.Begun == 1, $"seed {seed}: {string.Join(" | ", world.Hubs)}, begun {world.Begun} times");
        }
    }

    [Fact]
    public void Partition_below_the_quorum_forms_no_cluster()
    {
        using FormationSimulator world = new() { Reaches = static (a, b) => a == 2 == (b == 2) };
        world.Start(3);
        world.Run(60);
        Assert.Equal(["0 1"], world.Hubs);
        world.Reaches = static (_, _) => true;
        world.Run(5);
        Assert.Equal(["0 1 2"], world.Hubs);
    }

    [Fact]
    public void Smaller_of_two_clusters_shuts_down_when_they_meet()
    {
        using FormationSimulator world = new() { Reaches = static (a, b) => a < 2 == b < 2 };      // two are not more than half of five
        world.Start(5);
        world.Run(60);
        Assert.Equal(["0 1", "2 3 4"], world.Hubs);
        world.Reaches = static (_, _) => true;
        world.Run(25);
        Assert.Equal(2, world.Hubs.Count());
        world.Run(35);
        Assert.Equal(["0 1 2 3 4"], world.Hubs);
        Assert.Equal(2, world.GaveWay);
    }

    [Theory]
    [InlineData(2, "0 1")]
    [InlineData(3, "0 1 2")]
    public void First_listed_member_that_started_alone_is_merged_when_contact_returns(int count, string merged)
    {
        using FormationSimulator world = new() { Listed = count };
        world.Start(count);
        world.Run(120);
        Assert.Equal(0, world.GaveWay);

        world.Reaches = static (a, b) => a == 0 == (b == 0);
        world.Remove(0);
        world.Restart(0);
        world.Run(3_600);
        Assert.Equal(2, world.Hubs.Count());

        world.Reaches = static (_, _) => true;
        world.Run(45);
        Assert.Equal([merged], world.Hubs);
        Assert.Equal(1, world.GaveWay);
    }
}
