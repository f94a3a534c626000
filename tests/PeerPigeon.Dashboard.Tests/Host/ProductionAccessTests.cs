using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Hub;

namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>A host outside Development, whose policy admits the requests that have the query <c>?operator</c>.</summary>
public sealed class ProductionAccessTests
{
    private const string Policy = "operators";

    [Theory, InlineData(true), InlineData(false)]
    public async Task Dashboard_without_a_credential_fails_the_start(bool isHubPage)
    {
        Action<WebApplication> map = isHubPage ? app => app.MapPeerPigeonHub() : app => app.MapPeerPigeonDashboard();

        InvalidOperationException refused = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(policy: null, map));

        Assert.StartsWith("the dashboard has no token", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Policy_guards_the_pages()
    {
        await using HubHost host = await StartAsync(Policy, app => app.MapPeerPigeonHub());

        Assert.Equal(HttpStatusCode.Unauthorized, (await host.GetAsync("/dashboard/hub")).Status);
        Assert.Equal(HttpStatusCode.OK, (await host.GetAsync("/dashboard/hub?operator")).Status);
    }

    [Fact]
    public async Task Policy_that_the_host_skips_admits_nobody()
    {
        await using HubHost host = await StartAsync(Policy, app => app.MapPeerPigeonHub().AllowAnonymous());

        Assert.Equal(HttpStatusCode.Forbidden, (await host.GetAsync("/dashboard/hub")).Status);
    }

    private static Task<HubHost> StartAsync(string? policy, Action<WebApplication> map) => HubHost.StartAsync(
        akka => akka.WithPeerPigeonHub(),
        services =>
        {
            services.AddPeerPigeonHub().AddPeerPigeonDashboard(page => page.AuthorizationPolicy = policy);
            services.AddAuthentication().AddBearerToken();
            services.AddAuthorizationBuilder().AddPolicy(
                Policy, rule => rule.RequireAssertion(context => ((HttpContext)context.Resource!).Request.Query.ContainsKey("operator")));
        },
        map, isProduction: true);
}
