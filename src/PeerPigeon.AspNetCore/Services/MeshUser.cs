using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Makes the member behind a connection the user of each of its requests, so that a change of roles applies to the next one.</summary>
internal sealed class MeshUser : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use((http, inner) =>
    {
        if (http.Features.Get<ServiceStream>() is { } stream)
            http.User = new(new ClaimsIdentity(ClaimsOf(stream.Tunnel.Peer, stream.Access), MeshAuthentication.Scheme));
        return inner(http);
    }));

    // Outside a managed network, a name is not proven.
    private static IEnumerable<Claim> ClaimsOf(PeerId member, RosterAccess? roster)
    {
        yield return new(ClaimTypes.NameIdentifier, member.ToString());
        if (roster?.NameOf(member) is { } name)
            yield return new(ClaimTypes.Name, name);
        foreach (string role in roster?.RolesOf(member) ?? [])
            yield return new(ClaimTypes.Role, role);
    }
}

/// <summary>Answers a failed authorization with 401 or 403, which ASP.NET Core cannot do without an authentication scheme.</summary>
internal sealed class MeshAuthentication : IAuthenticationHandler
{
    public const string Scheme = "PeerPigeon";

    private HttpContext _http = null!;

    /// <summary>A host's only scheme is its default, which a second one would undo.</summary>
    public static void AddIfOnlyScheme(AuthenticationOptions options)
    {
        if (!options.Schemes.Any())
            options.AddScheme<MeshAuthentication>(Scheme, displayName: null);
    }

    public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context) => Task.FromResult(_http = context);

    public Task<AuthenticateResult> AuthenticateAsync() => Task.FromResult(
        _http.User.Identity?.AuthenticationType == Scheme ? AuthenticateResult.Success(new(_http.User, Scheme)) : AuthenticateResult.NoResult());

    public Task ChallengeAsync(AuthenticationProperties? properties) =>
        Task.FromResult(_http.Response.StatusCode = StatusCodes.Status401Unauthorized);

    public Task ForbidAsync(AuthenticationProperties? properties) => Task.FromResult(_http.Response.StatusCode = StatusCodes.Status403Forbidden);
}
