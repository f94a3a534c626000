using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.EntityFrameworkCore;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace Tenants;

/// <summary>The scenario: two replicas as they are deployed, their database, and a till for each of two tenants.</summary>
internal sealed class Restaurants(ScenarioRun run, Bug bug)
{
    private readonly TestDatabase _database = run.World.AddDatabase();

    public static void SetUp(ScenarioRun run, Bug bug)
    {
        Restaurants restaurants = new(run, bug);
        Tenant[] tenants = [new("acme", NetworkKey.Create(run.Random).ToText()), new("globex", NetworkKey.Create(run.Random).ToText())];
        restaurants.CreateDatabase(tenants);
        restaurants.AddReplica("east");
        restaurants.AddReplica("west");
        Array.ForEach(tenants, restaurants.AddTill);
    }

    private void UseDatabase(DbContextOptionsBuilder options) => options.UseSqlite(_database.CreateConnection(), contextOwnsConnection: true);

    private T Query<T>(Func<ShopDb, T> query)
    {
        DbContextOptionsBuilder<ShopDb> options = new();
        UseDatabase(options);
        using ShopDb shop = new(options.Options, room: null!);
        return query(shop);
    }

    private void CreateDatabase(Tenant[] tenants) => Query(shop =>
    {
        shop.Database.EnsureCreated();
        shop.Tenants.AddRange(tenants);
        return shop.SaveChanges();
    });

    private void AddReplica(string name) => run.World.AddHost(name, builder =>
    {
        builder.Configuration.AddJsonFile("appsettings.json");
        builder.AddBackend(UseDatabase);
        if (bug == Bug.OutboxIsEmptiedAtStart)
            builder.Services.AddHostedService<OutboxCleaner>();
    });

    private void AddTill(Tenant tenant)
    {
        TestPeer till = run.World.AddPeer(options =>
        {
            options.Name = $"{tenant.Name}-till";
            options.NetworkName = tenant.Name;
            options.NetworkKey = tenant.NetworkKey;
            options.StatePath = "till";
        });

        int orders = 0;
        HashSet<string> sent = [], confirmed = [];
        till.OnStart(async peer =>
        {
            peer.Mesh.Handle<Receipt, bool>("receipts", (receipt, _) => Task.FromResult(confirmed.Add(receipt.OrderId)));
            while (!run.IsRecovering)
            {
                Order order = new($"{tenant.Name}-{++orders:D4}", Cents: orders, Table: run.Random.Next(Till.Tables));
                await SendAsync(peer.Mesh, order);
                sent.Add(order.Id);
                await Task.Delay(TimeSpan.FromSeconds(2), peer.Time);
            }
        });

        run.Eventually(
            $"every order of {tenant.Name} has a receipt", () => sent.IsSubsetOf(confirmed), () => string.Join(", ", sent.Except(confirmed)));
        run.Eventually($"{tenant.Name} has one booking for each receipt", () => confirmed.Order().SequenceEqual(BookedBy(tenant).Order()));
        run.Eventually($"the orders of each table of {tenant.Name} are booked in turn", () => IsInTurn(tenant));
        run.Eventually($"every order of {tenant.Name} is charged once", () => IsCharged(tenant));
        run.Sometimes("an order waits for the backend", () => sent.Count > confirmed.Count + 1);
    }

    private Task SendAsync(IPeerPigeonMesh till, Order order) => bug == Bug.OrderingKeyIsMissing
        ? till.EnqueueAsync(Backend.AnyReplica, "orders", order, TimeSpan.FromDays(7))
        : Till.SendAsync(till, order);

    private List<Booking> BookingsOf(Tenant tenant) =>
        Query(shop => shop.Bookings.IgnoreQueryFilters().Where(booking => booking.Tenant == tenant.Name).OrderBy(booking => booking.Id).ToList());

    private IEnumerable<string> BookedBy(Tenant tenant) => BookingsOf(tenant).Select(booking => booking.OrderId);

    private bool IsInTurn(Tenant tenant) => BookingsOf(tenant)
        .GroupBy(booking => booking.Table, booking => booking.OrderId)
        .All(table => table.SequenceEqual(table.Order()));

    private bool IsCharged(Tenant tenant) => BookingsOf(tenant).Sum(booking => booking.Cents)
        == Query(shop => shop.Charges.IgnoreQueryFilters().Where(charge => charge.Tenant == tenant.Name).Sum(charge => charge.Cents));

    private sealed class OutboxCleaner(IServiceScopeFactory scopes) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await using AsyncServiceScope scope = scopes.CreateAsyncScope();
            await scope.ServiceProvider.GetRequiredService<ShopDb>().Set<OutboxMessage>().ExecuteDeleteAsync(stoppingToken);
        }
    }
}
