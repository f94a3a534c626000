using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>
/// Authenticates a request as the member behind its connection, in a private or managed network. A change of roles applies to the next request.
/// </summary>
internal sealed class MeshAuthentication : IAuthenticationHandler
{
    private const string Scheme = PeerPigeonHttpExtensions.AuthenticationScheme;

    private HttpContext _http = null!;

    public static void Register(IServiceCollection services)
    {
        services.AddAuthenticationCore().AddAuthorization();
        services.TryAddTransient<IOptionsFactory<AuthenticationOptions>, SchemeRegistration>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IStartupFilter, DefaultUser>());
    }

    public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context) => Task.FromResult(_http = context);

    public Task<AuthenticateResult> AuthenticateAsync() => Task.FromResult(
        FindMemberStream(_http) is { } stream ? AuthenticateResult.Success(new(UserOf(stream), Scheme)) : AuthenticateResult.NoResult());

    public Task ChallengeAsync(AuthenticationProperties? properties) => RefuseAsync(StatusCodes.Status401Unauthorized);

    public Task ForbidAsync(AuthenticationProperties? properties) => RefuseAsync(StatusCodes.Status403Forbidden);

    // Anyone can join an open network with a new id, so membership there is no credential.
    private static ServiceStream? FindMemberStream(HttpContext http) =>
        http.Features.Get<ServiceStream>() is { Tunnel.Network.IsPrivate: true } stream ? stream : null;

    private static ClaimsPrincipal UserOf(ServiceStream stream) => new(new ClaimsIdentity(ClaimsOf(stream.Tunnel.Peer, stream.Access), Scheme));

    // Outside a managed network, a name is not proven.
    private static IEnumerable<Claim> ClaimsOf(PeerId member, RosterAccess? roster)
    {
        yield return new(ClaimTypes.NameIdentifier, member.ToString());
        if (roster?.NameOf(member) is { } name)
            yield return new(ClaimTypes.Name, name);
        foreach (string role in roster?.RolesOf(member) ?? [])
            yield return new(ClaimTypes.Role, role);
    }

    // Another scheme of the same policy may have answered already, for example with a redirect to its login page.
    private Task RefuseAsync(int status)
    {
        if (_http.Response is { HasStarted: false, StatusCode: StatusCodes.Status200OK })
            _http.Response.StatusCode = status;
        return Task.CompletedTask;
    }

    /// <summary>Adds the scheme after all of the application's. <c>PostConfigure</c> would depend on the order of registration.</summary>
    private sealed class SchemeRegistration(
        IEnumerable<IConfigureOptions<AuthenticationOptions>> setups,
        IEnumerable<IPostConfigureOptions<AuthenticationOptions>> postConfigures,
        IEnumerable<IValidateOptions<AuthenticationOptions>> validations)
        : OptionsFactory<AuthenticationOptions>(
            setups, postConfigures.Append(new PostConfigureOptions<AuthenticationOptions>(Options.DefaultName, AddScheme)), validations)
    {
        private static void AddScheme(AuthenticationOptions options)
        {
            // ASP.NET Core makes a host's only scheme its default, which a second scheme would undo.
            if (options.SchemeMap.Count == 1)
                options.DefaultScheme ??= options.SchemeMap.Keys.Single();
            if (!options.SchemeMap.ContainsKey(Scheme))
                options.AddScheme<MeshAuthentication>(Scheme, displayName: null);
        }
    }

    /// <summary>Sets the user if this scheme is the default, because only <c>WebApplication</c> adds <c>UseAuthentication</c> by itself.</summary>
    private sealed class DefaultUser(IAuthenticationSchemeProvider schemes) : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(async (http, inner) =>
        {
            if (FindMemberStream(http) is { } stream
                && (await schemes.GetDefaultAuthenticateSchemeAsync())?.HandlerType == typeof(MeshAuthentication))
            {
                http.User = UserOf(stream);
            }

            await inner(http);
        }));
    }
}
