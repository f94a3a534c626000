using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class SessionLinkTests : FleetSpec
{
    private static readonly string Text = Convert.ToHexString(new byte[2000]);

    private readonly TestPeer _shop;

    public SessionLinkTests()
    {
        _shop = DistantShops[0];
        Serve(Office);
        Pass(1);
    }

    [Fact]
    public void Busy_session_moves_to_a_link_and_off_it_without_losing_repeating_or_reordering()
    {
        List<TopicMessage<int>> received = Subscribe<int>(Office, "sales");
        Pass(1);
        var sent = 0;
        Report();
        long forwarded = Forwarded;
        Report();
        Assert.Equal((1, 1, forwarded), (LinksOf(_shop), LinksOf(Office), Forwarded));

        World.Links.ForbidLink(_shop.Id, Office.Id);
        World.System.ActorSelection($"/user/pigeon/{Office.Id}/networks/*/streams/*").Tell(Akka.Actor.PoisonPill.Instance);
        Report();
        Pass(2);

        Assert.True(Forwarded > forwarded);
        Assert.Equal(Enumerable.Range(0, sent), received.Select(message => message.Value));
        Assert.Equal(0, Retransmissions);

        void Report()
        {
            for (var i = 0; i < 200; i++, Pass(0.01))
                Publish(_shop, "sales", sent++);
        }
    }

    [Fact]
    public void Occasional_requests_open_no_link()
    {
        for (var i = 0; i < 3; i++, Pass(30))
            Ask(_shop, Office.Id);

        Assert.Equal(0, LinksOf(_shop));
    }

    [Fact]
    public void Requests_do_not_wait_for_a_link_that_cannot_open()
    {
        World.Links.ForbidLink(_shop.Id, Office.Id);

        Assert.InRange(SecondsOf(() => MakeBusy(_shop)), 0, 3);
        Assert.Equal(1, World.Links.Counters.HandshakesBlocked);
    }

    [Fact]
    public void Idle_link_closes_and_the_session_stays_silent()
    {
        MakeBusy(_shop);
        Assert.Equal(1, LinksOf(Office));
        long forwarded = Forwarded;
        Pass(80);

        Assert.Equal((0, 0, forwarded), (LinksOf(_shop), LinksOf(Office), Forwarded));
        Assert.Equal("office", Ask(_shop, Office.Id));
    }

    [Fact]
    public void Both_ends_share_one_link_when_they_become_busy_at_once()
    {
        Subscribe<string>(Office, "up");
        Subscribe<string>(_shop, "down");
        Pass(1);
        long opened = World.Links.Counters.LinksOpened;
        for (var i = 0; i < 20; i++, Pass(0.1))
        {
            Publish(_shop, "up", Text);
            Publish(Office, "down", Text);
        }

        Assert.Equal((1, 1, opened + 1), (LinksOf(_shop), LinksOf(Office), World.Links.Counters.LinksOpened));
    }

    [Fact]
    public void Direct_messages_use_the_link_of_a_session()
    {
        MakeBusy(_shop);
        long forwarded = Forwarded;

        Assert.InRange(SecondsOf(() => World.Run(() => _shop.Mesh.SendDirectMessageAsync(Office.Id, "hello"))), 0, 0.1);
        Assert.Equal(forwarded, Forwarded);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Requests_are_answered_promptly_after_the_server_has_restarted(bool isNoticed)
    {
        TestPeer[] shops = DistantShops;
        Array.ForEach(shops, MakeBusy);
        Office.Crash(isNoticed);
        Office.Start();
        Serve(Office);
        Pass(10);

        Assert.All(shops, shop => Assert.InRange(SecondsOf(() => Ask(shop, Office.Id)), 0, 1));
    }

    private void MakeBusy(TestPeer shop)
    {
        for (var i = 0; i < 10; i++)
            Ask(shop, Office.Id);
        Pass(0.6);
    }
}
