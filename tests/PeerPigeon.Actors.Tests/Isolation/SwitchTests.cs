namespace PeerPigeon.Actors.Tests.Isolation;

public sealed class SwitchTests : DurableSpec
{
    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    private IMeshStorage Storage => Office.Mesh.Storage;

    [Fact]
    public void Waiting_message_is_reported_after_a_switch_and_delivered_once_after_the_return()
    {
        EnqueuedMessage sale = Enqueue(42);
        Task receipt = World.Begin(() => Office.Mesh.WaitForReceiptAsync(sale.MessageId));
        Pass(1);

        Switch("other");

        Assert.Equal(MeshErrors.NetworkChanged, OutcomeOf(receipt));
        Assert.Contains("'fleet'", Fails(MeshErrors.NetworkChanged, () => Describe(sale)).Message, StringComparison.Ordinal);
        Assert.Equal(new("fleet", 1), Assert.Single(Office.Mesh.GetStatus().WaitingInOtherNetworks));
        Assert.Contains("former network", Assert.Single(Office.Mesh.GetProblems()).Detail, StringComparison.Ordinal);
        Switch("fleet");
        List<int> booked = Serve(Edge);
        AwaitReceipt(sale);
        Assert.Equal([42], booked);
        Assert.Empty(Office.Mesh.GetStatus().WaitingInOtherNetworks);
    }

    [Fact]
    public void Restart_in_another_network_reports_the_messages_that_wait()
    {
        Switch("other");
        EnqueuedMessage sale = Enqueue(42, to: To.Any);

        Restart(Office);

        Fails(MeshErrors.NetworkChanged, () => AwaitReceipt(sale));
        Assert.Equal(new("other", 1), Assert.Single(Office.Mesh.GetStatus().WaitingInOtherNetworks));
    }

    [Fact]
    public void Subscription_reports_the_former_documents_as_deleted_and_then_those_on_the_disk()
    {
        World.Run(() => Storage.StoreAsync("plan", 1, Shared));
        List<string> changes = [];
        _ = World.Begin(() => CollectAsync(changes));

        Switch("family");
        World.Run(() => Storage.StoreAsync("milk", 1, Shared));
        Switch("fleet");

        Assert.Equal(["-plan", "+milk", "-milk", "+plan"], changes);
    }

    [Fact]
    public void Subscription_that_begins_just_after_a_switch_learns_no_name_of_the_former_network()
    {
        World.Run(() => Storage.StoreAsync("plan", 1, Shared));
        World.Run(() => Office.Mesh.DisconnectAsync());
        List<string> changes = [];

        World.Run(() =>
        {
            Office.Mesh.SetNetworkName("family");
            _ = CollectAsync(changes);
            return Storage.StoreAsync("milk", 1, Shared);
        });
        Pass(1);

        Assert.Equal(["+milk"], changes);
    }

    [Fact]
    public void Write_that_precedes_a_switch_completes_but_an_update_does_not_continue_in_the_new_network()
    {
        Office.State!.Disk.Latency = TimeSpan.FromMilliseconds(100);
        World.Run(() => Office.Mesh.DisconnectAsync());
        Task write = World.Begin(() => Storage.StoreAsync("plan", 1, Shared)), update = World.Begin(() => Storage.UpdateAsync("budget", _ => 1, Shared));

        Office.Mesh.SetNetworkName("family");
        Pass(5);

        Assert.Equal(("ok", MeshErrors.NetworkChanged), (OutcomeOf(write), OutcomeOf(update)));
        Assert.Empty(World.Run(() => Storage.ListAsync()).Documents);
    }

    [Fact]
    public void Record_subscription_reports_what_a_read_gives_after_each_switch()
    {
        List<int?> values = [];
        World.Run(() => Edge.Mesh.Dht.PutAsync("score", 1));
        World.Run(() => Office.Mesh.Dht.SubscribeAsync("score", change => values.Add(change.Value?.GetValue<int>())));
        Pass(1);

        Switch("other");
        World.Run(() => Edge.Mesh.Dht.PutAsync("score", 2));
        Switch("fleet");

        Assert.Equal((null, 2), (values[0], values[^1]));
    }

    private async Task CollectAsync(List<string> changes)
    {
        await foreach (DocumentChange change in Storage.SubscribeAsync())
            changes.Add((change.IsDeleted ? "-" : "+") + change.Name);
    }
}
