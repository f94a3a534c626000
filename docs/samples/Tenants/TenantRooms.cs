using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.EntityFrameworkCore;

namespace Tenants;

/// <summary>Gives each row of the tenant table a room with the shop's handlers.</summary>
internal sealed class TenantRooms(ShopDb db) : IRoomSource
{
    public async Task<IReadOnlyDictionary<string, MeshOptions>> ListAsync(CancellationToken cancellationToken) =>
        await db.Tenants.ToDictionaryAsync(tenant => tenant.Name, tenant => new MeshOptions { NetworkKey = tenant.NetworkKey }, cancellationToken);

    public Task SetUpAsync(MeshHandle room, CancellationToken cancellationToken)
    {
        room.AddHandler("orders", BookAsync);
        room.AddHandler("invoices", ChargeAsync);
        room.AddHandler("total", (TopicMessage<int> _, ShopDb shop, CancellationToken cancel) => shop.Bookings.SumAsync(one => one.Cents, cancel));
        Kitchen.AddHandlers(room);
        return Task.CompletedTask;
    }

    // One transaction has the booking, the receipt, and the key by which a repeated order is recognized.
    private static async Task BookAsync(
        TopicMessage<Order> order, MeshHandle room, ShopDb shop, MeshInbox<ShopDb> inbox, MeshOutbox<ShopDb> outbox, CancellationToken cancel)
    {
        await inbox.HandleAsync(shop, order, _ =>
        {
            shop.Bookings.Add(new Booking(room.Name, order.Value.Id, order.Value.Table, order.Value.Dish, order.Value.Cents));
            outbox.Add(shop, order.From, "receipts", new Receipt(room.Name, order.Value.Id));
            return Task.CompletedTask;
        }, cancel);
        await Kitchen.AnnounceAsync(room);
    }

    private static Task<bool> ChargeAsync(
        TopicMessage<Invoice> invoice, CurrentRoom room, ShopDb shop, MeshInbox<ShopDb> inbox, CancellationToken cancel) =>
        inbox.HandleAsync(shop, invoice, _ =>
        {
            shop.Charges.Add(new Charge(room.Name, invoice.Value.Cents));
            return Task.CompletedTask;
        }, cancel);
}
