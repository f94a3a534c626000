using System.Collections.Concurrent;
using System.Globalization;
using PeerPigeon.Actors;
using Xunit.Abstractions;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Three replicas with default options are replaced, while one subscriber is absent and another replays.</summary>
/// <remarks><c>PIGEON_TENANTS</c> sets the number of tenants (20), and <c>PIGEON_BACKLOG</c> the absent subscriber's events (5,000).</remarks>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class BacklogDeploymentTests(Postgres postgres, ITestOutputHelper output) : RoomSpec(postgres)
{
    private const string Archived = "order.archived";

    private const int ReplicaCount = 3, PastOrders = 1000, SearchOffset = 1_000_000;

    private static readonly TimeSpan OrderInterval = TimeSpan.FromMilliseconds(100), LongGuard = 5 * HangGuard;

    private readonly ConcurrentDictionary<int, (string Room, TimeSpan Wait)> _billed = [];

    private volatile Backend[] _replicas = [];

    [Theory, OnPostgres]
    public async Task Each_order_is_booked_once_by_each_subscriber(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        Tenant[] tenants = [.. Enumerable.Range(0, Setting("PIGEON_TENANTS", 20)).Select(number => AddTenant($"tenant-{number}", shared))];
        Tenant busy = tenants[0];
        int backlog = Setting("PIGEON_BACKLOG", 5000);
        for (var i = 0; i < ReplicaCount; i++)
            _replicas = [.. _replicas, await StartReplicaAsync(tenants, hasSearch: false)];
        output.WriteLine($"{DateTime.UtcNow:T} the replicas run");
        await FillAsync(busy, backlog);
        output.WriteLine($"{DateTime.UtcNow:T} the backlog is saved");
        await QueueOf(busy).ReplayAsync("search", DateTimeOffset.UnixEpoch);

        using CancellationTokenSource deployed = new();
        Task<int> ordering = Task.Run(() => OrderAsync(tenants, deployed.Token));
        for (var i = 0; i < ReplicaCount; i++)
        {
            Backend oldest = _replicas[0];
            _replicas = [.. _replicas[1..], await StartReplicaAsync(tenants, hasSearch: true)];

            // The oldest replica gets no more orders, and needs time to finish saving its last one.
            await Task.Delay(10 * OrderInterval);
            await oldest.Machine.StopAsync();
        }

        await deployed.CancelAsync();
        int orders = await ordering;
        output.WriteLine($"{DateTime.UtcNow:T} the replicas are replaced");
        await World.WaitUntilAsync(() => shared.Use(db => !db.Set<ReplayRow>().Any() && db.Set<DeliveryRow>().Count() == backlog), LongGuard);
        await UntilAsync(() => shared.Booked.Count(number => number < SearchOffset) == orders);

        int[] booked = shared.Booked;
        int[] ofBusy = [.. Enumerable.Range(0, orders).Where(number => TenantOf(number, tenants) == busy)];
        Assert.Equal(booked.Length, booked.Distinct().Count());
        Assert.All(_billed, order => Assert.Equal(TenantOf(order.Key, tenants).Name, order.Value.Room));
        await UntilAsync(() => !ofBusy.Select(number => number + SearchOffset).Except(shared.Booked).Any());
        Assert.Equal(ofBusy, shared.Booked.Select(number => number - SearchOffset).Intersect(ofBusy));
        output.WriteLine($"{DateTime.UtcNow:T} the replay has ended");
        Report("the tenant with the backlog", order => order.Room == busy.Name);
        Report("the other tenants", order => order.Room != busy.Name);
    }

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    // Every other live order belongs to the first tenant.
    private static Tenant TenantOf(int order, Tenant[] tenants) => tenants[order < PastOrders || order % 2 == 0 ? 0 : order / 2 % tenants.Length];

    private static Task<int> PublishAsync(Backend replica, Tenant tenant, string topic, IEnumerable<int> numbers) =>
        replica.UseAsync(tenant, (outbox, db) =>
        {
            foreach (int number in numbers)
                outbox.Add(db, To.Subscribers, topic, number, new CallOptions { OrderingKey = topic });
            return db.SaveChangesAsync();
        });

    private static Task<bool> BookAsync(TopicMessage<int> order, Store db, MeshInbox<Store> inbox, int offset) =>
        inbox.HandleAsync(db, order, token => db.AddAsync(new Booking(order.Value + offset), token).AsTask());

    private IPeerPigeonMesh MeshOf(Tenant tenant) => _replicas[^1].Rooms.Get(tenant.Name);

    private IMeshQueue QueueOf(Tenant tenant) => MeshOf(tenant).Queue;

    private async Task<Backend> StartReplicaAsync(Tenant[] tenants, bool hasSearch)
    {
        Backend replica = AddBackend();
        replica.ConfigureOutbox = outbox => outbox.KeepEvents = TimeSpan.FromDays(30);
        replica.SetUp = room =>
        {
            room.AddHandler(Site.Paid, BillAsync, new ReceiveOptions { Subscriber = "billing" });
            if (hasSearch)
                room.AddHandler(Site.Paid, IndexAsync, new ReceiveOptions { Subscriber = "search" });
        };
        await replica.StartAsync();
        foreach (Tenant tenant in tenants)
            await replica.OpenAsync(tenant);
        await Task.WhenAll(replica.Rooms.Rooms.Select(room => room.Mesh.Queue.WaitUntilSubscribedAsync())).WaitAsync(HangGuard);
        return replica;

        static Task<bool> IndexAsync(TopicMessage<int> order, Store db, MeshInbox<Store> inbox) => BookAsync(order, db, inbox, SearchOffset);
    }

    private Task<bool> BillAsync(TopicMessage<int> order, CurrentRoom room, Store db, MeshInbox<Store> inbox)
    {
        _billed.TryAdd(order.Value, (room.Name, DateTimeOffset.UtcNow - order.CreatedAt!.Value));
        return BookAsync(order, db, inbox, offset: 0);
    }

    /// <summary>Saves the past orders, and the backlog of a subscriber that has stopped.</summary>
    private async Task FillAsync(Tenant tenant, int backlog)
    {
        await using (MeshOf(tenant).Handle<int, int>(Archived, (number, _) => Task.FromResult(number), new() { Subscriber = "archive" }))
            await QueueOf(tenant).WaitUntilSubscribedAsync().WaitAsync(HangGuard);
        await PublishAsync(_replicas[^1], tenant, Site.Paid, Enumerable.Range(0, PastOrders));
        foreach (int[] page in Enumerable.Range(0, backlog).Chunk(1000))
            await PublishAsync(_replicas[^1], tenant, Archived, page);
        await World.WaitUntilAsync(
            () => _billed.Count == PastOrders && tenant.Database.Use(db => db.Set<DeliveryRow>().Count()) == backlog, LongGuard);

        // A real backlog grows for hours, during which the server does this by itself.
        tenant.Database.Execute("VACUUM ANALYZE");
    }

    /// <returns>The number of all orders.</returns>
    private async Task<int> OrderAsync(Tenant[] tenants, CancellationToken stop)
    {
        int order = PastOrders;
        for (; !stop.IsCancellationRequested; order++)
        {
            await PublishAsync(_replicas[order % ReplicaCount], TenantOf(order, tenants), Site.Paid, [order]);

            // This sets the rate of the load. No assertion depends on it.
            await Task.Delay(OrderInterval, CancellationToken.None);
        }

        return order;
    }

    private void Report(string title, Func<(string Room, TimeSpan Wait), bool> isMeant)
    {
        double[] waits =
            [.. _billed.Where(order => order.Key >= PastOrders && isMeant(order.Value)).Select(order => order.Value.Wait.TotalSeconds).Order()];
        output.WriteLine($"{title}: {waits.Length} orders wait {waits[waits.Length / 2]:0.00} s for billing (median), at most {waits[^1]:0.0} s");
    }
}
