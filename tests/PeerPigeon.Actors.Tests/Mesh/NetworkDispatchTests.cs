using Akka.Actor;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkProtocol;

namespace PeerPigeon.Actors.Tests;

public sealed class NetworkDispatchTests : IDisposable
{
    private static readonly NetworkName Home = VirtualActors.Team;

    private readonly VirtualActors _actors = new();
    private readonly Probe _networks, _router, _dht;
    private readonly NetworkDispatch _dispatch;

    public NetworkDispatchTests()
    {
        (_networks, _router, _dht) = (_actors.NewProbe(), _actors.NewProbe(), _actors.NewProbe());
        _dispatch = new(_networks.Ref, ActorRefs.Nobody);
    }

    private Locate LastLookup => _networks.All<Locate>()[^1];

    public void Dispose() => _actors.Dispose();

    [Fact]
    public void Commands_for_home_go_directly_once_its_actors_are_located()
    {
        Answer(Synchronize());

        Publish(Home);
        _dispatch.Send(new ToDht(Home, new DhtProtocol.Unsubscribe(1)), ActorRefs.NoSender);
        Publish(NetworkName.Global);

        Assert.Single(_router.All<NetworkRouterProtocol.PublishBroadcast>());
        Assert.Single(_dht.All<DhtProtocol.Unsubscribe>());
        Assert.Equal(NetworkName.Global, Assert.Single(_networks.All<ToRouter>()).Network);
    }

    [Fact]
    public void Direct_command_cannot_overtake_one_that_waits_for_the_actor_lookup()
    {
        Locate first = Synchronize();
        Publish(Home);

        Answer(first);
        Publish(Home);

        Assert.Empty(_router.All<NetworkRouterProtocol.PublishBroadcast>());
        Assert.Equal(2, _networks.All<ToRouter>().Count);
        Answer(LastLookup);     // a command was sent behind the second lookup too
        Answer(LastLookup);
        Publish(Home);
        Assert.Single(_router.All<NetworkRouterProtocol.PublishBroadcast>());
    }

    [Fact]
    public void A_switch_closes_the_direct_path_and_an_earlier_answer_does_not_reopen_it()
    {
        Locate before = Synchronize();
        Answer(before);

        Synchronize();
        Answer(before);
        Publish(Home);

        Assert.Single(_networks.All<ToRouter>());
    }

    [Fact]
    public void An_answer_after_the_network_has_stopped_is_ignored()
    {
        Locate request = Synchronize();

        _dispatch.Close();
        Answer(request);
        Publish(Home);

        Assert.Single(_networks.All<ToRouter>());
    }

    private Locate Synchronize()
    {
        _dispatch.Synchronize(Home);
        _actors.Time.RunUntilIdle();
        return LastLookup;
    }

    private void Answer(Locate request)
    {
        _dispatch.OnLocated(new(request, _router.Ref, _dht.Ref));
        _actors.Time.RunUntilIdle();
    }

    private void Publish(NetworkName network)
    {
        NetworkRouterProtocol.PublishBroadcast broadcast = new(Subtypes.Chat, RawJson.FromString("hello"), SendOptions.Default);
        _dispatch.Send(new ToRouter(network, broadcast), ActorRefs.NoSender);
        _actors.Time.RunUntilIdle();
    }
}
