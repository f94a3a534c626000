using System.Net;
using System.Security.Claims;
using System.Text;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Hub.Tests;

/// <summary>A hub that uses ASP.NET Core's JWT bearer handler and authorization policies.</summary>
public sealed class JwtBearerTests
{
    private static readonly SymmetricSecurityKey Key = new(Encoding.ASCII.GetBytes("a key that nobody but these tests has"));
    private static readonly DateTime LongAgo = new(2001, 1, 1, 0, 0, 0, DateTimeKind.Utc), NotSoon = new(2200, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    [Fact]
    public async Task Valid_token_is_accepted_in_the_header_and_in_the_url()
    {
        await using HubServer hub = await StartAsync();
        await using HubClient peer = await HubClient.OpenAsync(hub, HubClient.Name(1), token: Token("player"));
        await using HubClient browser = await HubClient.OpenAsync(hub, HubClient.Name(2), query: $"access_token={Token("player")}&");
        await peer.ExpectAsync("connected");
        await browser.ExpectAsync("connected");
    }

    [Fact]
    public async Task Response_explains_why_a_token_is_invalid()
    {
        await using HubServer hub = await StartAsync();
        Refused none = await Refused.AskAsync(hub, HubClient.Name(1));
        Assert.Equal((HttpStatusCode.Unauthorized, "Bearer"), (none.Status, none.Challenge));

        Refused old = await Refused.AskAsync(hub, HubClient.Name(1), Token("player", expires: LongAgo.AddDays(1)));
        Assert.Equal(HttpStatusCode.Unauthorized, old.Status);
        Assert.Contains("The token expired at '01/02/2001", old.Reason, StringComparison.Ordinal);

        Refused stranger = await Refused.AskAsync(hub, HubClient.Name(1), Token("stranger"));
        Assert.Equal((HttpStatusCode.Forbidden, "not_admitted"), (stranger.Status, stranger.Code));
        Assert.Contains("policy 'hub'", stranger.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Refused_network_gives_an_error_and_the_client_stays_in_its_current_network()
    {
        await using HubServer hub = await StartAsync();
        await using HubClient client = await HubClient.OpenAsync(hub, HubClient.Name(1), token: Token("player", "den", "attic"));
        await client.AnnounceAsync("den");
        await client.SendAsync($$"""{"type":"announce","data":{"peerId":"{{client.Id}}"},"networkName":"cellar"}""");
        JObject error = await client.ExpectAsync("error");
        Assert.Equal("network_not_admitted", (string?)error["data"]!["reason"]);
        Assert.Contains("cellar is not for you", (string?)error["error"], StringComparison.Ordinal);
        Assert.Equal("den", (string?)(await client.PingAsync())["networkName"]);
        await client.AnnounceAsync("attic");
    }

    private static Task<HubServer> StartAsync() => TestHub.StartAsync(services: services =>
    {
        services.AddAuthentication(JwtBearerDefaults.AuthenticationScheme).AddJwtBearer(options =>
        {
            options.MapInboundClaims = false;
            options.TokenValidationParameters = new() { ValidateIssuer = false, ValidateAudience = false, IssuerSigningKey = Key };
        });
        services.AddAuthorizationBuilder()
            .AddPolicy("hub", policy => policy.RequireClaim("role", "player"))
            .AddPolicy("network", policy => policy.AddRequirements(new OwnNetworks()));
        services.AddSingleton<IAuthorizationHandler, OwnNetworks>();
        services.AddPeerPigeonHubPolicy("hub", "network");
    });

    private static string Token(string role, params string[] networks) => Token(role, NotSoon, networks);

    private static string Token(string role, DateTime expires, params string[] networks)
    {
        SecurityTokenDescriptor token = new()
        {
            Subject = new ClaimsIdentity([new("role", role), .. networks.Select(network => new Claim("network", network))]),
            NotBefore = LongAgo,
            IssuedAt = LongAgo,
            Expires = expires,
            SigningCredentials = new(Key, SecurityAlgorithms.HmacSha256),
        };
        return new JsonWebTokenHandler().CreateToken(token);
    }

    private sealed class OwnNetworks : AuthorizationHandler<OwnNetworks, HubNetworkVisit>, IAuthorizationRequirement
    {
        protected override Task HandleRequirementAsync(AuthorizationHandlerContext context, OwnNetworks requirement, HubNetworkVisit resource)
        {
            if (context.User.HasClaim("network", resource.Network.Value))
                context.Succeed(requirement);
            else
                context.Fail(new(this, $"{resource.Network} is not for you"));
            return Task.CompletedTask;
        }
    }
}
