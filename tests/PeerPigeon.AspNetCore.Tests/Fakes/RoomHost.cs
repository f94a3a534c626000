using System.Security.Claims;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore.Tests.Fakes;

/// <summary>Starts a web host that has rooms. Its authentication takes the user's tenant from a header.</summary>
internal static class RoomHost
{
    public const string Token = "a-token-that-nobody-guesses";

    private const string TenantHeader = "X-Tenant";

    public static PeerPigeonApiOptions ForAll { get; } = new() { AuthorizeRoom = (_, _) => ValueTask.FromResult(true) };

    public static PeerPigeonApiOptions ForTenants { get; } = new()
    {
        AuthorizeRoom = (http, room) => ValueTask.FromResult(http.User.HasClaim("tenant", room)),
    };

    public static Task<ApiHost> StartAsync(PeerPigeonApiOptions? options, bool hasMesh = false, string settings = "") => ApiHost.StartAsync(
        services => services.AddPeerPigeonApiDescription().AddPeerPigeon().AddAkka("backend", akka =>
        {
            akka.AddHocon($"akka.loglevel = OFF\npeerpigeon.links = [direct]\n{settings}", HoconAddMode.Prepend);
            if (hasMesh)
                akka.WithPeerPigeon(mesh => mesh.NetworkName = "own");
        }),
        routes =>
        {
            ((IApplicationBuilder)routes).Use(Authenticate);
            routes.MapOpenApi();
            routes.MapPeerPigeonApi(options);
        });

    public static MeshRegistry Registry(this ApiHost host) => host.Services.GetRequiredService<MeshRegistry>();

    /// <summary>Opens a room that has no hub.</summary>
    public static Task<MeshHandle> OpenAsync(this ApiHost host, string name) =>
        host.Registry().OpenAsync(name, new MeshOptions { NetworkName = "offline", AllowGlobalFallback = false });

    public static void SignIn(this ApiHost host, string tenant)
    {
        host.Http.DefaultRequestHeaders.Remove(TenantHeader);
        host.Http.DefaultRequestHeaders.Add(TenantHeader, Uri.EscapeDataString(tenant));
    }

    public static string PathOf(string room) => $"/rooms/{Uri.EscapeDataString(room)}";

    private static Task Authenticate(HttpContext http, RequestDelegate next)
    {
        if (http.Request.Headers[TenantHeader] is [{ } tenant])
            http.User = new ClaimsPrincipal(new ClaimsIdentity([new Claim("tenant", Uri.UnescapeDataString(tenant))], "test"));
        return next(http);
    }
}
