using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Hub;

namespace PeerPigeon.AspNetCore.Tests.Api;

/// <summary>A host outside Development, whose policy admits the requests that have the query <c>?access_token</c>.</summary>
public sealed class ProductionAccessTests
{
    private const string Policy = "operators", Token = "a-token-for-this-test";

    [Theory, InlineData("the HTTP API"), InlineData("the newcomer endpoint")]
    public async Task Endpoint_without_a_credential_fails_the_start(string what)
    {
        Action<IEndpointRouteBuilder> map = what == "the HTTP API" ? app => app.MapPeerPigeonApi() : app => app.MapPeerPigeonNewcomers();

        InvalidOperationException refused = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(map));

        Assert.StartsWith($"{what} has no token in the environment 'Production'", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Policy_guards_every_route_except_the_probes()
    {
        await using ApiHost host = await StartAsync(app => app.MapPeerPigeonApi(new() { AuthorizationPolicy = Policy }));
        host.Http.DefaultRequestHeaders.Host = "shop.example";

        foreach (string path in (string[])["/api/status", "/api/unknown", "/metrics"])
            await host.SendAsync("GET", path, 401);
        await host.SendAsync("HEAD", "/api/status", 401);
        await host.SendAsync("GET", "/api/status?access_token", 200);
        Assert.Null((await host.SendAsync("GET", "/health/live", 200)).Body["detail"]);
    }

    [Fact]
    public async Task Caller_needs_both_the_policy_and_the_token_if_both_are_set()
    {
        await using ApiHost host = await StartAsync(app => app.MapPeerPigeonApi(new() { AuthorizationPolicy = Policy, Token = Token }));

        await host.SendAsync("GET", "/api/status?access_token", 401);
        host.Http.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        await host.SendAsync("GET", "/api/status", 401);
        await host.SendAsync("GET", "/api/status?access_token", 200);
    }

    [Fact]
    public async Task Policy_that_the_host_skips_admits_nobody()
    {
        await using ApiHost host = await StartAsync(
            app => app.MapGroup("").AllowAnonymous().MapPeerPigeonApi(new() { AuthorizationPolicy = Policy }));

        await host.SendAsync("GET", "/api/status", 403);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Conventions_apply_to_the_socket_beside_a_page_of_the_host(bool isHub)
    {
        await using ApiHost host = await StartAsync(app =>
        {
            app.MapGet("/", () => 1);
            (isHub ? app.MapPeerPigeonHub() : app.MapPeerPigeonNewcomers("/", new() { Everybody = true })).RequireAuthorization(Policy);
        });

        await host.SendAsync("GET", "/", 200);
        await host.SendAsync("GET", "/networks", isHub ? 401 : 404);
        host.Http.DefaultRequestHeaders.Upgrade.Add(new("websocket"));
        await host.SendAsync("GET", $"/?peerId={new string('a', 40)}", 401);
    }

    private static Task<ApiHost> StartAsync(Action<IEndpointRouteBuilder> map) => ApiHost.StartAsync(
        services =>
        {
            services.AddPeerPigeon(mesh => mesh.NetworkName = "team");
            services.AddAuthenticationCore(options => options.AddScheme<NoLogin>("none", displayName: null));
            services.AddAuthorizationBuilder().AddPolicy(
                Policy, policy => policy.RequireAssertion(context => ((HttpContext)context.Resource!).Request.Query.ContainsKey("access_token")));
        },
        map, isProduction: true);

    private sealed class NoLogin : IAuthenticationHandler
    {
        private HttpContext _http = null!;

        public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context) => Task.FromResult(_http = context);

        public Task<AuthenticateResult> AuthenticateAsync() => Task.FromResult(AuthenticateResult.NoResult());

        public Task ChallengeAsync(AuthenticationProperties? properties) => Results.Unauthorized().ExecuteAsync(_http);

        public Task ForbidAsync(AuthenticationProperties? properties) => ChallengeAsync(properties);
    }
}
