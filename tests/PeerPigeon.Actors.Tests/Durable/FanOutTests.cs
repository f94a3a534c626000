using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Durable messages to every member of a selection.</summary>
[Trait("Tier", "Commit")]
public sealed class FanOutTests : DurableSpec
{
    private static readonly To AllShops = To.Tag("role", "shop");
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly TestPeer[] _shops;

    public FanOutTests()
    {
        _shops = [.. Enumerable.Range(1, 3).Select(number => AddWithDisk($"shop-{number}"))];
        Pass(30);
    }

    [Fact]
    public void Present_handler_without_a_state_directory_fails_the_call()
    {
        TestPeer diskless = Add("diskless");
        Serve(diskless, "recall");
        Pass(10);

        Assert.Contains("diskless", Fails(MeshErrors.NoState, () => Enqueue(1, "recall", to: To.All)).Message, StringComparison.Ordinal);
        Assert.Equal(0, Bodies(Office));
        Assert.DoesNotContain(diskless.Id, Enqueue(1, "other", to: To.All).Addressees);
    }

    [Fact]
    public void Message_reaches_absent_members_in_order_and_is_stored_once()
    {
        List<TopicMessage<int>> present = Subscribe<int>(_shops[0], "work");
        Array.ForEach(_shops[1..], shop => shop.Leave());
        Restart(Office);
        Pass(60);
        Enqueue(1, to: _shops[1].Id);
        EnqueuedMessage sent = EnqueueAll(2);
        Enqueue(3, to: _shops[1].Id);
        Pass(30);
        Restart(Office);
        Pass(30);

        Assert.Equal(_shops.Select(shop => shop.Id).Order(), sent.Addressees);
        Assert.Equal((sent.MessageId, 3), (Assert.Single(present).MessageId, Bodies(Office)));
        Assert.Equal((1, 2), (Describe(sent).Parts![QueueState.Handled], Describe(sent).Parts![QueueState.Waiting]));
        Assert.Equal(3, World.Run(() => Office.Mesh.Queue.ListAsync(new() { ParentId = sent.MessageId })).Count);

        // The custodians deliver it.
        Office.Leave();
        Array.ForEach(_shops[1..], shop => shop.Start());
        (List<int> second, List<int> third) = (Serve(_shops[1]), Serve(_shops[2]));
        Pass(120);
        Assert.Equal([[1, 2, 3], [2]], [second, third]);
        Office.Start();
        AwaitReceipt(sent);
        Pass(60);
        Assert.Equal(0, World.Peers.Sum(Bodies));
    }

    [Fact]
    public void To_all_reaches_every_other_member_and_the_default_only_one()
    {
        List<int>[] received = [.. World.Peers.Select(peer => Serve(peer))];
        Pass(5);

        AwaitReceipt(Enqueue(1, to: To.All));
        AwaitReceipt(Enqueue(2, to: default(To)));

        Assert.Equal((5, 1), (received.Count(values => values.Contains(1)), received.Count(values => values.Contains(2))));
        Assert.DoesNotContain(1, received[0]);
    }

