using System.Security.Claims;
using Akka.Hosting;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;
using PeerPigeon.Transport;

namespace PeerPigeon.AspNetCore.Tests.Services;

/// <summary>A member of a private network calls an application. Each route answers with the schemes that authenticated the request.</summary>
[Trait("Tier", "Commit")]
public sealed class MeshAuthenticationTests : IAsyncLifetime
{
    private const string Mesh = PeerPigeonHttpExtensions.AuthenticationScheme;

    private HubServer _hub = null!;
    private IHost _host = null!;

    public async Task InitializeAsync() => _hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });

    public async Task DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
        await _hub.DisposeAsync();
    }

    [Theory, InlineData("before"), InlineData("after"), InlineData("post-configure")]
    public async Task Only_scheme_of_the_application_stays_its_default(string order)
    {
        await StartAsync(
            before: services => _ = order == "before" ? services.AddAuthenticationCore(Login.Add) : null,
            after: services => _ = order == "after" ? services.AddAuthenticationCore(Login.Add)
                : order == "post-configure" ? services.PostConfigure<AuthenticationOptions>(Login.Add) : null);

        Assert.Equal(["200 ", "302 ", "302 ", "200 Login"], await GetAsync("open", "default", "default?password=wrong", "default?password=right"));
    }

    [Fact]
    public async Task Policy_can_name_the_mesh_or_combine_it_with_a_login()
    {
        await StartAsync(services => services.AddAuthenticationCore(Login.Add));

        Assert.Equal(
            ["200 PeerPigeon", "200 PeerPigeon", "302 ", "200 Login PeerPigeon"], await GetAsync("member", "either", "both", "both?password=right"));
    }

    // Without a default, ASP.NET Core cannot challenge, and fails the request as it does over TCP.
    [Theory, InlineData(null, "200 ", "500 "), InlineData("Login", "200 ", "302 "), InlineData(Mesh, "200 PeerPigeon", "200 PeerPigeon")]
    public async Task Application_with_several_schemes_chooses_the_default(string? chosen, string open, string guarded)
    {
        await StartAsync(services => services.AddAuthenticationCore(Login.Add).AddAuthenticationCore(options =>
        {
            options.AddScheme<Login>("Second", displayName: null);
            options.DefaultScheme = chosen;
        }));

        Assert.Equal([open, guarded, "200 PeerPigeon"], await GetAsync("open", "default", "member"));
    }

    [Theory, InlineData(false, "200 PeerPigeon"), InlineData(true, "302 ")]
    public async Task Without_UseAuthentication_the_member_is_the_user_only_if_there_is_no_login(bool hasLogin, string expected)
    {
        await StartAsync(services => _ = hasLogin ? services.AddAuthenticationCore(Login.Add) : null, usesAuthentication: false);

        Assert.Equal([expected], await GetAsync("default"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Member_of_an_open_network_is_not_authenticated(bool usesAuthentication)
    {
        await StartAsync(_ => { }, usesAuthentication: usesAuthentication, isPrivate: false);
        string caller = _host.Services.GetRequiredKeyedService<IPeerPigeonMesh>("caller").PeerId.ToString();

        Assert.Equal(["200 ", "401 ", "401 ", $"200 {caller}"], await GetAsync("open", "default", "member", "caller"));
    }

    private static string Schemes(ClaimsPrincipal user) =>
        string.Join(' ', user.Identities.Select(identity => identity.AuthenticationType).Order(StringComparer.Ordinal));

    private static void Map(IApplicationBuilder app) => app.UseRouting().UseAuthorization().UseEndpoints(routes =>
    {
        routes.MapGet("/open", Schemes);
        routes.MapGet("/caller", (HttpContext http) => http.Features.Get<ServiceStream>()?.Member.PeerId.ToString());
        routes.MapGet("/default", Schemes).RequireAuthorization();
        routes.MapGet("/member", Schemes).RequireAuthorization(policy => policy.AddAuthenticationSchemes(Mesh).RequireAuthenticatedUser());
        routes.MapGet("/either", Schemes).RequireAuthorization(policy => policy.AddAuthenticationSchemes("Login", Mesh).RequireAuthenticatedUser());
        routes.MapGet("/both", Schemes).RequireAuthorization(policy =>
            policy.AddAuthenticationSchemes("Login", Mesh).RequireAssertion(context => context.User.Identities.Count() == 2));
    });

    private async Task StartAsync(
        Action<IServiceCollection> before, Action<IServiceCollection>? after = null, bool usesAuthentication = true, bool isPrivate = true)
    {
        string? key = isPrivate ? NetworkKey.Create(new Random(1)).ToText() : null;
        void Join(MeshOptions mesh) =>
            (mesh.SetSecrets(key).NetworkName, mesh.AllowGlobalFallback, mesh.SignalingUrl) = ("team", false, new(_hub.Urls[0]));
        _host = await new HostBuilder()
            .ConfigureServices(services => services.AddRouting().AddAkka("test", akka => akka
                .AddHocon(HoconConfig.Parse("peerpigeon.links = [direct], akka.loglevel = OFF"), HoconAddMode.Prepend)
                .WithPeerPigeon(Join)
                .WithPeerPigeon("caller", Join)))
            .ConfigureWebHost(web => web.UseKestrel().ConfigureServices(before).ListenOnMesh("api")
                .ConfigureServices(services => after?.Invoke(services))
                .Configure(app => Map(usesAuthentication ? app.UseAuthentication() : app)))
            .StartAsync();
    }

    private async Task<string[]> GetAsync(params string[] paths)
    {
        IPeerPigeonMesh server = _host.Services.GetRequiredService<IPeerPigeonMesh>();
        IPeerPigeonMesh caller = _host.Services.GetRequiredKeyedService<IPeerPigeonMesh>("caller");
        await server.WaitUntilKnownAsync(caller.PeerId);
        using SocketsHttpHandler handler = new()
        {
            UseProxy = false, AllowAutoRedirect = false, ConnectCallback = async (_, cancel) => await caller.OpenAsync(server.PeerId, "api", cancel),
        };
        using HttpClient http = new(handler);
        return await Task.WhenAll(paths.Select(async path =>
        {
            using HttpResponseMessage response = await http.GetAsync(new Uri($"http://localhost/{path}"));
            return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
        }));
    }

    private sealed class Login : IAuthenticationHandler
    {
        private HttpContext _http = null!;

        public static void Add(AuthenticationOptions options) => options.AddScheme<Login>("Login", displayName: null);

        public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context) => Task.FromResult(_http = context);

        public Task<AuthenticateResult> AuthenticateAsync() => Task.FromResult((string?)_http.Request.Query["password"] switch
        {
            null => AuthenticateResult.NoResult(),
            "right" => AuthenticateResult.Success(new(new(new ClaimsIdentity("Login")), "Login")),
            _ => AuthenticateResult.Fail("wrong password"),
        });

        public Task ChallengeAsync(AuthenticationProperties? properties) => Results.Redirect("/login").ExecuteAsync(_http);

        public Task ForbidAsync(AuthenticationProperties? properties) => ChallengeAsync(properties);
    }
}
