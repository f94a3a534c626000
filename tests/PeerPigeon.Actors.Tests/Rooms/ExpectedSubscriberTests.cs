using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A publisher whose room starts empty while the service "billing" is stopped.</summary>
[Trait("Tier", "Commit")]
public sealed class ExpectedSubscriberTests : IAsyncLifetime
{
    private const string Paid = "order.paid";

    private readonly RealTimeWorld _world = new();
    private readonly TenantTable _tenants = TenantTable.Of("acme");
    private TenantReplica _publisher = null!;

    public async Task InitializeAsync()
    {
        _publisher = await TenantReplica.StartAsync(_world.AddMachine("ordering"), _tenants);
        (TenantReplica billing, IPeerPigeonMesh mesh) = await JoinAsync("billing", "acme");
        _ = Subscribe(mesh, "billing");
        await _world.WaitUntilAsync(async () => (await SubscribersOfAsync(_publisher.Registry.Get("acme"))).Length == 1);
        await billing.StopAsync();
    }

    public async Task DisposeAsync() => await _world.DisposeAsync();

    [Theory]
    [InlineData("globex")]
    [InlineData("acme")]
    public async Task New_tenant_or_new_key_keeps_events_for_the_stopped_service_and_does_not_announce_it(string tenant)
    {
        IPeerPigeonMesh room = await OpenWithNewKeyAsync(tenant);
        (_, IPeerPigeonMesh shipping) = await JoinAsync("shipping", tenant);
        Task<int> shipped = Subscribe(shipping, "shipping");
        await _world.WaitUntilAsync(async () => (await SubscribersOfAsync(room)).Contains("shipping"));

        await room.EnqueueAsync(To.Subscribers, Paid, 7, TimeSpan.FromDays(1));
        Assert.Equal(7, await shipped);
        Assert.Equal(["shipping"], await SubscribersOfAsync(shipping));

        (_, IPeerPigeonMesh billing) = await JoinAsync("billing-2", tenant);
        Assert.Equal(7, await Subscribe(billing, "billing"));
    }

    [Fact]
    public async Task Wrong_guess_is_a_backlog_that_can_be_deleted_for_good()
    {
        IPeerPigeonMesh room = await OpenWithNewKeyAsync("globex");
        await room.EnqueueAsync(To.Subscribers, Paid, 7, TimeSpan.FromDays(1));
        Assert.Contains((await room.Queue.GetUsageAsync()).Subscribers, subscriber => subscriber is { Name: "billing", Waiting: 1 });

        Assert.Equal([Paid], await room.Queue.DeleteSubscriberAsync("billing"));
        await _publisher.StopAsync();
        TenantReplica restarted = await TenantReplica.StartAsync(_publisher.Machine, _tenants);

        await restarted.Registry.Get("globex").EnqueueAsync(To.Subscribers, Paid, 8, TimeSpan.FromDays(1));
        Assert.Empty(await SubscribersOfAsync(restarted.Registry.Get("globex")));
        Assert.Equal(["billing"], await SubscribersOfAsync(restarted.Registry.Get("acme")));
    }

    private static async Task<string[]> SubscribersOfAsync(IPeerPigeonMesh mesh) =>
        [.. (await mesh.Queue.GetUsageAsync()).Subscribers.Select(subscriber => subscriber.Name)];

    /// <returns>The first event.</returns>
    private static Task<int> Subscribe(IPeerPigeonMesh mesh, string subscriber)
    {
        TaskCompletionSource<int> first = new(TaskCreationOptions.RunContinuationsAsynchronously);
        mesh.Handle<int, bool>(Paid, (value, _) => Task.FromResult(first.TrySetResult(value)), new ReceiveOptions { Subscriber = subscriber });
        return first.Task.WaitAsync(HostedNetwork.HangGuard);
    }

    private async Task<IPeerPigeonMesh> OpenWithNewKeyAsync(string tenant)
    {
        _tenants.Keys[tenant] = TenantTable.NewKey();
        await (_publisher.OpenRooms.Contains(tenant) ? _publisher.Registry.ReopenAsync(tenant) : _publisher.Registry.RefreshAsync());
        return _publisher.Registry.Get(tenant);
    }

    private async Task<(TenantReplica Host, IPeerPigeonMesh Mesh)> JoinAsync(string name, string tenant)
    {
        TenantReplica host = await TenantReplica.StartAsync(TenantReplica.WithoutVolume(_world, name), tenants: null);
        return (host, (await host.Registry.OpenAsync(tenant, new MeshOptions { NetworkKey = _tenants.Keys[tenant] })).Mesh);
    }
}