    [Fact]
    public void One_id_cancels_all_and_keeps_its_outcome()
    {
        Serve(_shops[0]);
        EnqueuedMessage sent = EnqueueAll(1);
        Pass(10);

        Assert.Equal(QueueState.Cancelled, World.Run(() => Office.Mesh.Queue.CancelAsync(sent.MessageId)));
        Pass(10);
        List<int> late = Serve(_shops[1]);
        Pass(60);

        Assert.Empty(late);
        Assert.StartsWith("1 of 3 addressees", Fails(MeshErrors.Cancelled, () => AwaitReceipt(sent)).Message, StringComparison.Ordinal);
        Assert.Equal(0, World.Peers.Sum(Bodies));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Retry_or_key_sends_it_again_only_where_it_failed(bool usesKey)
    {
        CallOptions keyed = new() { DeduplicationKey = "recall-1" };
        List<int> first = Serve(_shops[0]);
        EnqueuedMessage sent = EnqueueAll(1, TimeSpan.FromMinutes(1), keyed);
        Assert.True(EnqueueAll(9, options: keyed).IsDuplicate);
        Fails(MeshErrors.Expired, () => AwaitReceipt(sent));
        Restart(Office);
        Pass(30);
        List<int>[] others = [.. _shops[1..].Select(shop => Serve(shop))];

        Assert.Equal(1, World.Run(() => Office.Mesh.Queue.GetContentAsync(sent.MessageId)).ValueAs<int>());
        if (usesKey)
            Assert.Equal(sent.MessageId, EnqueueAll(2, options: keyed).MessageId);
        else
            World.Run(() => Office.Mesh.Queue.RetryAsync(sent.MessageId));
        AwaitReceipt(sent);

        Assert.Equal([1], first);
        Assert.All(others, values => Assert.Equal([usesKey ? 2 : 1], values));
    }

    [Fact]
    public void Full_disk_enqueues_it_for_nobody()
    {
        List<int>[] received = [.. _shops.Select(shop => Serve(shop))];
        Office.IsDiskFull = true;
        Fails(MeshErrors.StoreFull, () => EnqueueAll(1));
        Office.IsDiskFull = false;
        Pass(30);
        Restart(Office);
        Pass(30);

        Assert.All(received, Assert.Empty);
        Assert.Empty(World.Run(() => Office.Mesh.Queue.ListAsync()));
    }

    [Theory]
    [InlineData(NodeType.Member)]
    [InlineData(NodeType.Leaf)]
    public void Sender_that_has_just_joined_reaches_all(NodeType type)
    {
        TestPeer sender = AddWithDisk("second-office", mesh => mesh.NodeType = type);
        World.WaitUntil(() => sender.Mesh.GetPeers().Count > 0);

        Assert.Equal(3, World.Run(() => sender.Mesh.EnqueueAllAsync(AllShops, "work", 1, Day)).Addressees.Count);
    }

    [Fact]
    public void Sender_without_a_link_reports_that_members_may_be_missing_also_for_a_duplicate()
    {
        CallOptions once = new() { DeduplicationKey = "recall" };
        Assert.False(EnqueueAll(1).MayLackAddressees);
        using (World.Disconnect(Office))
        {
            Restart(Office);
            Assert.True(EnqueueAll(2, options: once).MayLackAddressees);
        }

        Restart(Office);
        Pass(10);
        Assert.True(EnqueueAll(2, options: once) is { IsDuplicate: true, MayLackAddressees: true });
    }

    [Fact]
    public void Blocked_member_is_not_an_addressee()
    {
        _shops[0].Leave();
        World.Run(() => Office.Mesh.Storage.BlockOwnerAsync(_shops[0].Id));

        Assert.Equal(_shops[1..].Select(shop => shop.Id).Order(), EnqueueAll(1).Addressees);
    }

    [Fact]
    public void Selection_without_members_is_refused() =>
        Fails(MeshErrors.UnknownPeer, () => World.Run(() => Office.Mesh.EnqueueAllAsync(To.Tag("role", "shops"), "work", 1, Day)));

    [Fact]
    public void Rows_are_deleted_with_the_history()
    {
        Array.ForEach(_shops, shop => Serve(shop));
        AwaitReceipt(EnqueueAll(1, options: new() { DeduplicationKey = "recall-1" }));

        Office.ClockOffset = 10 * Day;
        Pass(2 * 3600);

        Assert.Equal(0, Office.State!.Disk.QueueRows);
    }

    private EnqueuedMessage EnqueueAll(int value, TimeSpan? expiresIn = null, CallOptions? options = null) =>
        World.Run(() => Office.Mesh.EnqueueAllAsync(AllShops, "work", value, expiresIn ?? Day, options));
}
