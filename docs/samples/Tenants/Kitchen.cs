using System.Security.Claims;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;

namespace Tenants;

/// <summary>The kitchen display, on which guests follow their orders, and cooks mark them as ready.</summary>
internal static class Kitchen
{
    private const int MaxCooking = 200, MaxReady = 10;

    private static readonly PageRights Guest = new() { Subscribe = ["tickets.changed"], Ask = ["tickets.list"] };
    private static readonly PageRights Cook = Guest with { Ask = ["tickets.list", "tickets.ready"] };

    public static PageRights? RightsOf(ClaimsPrincipal user, string room)
    {
        if (!user.HasClaim(SignIn.TenantClaim, room))
            return null;
        return user.IsInRole(SignIn.CookRole) ? Cook : Guest;
    }

    public static void AddHandlers(MeshHandle room)
    {
        room.AddHandler("tickets.list", ListAsync);
        room.AddHandler("tickets.ready", MarkReadyAsync);
    }

    /// <summary>Makes the displays ask for the tickets again. Call it after the commit, or they could read the former state.</summary>
    /// <remarks>It cannot be cancelled, because the other displays need it also if the caller has gone.</remarks>
    public static Task AnnounceAsync(MeshHandle room) => room.Mesh.PublishAsync("tickets.changed", true, CancellationToken.None);

    // One query reads both lists, so that a ticket is in exactly one of them.
    private static Task<List<Ticket>> ListAsync(TopicMessage<object?> _, ShopDb shop, CancellationToken cancel)
    {
        IQueryable<Booking> cooking = shop.Bookings.Where(booking => booking.Cook == null).OrderBy(booking => booking.Id).Take(MaxCooking);
        IQueryable<Booking> ready = shop.Bookings.Where(booking => booking.Cook != null).OrderByDescending(booking => booking.Id).Take(MaxReady);
        return cooking.Concat(ready)
            .OrderBy(booking => booking.Id)
            .Select(booking => new Ticket(booking.Id, booking.Table, booking.Dish, booking.Cook))
            .ToListAsync(cancel);
    }

    // It is safe to repeat, because only the first cook is saved.
    private static async Task MarkReadyAsync(TopicMessage<long> ticket, MeshHandle room, ShopDb shop, CancellationToken cancel)
    {
        if (ticket.User is not { } cook)
        {
            ticket.Reject("only a cook's page can mark a ticket as ready");
            return;
        }

        await shop.Bookings
            .Where(booking => booking.Id == ticket.Value && booking.Cook == null)
            .ExecuteUpdateAsync(set => set.SetProperty(booking => booking.Cook, cook), cancel);
        await AnnounceAsync(room);
    }

    private sealed record Ticket(long Id, int Table, string Dish, string? Cook);
}
