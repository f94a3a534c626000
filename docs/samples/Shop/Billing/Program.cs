using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.EntityFrameworkCore;
using Shop;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.AddServiceDefaults<BillingDb>();
builder.Services.AddMeshInbox<BillingDb>(inbox => inbox.ConsumerName = "billing");
builder.Services.AddMeshHandler(OrderPlaced.Topic, OnOrderPlacedAsync, new ReceiveOptions { Subscriber = "billing" });

WebApplication app = builder.Build();
app.UseServiceDefaults<BillingDb>();
app.MapGet("/invoices", (BillingDb db, CancellationToken cancel) => db.Invoices.ToListAsync(cancel));
app.Run();

// If a replica is killed, the other one gets its events again. The inbox saves each event's key with the invoice, so none is billed twice.
static async Task OnOrderPlacedAsync(TopicMessage<OrderPlaced> message, BillingDb db, MeshInbox<BillingDb> inbox, CancellationToken cancel)
{
    Invoice invoice = new(message.Value.OrderId, message.Value.Price);
    await inbox.HandleAsync(db, message, async token => await db.Invoices.AddAsync(invoice, token), cancel);
}
