using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Records;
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
        Assert.NotNull(_subscriptions.TryAdd(Anywhere, InFallback.Follows, Team, maxCount: 2));
        Assert.NotNull(_subscriptions.TryAdd(AtHome, InFallback.Fails, Team, maxCount: 2));
    }

    private static MeshStatus Away =>
        new() { PeerId = default, OriginalNetworkName = Team, IsInFallbackMode = true, AllowGlobalFallback = true };

    [Fact]
    public void Subscription_follows_to_global_only_if_it_has_asked_for_that() => Assert.Equal(
        [new(Team, new DhtProtocol.Unsubscribe(1)), new(NetworkName.Global, Anywhere)], _subscriptions.Follow(Away).Select(WithoutState));

    [Fact]
    public void Starting_dht_is_given_the_subscriptions_of_its_network()
    {
        _subscriptions.Follow(Away);

        Assert.Equal([new(Team, AtHome)], _subscriptions.In(Team).Select(WithoutState));
        Assert.Equal([new(NetworkName.Global, Anywhere)], _subscriptions.In(NetworkName.Global).Select(WithoutState));
    }

    [Fact]
    public void A_subscription_beyond_the_limit_is_refused_until_another_ends()
    {
        var third = new DhtProtocol.Subscribe(3, "third", DhtGetOptions.Default, static _ => { });
        Assert.Null(_subscriptions.TryAdd(third, InFallback.Follows, Team, maxCount: 2));

        _subscriptions.End(new(1));

        Assert.NotNull(_subscriptions.TryAdd(third, InFallback.Follows, Team, maxCount: 2));
    }

    private static NetworkProtocol.ToDht WithoutState(NetworkProtocol.ToDht sent) =>
        sent.Command is DhtProtocol.Subscribe subscribe ? sent with { Command = subscribe with { State = null } } : sent;
}
