using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.EntityFrameworkCore;
using Shop;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.AddServiceDefaults<ShippingDb>();
builder.Services.AddMeshInbox<ShippingDb>(inbox => inbox.ConsumerName = "shipping");
builder.Services.AddMeshHandler(OrderPlaced.Topic, OnOrderPlacedAsync, new ReceiveOptions { Subscriber = "shipping" });

WebApplication app = builder.Build();
app.UseServiceDefaults<ShippingDb>();
app.MapGet("/parcels", (ShippingDb db, CancellationToken cancel) => db.Parcels.ToListAsync(cancel));
app.Run();

// Shipping is a subscriber of its own, so it gets every event too, and neither waits for billing nor delays it.
static async Task OnOrderPlacedAsync(TopicMessage<OrderPlaced> message, ShippingDb db, MeshInbox<ShippingDb> inbox, CancellationToken cancel)
{
    Parcel parcel = new(message.Value.OrderId, message.Value.Item);
    await inbox.HandleAsync(db, message, async token => await db.Parcels.AddAsync(parcel, token), cancel);
}
