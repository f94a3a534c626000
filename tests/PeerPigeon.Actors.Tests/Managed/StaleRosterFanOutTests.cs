using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Durable messages to every member, from a sender that was off while a shop was admitted.</summary>
public sealed class StaleRosterFanOutTests : ManagedSpec
{
    private readonly TestPeer _sender, _first, _second;

    public StaleRosterFanOutTests()
    {
        (_sender, _first) = (Admit("warehouse", role: "warehouse"), Admit("shop-1", configure: InNorth));
        _sender.Leave();
        _second = Admit("shop-2", configure: InNorth);
        _second.Leave();
        Pass(5);
    }

    [Fact]
    public void Call_at_the_start_waits_for_the_current_roster()
    {
        _sender.Start();

        EnqueuedMessage sent = EnqueueAll(To.Role("shop"));

        Assert.Equal(new[] { _first.Id, _second.Id }.Order(), sent.Addressees);
        Assert.False(sent.MayLackAddressees);
    }

    [Fact]
    public void Call_without_a_link_reports_that_members_may_be_missing()
    {
        using IDisposable offline = World.Disconnect(_sender);
        _sender.Start();

        EnqueuedMessage sent = EnqueueAll(To.Role("shop"));

        Assert.Equal([_first.Id], sent.Addressees);
        Assert.True(sent.MayLackAddressees);
    }

    [Fact]
    public void Call_by_tag_reports_members_whose_tags_were_never_seen()
    {
        _sender.Start();
        Pass(15);
        Assert.True(EnqueueAll(To.Tag("region", "north")) is { Addressees.Count: 1, MayLackAddressees: true });

        _second.Start();
        Pass(15);
        Assert.True(EnqueueAll(To.Tag("region", "north")) is { Addressees.Count: 2, MayLackAddressees: false });
    }

    private static void InNorth(MeshOptions mesh) => mesh.Tags["region"] = "north";

    private EnqueuedMessage EnqueueAll(To to) => World.Run(() => _sender.Mesh.EnqueueAllAsync(to, "work", 1, TimeSpan.FromDays(1)));
}
