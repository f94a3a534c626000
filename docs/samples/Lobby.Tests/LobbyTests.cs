using Akka;
using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.TestKit;

namespace Lobby.Tests;

/// <summary>DeterministicTestKit is Akka.TestKit.Xunit2's TestKit in virtual time.</summary>
public sealed class LobbyTests : DeterministicTestKit
{
    [Fact]
    public void Roll_is_announced_only_in_its_room_and_closing_releases_the_network()
    {
        using var world = new TestWorld(Sys);
        MeshRegistry registry = world.AddService().Registry;
        IActorRef lobby = Sys.ActorOf(Props.Create(() => new LobbyActor(registry)));
        DeterministicTestProbe chessChat = CreateTestProbe(), pokerChat = CreateTestProbe();
        IActorRef ben = OpenAndJoin("chess", "ben", chessChat.Ref);
        OpenAndJoin("poker", "cleo", pokerChat.Ref);
        world.Advance(TimeSpan.FromSeconds(5));

        ben.Tell(new MeshPubSub.Request<int>(To.Any, "roll", new Roll()), TestActor);

        int points = ExpectMsg<MemberReply<int>>().Value;
        Assert.Equal($"ben (.NET) rolls {points}.", chessChat.ExpectMsg<TopicMessage<ChatLine>>().Value.Text);

        lobby.Tell(new CloseRoom("chess", "anna"), TestActor);

        ExpectMsg<Done>();
        Assert.Equal("The room is closed.", chessChat.ExpectMsg<TopicMessage<ChatLine>>().Value.Text);
        pokerChat.ExpectNoMsg(TimeSpan.FromMinutes(1));
        Assert.Equal("poker", Assert.Single(registry.Rooms).Name);

        IActorRef OpenAndJoin(string room, string player, IActorRef chat)
        {
            lobby.Tell(new OpenRoom(room, Owner: "anna", Guests: []), TestActor);
            string key = ExpectMsg<Room>().Key;
            TestPeer peer = world.AddPeer(options =>
            {
                options.NetworkName = $"lobby-{room}";
                options.NetworkKey = key;
                options.Name = player;
            });
            peer.PubSub.Mediator.Tell(new MeshPubSub.Subscribe<ChatLine>("chat", chat), TestActor);
            ExpectMsg<MeshPubSub.SubscribeAck>();
            return peer.PubSub.Mediator;
        }
    }
}
