using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Tests;

public sealed class LinkQueuesTests
{
    private readonly LinkBench _bench = new("");

    [Theory]
    [InlineData(3, 2, 1.5, true)]
    [InlineData(6, 2, 1.5, true)]
    [InlineData(3, 1, 1.5, false)]
    [InlineData(3, 3, 0.9, false)]
    [InlineData(7, 2, 1.5, false)]
    [InlineData(0, 0, 0, false)]
    public void Queue_in_a_router_is_congestion_if_it_delays_a_third_of_the_links(int count, int delayed, double seconds, bool isCongested)
    {
        (LinkQueues queues, FakeRoamingLink[] links) = Open(count);

        Array.ForEach(links[..delayed], link => link.QueueDelay = TimeSpan.FromSeconds(seconds));

        Assert.Equal(isCongested, queues.IsCongested);
    }

    [Fact]
    public void On_demand_links_count_only_while_they_are_delayed()
    {
        (LinkQueues queues, FakeRoamingLink[] links) = Open(20, isOnDemand: true);

        links[0].QueueDelay = links[1].QueueDelay = TimeSpan.FromSeconds(2);

        Assert.True(queues.IsCongested);
    }

    [Fact]
    public void Congestion_ends_a_minute_after_the_queue()
    {
        (LinkQueues queues, FakeRoamingLink[] links) = Open(1);
        links[0].QueueDelay = TimeSpan.FromSeconds(2);
        Assert.True(queues.IsCongested);

        links[0].QueueDelay = TimeSpan.Zero;
        _bench.Clock.Advance(TimeSpan.FromSeconds(59));
        Assert.True(queues.IsCongested);
        _bench.Clock.Advance(TimeSpan.FromSeconds(1));
        Assert.False(queues.IsCongested);
    }

    [Fact]
    public void One_delayed_link_of_three_prolongs_congestion()
    {
        (LinkQueues queues, FakeRoamingLink[] links) = Open(3);
        links[0].QueueDelay = links[1].QueueDelay = TimeSpan.FromSeconds(2);
        Assert.True(queues.IsCongested);

        links[1].QueueDelay = TimeSpan.Zero;

        for (var i = 0; i < 3; i++)
        {
            _bench.Clock.Advance(TimeSpan.FromSeconds(30));
            Assert.True(queues.IsCongested);
        }
    }

    private (LinkQueues Queues, FakeRoamingLink[] Links) Open(int count, bool isOnDemand = false)
    {
        FakeRoamingLink[] links = [.. Enumerable.Range(0, count).Select(_ => new FakeRoamingLink(_bench.Open()))];
        LinkQueues queues = new();
        Array.ForEach(links, link => queues.Add(link, isOnDemand, _bench.Clock));
        return (queues, links);
    }
}
