using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A durable message is refused or held, instead of vanishing, skipping a member or losing its place.</summary>
public sealed class SilentLossTests : DurableSpec
{
    [Fact]
    public void Temporary_peer_cannot_enqueue()
    {
        TestPeer replica = AddWithDisk("replica", mesh => mesh.IsTemporary = true);

        MeshException error = Fails(MeshErrors.NoState, () => World.Run(() => replica.Mesh.EnqueueAsync(To.Any, "work", 1, TimeSpan.FromDays(1))));

        Assert.Contains("outbox", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Message_to_all_fails_for_a_durable_subscription_without_state_but_not_for_a_display()
    {
        Subscribe<int>(Add("display"), "recall", new() { AcceptDurable = false });
        Pass(5);
        Enqueue(1, "recall", to: To.All);

        Subscribe<int>(Add("till"), "recall", AcceptingDurable);
        Pass(5);

        Assert.Contains("till", Fails(MeshErrors.NoState, () => Enqueue(2, "recall", to: To.All)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Unreadable_work_holds_its_key_until_a_worker_can_read_it()
    {
        List<int> old = Serve(Edge);
        CallOptions order = new() { OrderingKey = "order-7" };
        EnqueuedMessage changed = Enqueue("changed", to: To.Any, options: order);
        Enqueue(2, to: To.Any, options: order);
        Pass(60);
        Assert.Empty(old);
        Assert.Contains(changed.MessageId, Assert.Single(WarningsOf(Office)), StringComparison.Ordinal);

        Edge.Leave();
        List<string> handled = [];
        Carrier.Mesh.Handle<object, bool>("work", (value, _, _) =>
        {
            handled.Add($"{value}");
            return Task.FromResult(true);
        });
        Pass(60);

        Assert.Equal(["changed", "2"], handled);
        Assert.Empty(WarningsOf(Office));
    }

    [Fact]
    public void Cancellation_without_a_time_limit_is_refused() =>
        Assert.Throws<ArgumentException>(() => Enqueue(1, options: new() { CancelOnWorkTimeout = true }));
}
