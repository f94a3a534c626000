using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class RecordSubscriptionsTests
{
    private static readonly DhtProtocol.Subscribe Anywhere = new(1, "anywhere", DhtGetOptions.Default, static _ => { });
    private static readonly DhtProtocol.Subscribe AtHome = new(2, "at home", DhtGetOptions.Default, static _ => { });
    private readonly RecordSubscriptions _subscriptions = new();

    public RecordSubscriptionsTests()
    {
        Assert.True(_subscriptions.TryAdd(Anywhere, homeOnly: false, maxCount: 2));
        Assert.True(_subscriptions.TryAdd(AtHome, homeOnly: true, maxCount: 2));
    }

    [Fact]
    public void Subscription_follows_the_active_network_unless_it_is_home_only() => Assert.Equal(
        [new(Team, new DhtProtocol.Unsubscribe(1)), new(NetworkName.Global, Anywhere)], _subscriptions.Move(Team, NetworkName.Global));

    [Fact]
    public void Starting_dht_is_given_the_subscriptions_of_its_network()
    {
        Assert.Equal([new(Team, AtHome)], _subscriptions.For(Team, active: NetworkName.Global, home: Team));
        Assert.Equal([new(NetworkName.Global, Anywhere)], _subscriptions.For(NetworkName.Global, active: NetworkName.Global, home: Team));
    }

    [Fact]
    public void A_subscription_beyond_the_limit_is_refused_until_another_ends()
    {
        var third = new DhtProtocol.Subscribe(3, "third", DhtGetOptions.Default, static _ => { });
        Assert.False(_subscriptions.TryAdd(third, homeOnly: false, maxCount: 2));

        _subscriptions.End(new(1), active: Team, home: Team);

        Assert.True(_subscriptions.TryAdd(third, homeOnly: false, maxCount: 2));
    }
}
