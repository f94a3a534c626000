namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>Processes that look each other up have one hub together.</summary>
public sealed class SearchSpecs
{
    [Fact]
    public void Processes_that_start_at_the_same_moment_begin_one_hub()
    {
        using SearchWorld world = new();
        world.Start(3);
        world.Run(4);
        Assert.Empty(world.Hubs);
        world.Run(6);
        Assert.Equal(["0 1 2"], world.Hubs);
        Assert.Equal(1, world.Begun);
    }

    [Fact]
    public void A_process_alone_begins_no_hub()
    {
        using SearchWorld world = new();
        world.Start();
        world.Run(600);
        Assert.Empty(world.Hubs);
        world.Start();
        world.Run(10);
        Assert.Equal(["0 1"], world.Hubs);
    }

    [Fact]
    public void A_process_alone_begins_a_hub_if_that_is_enough()
    {
        using SearchWorld world = new(quorum: 1);
        world.Start();
        world.Run(10);
        Assert.Equal(["0"], world.Hubs);
    }

    [Fact]
    public void Who_comes_later_or_again_joins()
    {
        using SearchWorld world = new();
        world.Start(3);
        world.Run(10);
        world.Start();
        world.Restart(0);
        world.Run(5);
        Assert.Equal(["0 1 2 3"], world.Hubs);
        Assert.Equal(1, world.Begun);
    }

    [Fact]
    public void Who_is_looked_up_too_late_is_heard_all_the_same()
    {
        using SearchWorld world = new() { Finds = static who => who == 0 ? [0, 1, 2] : [1, 2] };
        world.Start(3);
        world.Run(10);
        Assert.Equal(["0 1 2"], world.Hubs);
        Assert.Equal(1, world.Begun);
    }

    [Fact]
    public void Two_that_do_not_hear_each_other_do_not_both_begin()
    {
        using SearchWorld world = new(quorum: 3) { Reaches = static (a, b) => a + b != 1 };
        world.Start(4);
        world.Run(20);
        Assert.Equal(["0 1 2 3"], world.Hubs);
        Assert.Equal(1, world.Begun);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0.2)]
    public void No_order_of_starts_no_lookup_with_gaps_and_no_broken_way_brings_about_two_hubs(double loss)
    {
        for (ulong seed = 1; seed <= 25; seed++)
        {
            using SearchWorld world = new(quorum: 3, seed) { Loss = loss };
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
    public void Fewer_than_needed_begin_no_hub_while_they_are_cut_off()
    {
        using SearchWorld world = new() { Reaches = static (a, b) => a == 2 == (b == 2) };
        world.Start(3);
        world.Run(60);
        Assert.Equal(["0 1"], world.Hubs);
        world.Reaches = static (_, _) => true;
        world.Run(5);
        Assert.Equal(["0 1 2"], world.Hubs);
    }

    [Fact]
    public void Of_two_hubs_that_meet_the_smaller_one_ends()
    {
        using SearchWorld world = new() { Reaches = static (a, b) => a < 2 == b < 2 };      // two are not more than half of five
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
        using SearchWorld world = new() { Listed = count };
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
