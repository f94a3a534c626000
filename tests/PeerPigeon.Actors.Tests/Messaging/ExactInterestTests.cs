using PeerPigeon.Actors.Messaging;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Members with more topics than their announcement can list.</summary>
public sealed class ExactInterestTests : MessagingSpec
{
    private static readonly string Filler = new('x', 200);

    private readonly TestPeer _sender, _first, _second;

    public ExactInterestTests()
    {
        _sender = Add("sender");
        _first = Add("web-1");
        _second = Add("web-2");
    }

    [Theory]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    [InlineData(null)]
    [InlineData("group")]
    public void Costs_do_not_depend_on_the_number_of_subscriptions(string? group)
    {
        using ExactInterestTests few = new(), some = new();
        (long Publications, long Changes) many = Measure(10_000, group);

        Assert.InRange(many.Publications, 1, 1.2 * few.Measure(10, group).Publications);
        Assert.InRange(many.Changes, 1, 1.2 * some.Measure(300, group).Changes);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("group")]
    [Trait("Tier", "Commit")]
    public void New_subscription_misses_nothing_while_the_publisher_learns_of_it(string? group)
    {
        World.Links.Options = World.Links.Options with { MinLatency = TimeSpan.FromMilliseconds(20), MaxLatency = TimeSpan.FromMilliseconds(200) };
        ReceiveOptions options = new() { Group = group };
        SubscribeMany(_first, 0, 1000, options);
        SubscribeMany(_second, 1000, 1000, options);
        Pass(20);

        List<List<TopicMessage<string>>> readers = [];
        for (var user = 0; user < 40; user++)
        {
            readers.Add(Subscribe<string>(_first, $"user.new-{user}", options));
            foreach (string value in new[] { "a", "b", "c" })
            {
                Publish<string>(_sender, $"user.new-{user}", value);
                Pass(0.05);
            }
        }

        Pass(30);
        Assert.All(readers, received => Assert.Equal(["a", "b", "c"], Values(received, isOrdered: group is null)));
        Assert.Equal(0, readers.Sum(received => received.Sum(message => message.Missed)));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(PatternLog.Capacity + 10)]
    [Trait("Tier", "Commit")]
    public void Publisher_catches_up_with_the_changes_that_it_missed_while_idle(int changes)
    {
        SubscribeMany(_first, 0, 300);
        Pass(20);
        Publish<string>(_sender, "user.0", "first");
        Pass(1200);

        List<TopicMessage<string>>[] added = SubscribeMany(_first, 300, changes);
        Pass(20);
        Publish<string>(_sender, "user.300", "early");
        Pass(20);
        Publish<string>(_sender, "user.300", "late");
        Pass(5);

        Assert.Equal(["early", "late"], Values(added[0]));
        Assert.InRange(BytesOf(() => Publish<string>(_sender, "user.nobody", Enumerable.Repeat(Filler, 100))), 0, 2000);
    }

    [Fact]
    public void Closed_subscription_costs_no_traffic()
    {
        SubscribeMany(_first, 0, 300);
        Task reading = World.Begin(async () => await _first.Mesh.SubscribeAsync<string>("user.brief").Take(2).CountAsync());
        Pass(20);
        Publish<string>(_sender, "user.brief", "first");
        Pass(5);
        Publish<string>(_sender, "user.brief", "last");
        Pass(5);

        Assert.True(reading.IsCompletedSuccessfully);
        Assert.InRange(BytesOf(() => Publish<string>(_sender, "user.brief", Enumerable.Repeat(Filler, 100))), 0, 2000);
    }

    [Fact]
    public void Crash_of_one_server_does_not_affect_the_topics_of_another()
    {
        for (var room = 0; room < 400; room++)
            Serve(room % 2 == 0 ? _first : _second, $"room.{room}.move");
        Pass(20);
        Assert.Equal("web-1", Ask(_sender, To.Any, "room.0.move"));
        Assert.Equal("web-2", Ask(_sender, To.Any, "room.1.move"));
        Serve(_second, "room.new.move");
        Assert.Equal("web-2", Ask(_sender, To.Any, "room.new.move"));
        Pass(5);

        _first.Crash(isNoticed: false);

        for (var room = 1; room < 40; room += 2)
            Assert.InRange(SecondsOf(() => Ask(_sender, To.Any, $"room.{room}.move")), 0, 0.2);
        Assert.Null(Assert.Single(AskAll(_sender, To.All, "room.1.move")).Error);
    }

