using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class ManagedSubscriberTests : ManagedSpec
{
    private readonly List<int> _handled = [];

    public ManagedSubscriberTests() => SetPolicy(billing: "order.*");

    [Fact]
    public void Registering_needs_the_right_to_subscribe_to_the_whole_pattern()
    {
        TestPeer billing = Admit("billing", "billing");
        Listen(billing, "order.>");

        AssertForbidden("may not subscribe 'order.>'", () => billing.Mesh.Queue.WaitUntilSubscribedAsync());
        Pass(60);
        Assert.Empty(SubscribersAt(Office));
        Assert.True(((PeerPigeonMesh)billing.Mesh).IsSyncing);
        Assert.Contains(
            ViewOf(billing).Queue.Snapshot.Warnings, warning => warning.Detail.Contains("cannot be registered", StringComparison.Ordinal));

        SetPolicy(billing: "order.>");
        World.Run(() => billing.Mesh.Queue.WaitUntilSubscribedAsync());
        Assert.Equal(["billing"], SubscribersAt(Office));
    }

    [Fact]
    public void Deleting_needs_that_right_or_an_admin()
    {
        TestPeer billing = AdmitSubscribed();
        TestPeer shop = Admit("shop-1");
        billing.Leave();
        Pass(15);

        AssertForbidden("may not subscribe 'order.paid'", () => shop.Mesh.Queue.DeleteSubscriberAsync("billing"));
        World.Run(() => Office.Mesh.Queue.DeleteSubscriberAsync("billing"));
        Pass(5);

        Assert.Empty(SubscribersAt(shop));
    }

    [Fact]
    public void Member_without_the_right_passes_on_the_registration_of_a_removed_replica()
    {
        TestPeer billing = AdmitSubscribed();
        Admit("shop-1");
        TestPeer publisher = Admit("shop-2", configure: mesh => mesh.NodeType = NodeType.Leaf);
        billing.Leave();
        Remove(billing);
        Pass(15);
        Office.Leave();
        Pass(60);

        EnqueuedMessage sent = World.Run(() => publisher.Mesh.EnqueueAsync(To.Subscribers, "order.paid", 1, TimeSpan.FromDays(1)));
        Pass(60);
        Assert.Equal(["billing"], SubscribersAt(publisher));

        Office.Start();
        Pass(30);
        Listen(Admit("billing-2", "billing"), "order.paid");
        World.Run(() => publisher.Mesh.WaitForReceiptAsync(sent.MessageId));
        Assert.Equal([1], _handled);
    }

    [Fact]
    public void Changes_of_a_member_that_has_lost_its_right_are_not_accepted()
    {
        TestPeer billing = AdmitSubscribed();
        TestPeer rogue = Admit("billing-2", "billing");
        billing.Leave();
        Pass(15);
        using (World.Partition(rogue))
        {
            Pass(120);
            SetPolicy(billing: "nothing");
            Listen(rogue, "order.shipped", "rogue");
            World.Run(() => rogue.Mesh.EnqueueAsync(To.Subscribers, "order.shipped", 1, TimeSpan.FromDays(1)));
            Assert.Equal(["billing", "rogue"], SubscribersAt(rogue));
        }

        Pass(300);

        Assert.True(rogue.Mesh.GetStatus().ConnectedCount > 0);
        Assert.Equal(["billing"], SubscribersAt(Office));
    }

    private void SetPolicy(string billing)
    {
        string policy = $$"""
            { "roles": { "shop": { "publish": ["order.*"] }, "billing": { "publish": ["order.*"], "subscribe": ["{{billing}}"] } } }
            """;
        World.Run(() => Office.Mesh.Roster.SetPolicyAsync(policy));
        Pass(3);
    }

    private TestPeer AdmitSubscribed()
    {
        TestPeer billing = Admit("billing", "billing");
        Listen(billing, "order.paid");
        World.Run(() => billing.Mesh.Queue.WaitUntilSubscribedAsync());
        return billing;
    }

    private void Listen(TestPeer peer, string pattern, string subscriber = "billing") => peer.Mesh.Handle<int, int>(pattern, (value, _) =>
    {
        _handled.Add(value);
        return Task.FromResult(0);
    }, new ReceiveOptions { Subscriber = subscriber });

    private string[] SubscribersAt(TestPeer peer) => [.. World.Run(() => peer.Mesh.Queue.GetUsageAsync()).Subscribers.Select(one => one.Name)];
}
