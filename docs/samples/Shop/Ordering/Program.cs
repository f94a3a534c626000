using PeerPigeon.Actors;
using PeerPigeon.EntityFrameworkCore;
using Shop;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.AddServiceDefaults<OrderingDb>();
builder.Services.AddMeshOutbox<OrderingDb>();
builder.Services.AddHealthChecks().AddMeshOutbox<OrderingDb>();

WebApplication app = builder.Build();
app.UseServiceDefaults<OrderingDb>();
app.MapPost("/orders", async (string item, decimal price, OrderingDb db, MeshOutbox<OrderingDb> outbox, CancellationToken cancel) =>
{
    Order order = new(Guid.CreateVersion7(), item, price);
    db.Orders.Add(order);

    // One transaction saves the order and its event, so neither exists without the other.
    outbox.Add(db, To.Subscribers, OrderPlaced.Topic, new OrderPlaced(order.Id, item, price));
    await db.SaveChangesAsync(cancel);
    return order;
});
app.Run();