    [Fact]
    public void Stalled_reader_of_a_group_does_not_hold_back_the_topics_of_another_member()
    {
        ReceiveOptions group = new() { Group = "group" };
        SubscribeMany(_first, 0, 300, group);
        Subscribe<string>(_first, "user.stalled", group, secondsEach: 3600);
        List<TopicMessage<string>>[] others = SubscribeMany(_second, 300, 300, group);
        Pass(20);
        Publish<string>(_sender, "user.stalled", Enumerable.Repeat("x", 20));
        Pass(1);

        Publish<string>(_sender, "user.300", "passes");
        Pass(1);

        Assert.Single(others[0]);
    }

    [Fact]
    public void Only_reader_of_a_topic_in_a_group_gets_its_messages_in_order()
    {
        ReceiveOptions group = new() { Group = "group", Capacity = 4 };
        SubscribeMany(_first, 0, 300, group);
        SubscribeMany(_second, 300, 300, group);
        List<TopicMessage<int>> received = Subscribe<int>(_first, "user.busy", group, secondsEach: 0.03);
        Pass(20);
        Publish<string>(_sender, "user.nobody", "opens the sessions");
        Pass(1);

        for (var number = 0; number < 100; number++)
        {
            Publish(_sender, "user.busy", number);
            Pass(0.01);
        }

        Pass(10);
        Assert.Equal(Enumerable.Range(0, 100), received.Select(message => message.Value));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Loss_is_counted_for_more_subscriptions_than_one_list_can_name()
    {
        List<TopicMessage<string>>[] readers = SubscribeMany(_first, 0, 4000);
        Pass(20);
        using (World.Disconnect(_first))
        {
            Publish<string>(_sender, "user.3999", "lost");
            Pass(1200);
        }

        Pass(120);
        Publish<string>(_sender, "user.3999", "next");
        Pass(5);

        Assert.Equal(1, Assert.Single(readers[3999]).Missed);
    }

    [Fact]
    public void Fallback_network_learns_only_the_topics_that_are_offered_there()
    {
        EndpointRegistry registry = new();
        InterestFeed feed = new(knownVersion: 0, isFallback: true);
        for (var round = 0; round < 2; round++)
        {
            registry.Add(new Subscription($"private.{round}", ReceiveOptions.Default));
            registry.Add(new Subscription($"public.{round}", new ReceiveOptions { InGlobal = true }));
            Assert.Equal($"public.{round}", Assert.Single(feed.Take(registry.Current, isBulk: false)!.Changes).Pattern);
        }
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Pattern_beyond_the_limit_is_refused_until_another_is_closed()
    {
        EndpointRegistry registry = new();
        for (var user = 0; user < EndpointRegistry.MaxPatterns; user++)
            registry.Add(new Subscription($"user.{user}", ReceiveOptions.Default));
        Subscription further = new("further", ReceiveOptions.Default);

        Assert.Matches("'further'.*100000.*wildcard", Fails(MeshErrors.TooLarge, () => registry.Add(further)).Message);
        registry.Remove(registry.Current.Endpoints[0]);
        registry.Add(further);
        Assert.Single(registry.Match("further"));
    }

    private static IEnumerable<string> Values(List<TopicMessage<string>> received, bool isOrdered = true) =>
        isOrdered ? received.Select(message => message.Value) : received.Select(message => message.Value).Order();

    private (long Publications, long Changes) Measure(int subscriptions, string? group)
    {
        ReceiveOptions options = new() { Group = group };
        List<TopicMessage<string>>[] readers = SubscribeMany(_first, 0, subscriptions, options);
        SubscribeMany(_second, subscriptions, Math.Min(subscriptions, 300), options);
        Pass(60);
        BytesOf(PublishToTenUsers);

        long publications = BytesOf(PublishToTenUsers);
        long changes = BytesOf(() =>
        {
            for (var user = 0; user < 10; user++)
            {
                Subscribe<string>(_first, $"user.new-{user}", options);
                Pass(0.5);
            }
        });

        Assert.All(readers[..10], received => Assert.Equal(20, received.Count));
        return (publications, changes);
    }

    private void PublishToTenUsers()
    {
        for (var number = 0; number < 100; number++)
        {
            Publish<string>(_sender, $"user.{number % 10}", Filler);
            Pass(0.05);
        }
    }

    private List<TopicMessage<string>>[] SubscribeMany(TestPeer peer, int first, int count, ReceiveOptions? options = null) =>
        [.. Enumerable.Range(first, count).Select(user => Subscribe<string>(peer, $"user.{user}", options))];

    private long BytesOf(Action action)
    {
        long before = World.Links.Counters.BytesDelivered;
        action();
        Pass(2);
        return World.Links.Counters.BytesDelivered - before;
    }
}
