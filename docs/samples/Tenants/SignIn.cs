using System.Security.Claims;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.DataProtection;

namespace Tenants;

/// <summary>Signs users in through links that the administrator creates. Replace it with your identity provider.</summary>
internal static class SignIn
{
    public const string TenantClaim = "tenant", CookRole = "cook";

    private static readonly TimeSpan LinkLifetime = TimeSpan.FromMinutes(10), Shift = TimeSpan.FromHours(12);

    public static void AddSignIn(this IServiceCollection services)
    {
        services.AddAuthentication().AddCookie(cookies => cookies.SlidingExpiration = false);

        // Without shared keys, a replica could not read the cookie of another, and each deployment would sign everyone out.
        services.AddDataProtection().SetApplicationName("tenants").PersistKeysToDbContext<ShopDb>();
    }

    /// <summary>Replicas that start together would otherwise each create a key of their own.</summary>
    public static void CreateFirstKey(IServiceProvider services) => ProtectorOf(services.GetDataProtectionProvider()).Protect("");

    public static void MapSignIn(this WebApplication app) => app.MapGet("/sign-in", FollowLinkAsync);

    /// <param name="name">The tenant.</param>
    /// <param name="user">The user's name.</param>
    /// <param name="role">"cook", or any other for a guest.</param>
    /// <param name="lifetime">How long the sign-in lasts; by default one shift.</param>
    /// <param name="request">The administrator's request.</param>
    /// <param name="keys">The replicas' keys.</param>
    public static string CreateLink(string name, string user, string role, TimeSpan? lifetime, HttpRequest request, IDataProtectionProvider keys)
    {
        string token = ProtectorOf(keys).Protect(JsonSerializer.Serialize(new Link(name, user, role, lifetime ?? Shift)), LinkLifetime);
        return $"{request.Scheme}://{request.Host}/sign-in?token={token}\n";
    }

    private static ITimeLimitedDataProtector ProtectorOf(IDataProtectionProvider keys) => keys.CreateProtector("links").ToTimeLimitedDataProtector();

    private static async Task<IResult> FollowLinkAsync(string token, HttpContext http, IDataProtectionProvider keys, TimeProvider time)
    {
        Link link;
        try
        {
            link = JsonSerializer.Deserialize<Link>(ProtectorOf(keys).Unprotect(token))!;
        }
        catch (CryptographicException)
        {
            return Results.Text("This link is invalid or has expired. Ask for a new one.", statusCode: StatusCodes.Status401Unauthorized);
        }

        Claim[] claims = [new(ClaimTypes.Name, link.User), new(ClaimTypes.Role, link.Role), new(TenantClaim, link.Tenant)];
        AuthenticationProperties cookie = new() { IsPersistent = true, ExpiresUtc = time.GetUtcNow() + link.Lifetime };
        await http.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity(claims, "link")), cookie);

        // The role in the address only hides the buttons. The gateway decides what the page may do.
        return Results.Redirect($"/kitchen.html?tenant={Uri.EscapeDataString(link.Tenant)}&role={Uri.EscapeDataString(link.Role)}");
    }

    private sealed record Link(string Tenant, string User, string Role, TimeSpan Lifetime);
}
