using System.Security.Cryptography;
using System.Text;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.Transport;

namespace Tenants;

/// <summary>The routes with which an administrator adds, inspects and deletes tenants.</summary>
internal static class TenantEndpoints
{
    public static void MapTenants(this WebApplication app, string adminToken)
    {
        RouteGroupBuilder tenant = app.MapGroup("/tenants/{name:regex(^[a-z0-9-]+$):maxlength(32)}");
        tenant.AddEndpointFilter(async (call, next) => HasToken(call.HttpContext, adminToken) ? await next(call) : Results.Unauthorized());
        tenant.MapPut("/", AddAsync);
        tenant.MapGet("/bookings", ListBookingsAsync);
        tenant.MapPost("/sign-in-links", SignIn.CreateLink);
        tenant.MapDelete("/", DeleteAsync);
    }

    /// <returns>The network key for the tenant's tills.</returns>
    private static async Task<string> AddAsync(string name, ShopDb db, MeshRegistry rooms)
    {
        Tenant tenant = await db.Tenants.FindAsync(name) ?? db.Add(new Tenant(name, NetworkKey.Create().ToText())).Entity;
        await db.SaveChangesAsync();
        await rooms.RefreshAsync();      // The other replicas notice it at their next read.
        return tenant.NetworkKey;
    }

    private static async Task<IResult> ListBookingsAsync(string name, CurrentRoom room, ShopDb db) =>
        room.TrySelect(name) ? Results.Ok(await db.Bookings.ToListAsync()) : Results.NotFound();

    private static async Task DeleteAsync(string name, ShopDb db, MeshRegistry rooms)
    {
        await db.Tenants.Where(tenant => tenant.Name == name).ExecuteDeleteAsync();      // and, by the foreign key, its other rows
        await rooms.DeleteAsync(name);
    }

    // Replace it with your own authorization.
    private static bool HasToken(HttpContext http, string token) => CryptographicOperations.FixedTimeEquals(
        Encoding.UTF8.GetBytes(http.Request.Headers.Authorization.ToString()), Encoding.UTF8.GetBytes($"Bearer {token}"));
}
