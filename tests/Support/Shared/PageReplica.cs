using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Security.Claims;
using System.Text.Encodings.Web;
using Akka.Hosting;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors;
using PeerPigeon.Hub;
using PeerPigeon.Transport;

namespace PeerPigeon.AspNetCore.Tests;

/// <summary>A web server with a gateway at <c>/pages</c>. A page's access token is its user's name, with an optional <c>@EXPIRY</c> in ms.</summary>
internal sealed class PageReplica : IAsyncDisposable, ILoggerProvider, ILogger
{
    public static readonly PageRights Everything = new() { Subscribe = [">"], Publish = [">"], Ask = [">"], Watch = [">"], Presence = true };

    private static readonly ConcurrentDictionary<string, string> Keys = new(StringComparer.Ordinal);

    private WebApplication _web = null!;
    private HubServer? _ownHub;

    public Func<ClaimsPrincipal, string, PageRights?> Grant { get; set; } = (_, _) => Everything;

    public PeerPigeonPagesOptions? Options { get; init; }

    /// <summary>The hub of its rooms. Without one, it starts its own.</summary>
    public string? Hub { get; init; }

    public Action<IServiceCollection>? AddServices { get; init; }

    public Action<AkkaConfigurationBuilder>? AddMeshes { get; init; }

    public Action<WebApplication, IEndpointConventionBuilder>? Map { get; init; }

    /// <summary>The host's log, from the level warning.</summary>
    public ConcurrentQueue<string> Warnings { get; } = [];

    public string Url => _web.Urls.First();

    public MeshRegistry Registry => _web.Services.GetRequiredService<MeshRegistry>();

    public static string KeyOf(string room) => Keys.GetOrAdd(room, _ => NetworkKey.Create().ToText());

    public async Task<PageReplica> StartAsync()
    {
        if (Hub is null)
            _ownHub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(this).SetMinimumLevel(LogLevel.Warning);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddAuthentication("test").AddScheme<AuthenticationSchemeOptions, TokenHandler>("test", configureOptions: null);
        builder.Services.AddPeerPigeon().AddAkka("backend", akka =>
        {
            akka.AddHocon("akka.loglevel = OFF\npeerpigeon.links = [direct]", HoconAddMode.Prepend);
            AddMeshes?.Invoke(akka);
        });
        AddServices?.Invoke(builder.Services);
        _web = builder.Build();
        IEndpointConventionBuilder gateway = _web.MapPeerPigeonPages("/pages", (user, room) => Grant(user, room), Options);
        Map?.Invoke(_web, gateway);
        await _web.StartAsync();
        return this;
    }

    /// <summary>Opens a private room, which is the same network at every replica.</summary>
    public Task<MeshHandle> OpenAsync(string room, Action<MeshHandle>? setUp = null)
    {
        MeshOptions options = new() { NetworkKey = KeyOf(room), SignalingUrl = new Uri(Hub ?? _ownHub!.Urls[0]), IsTemporary = true };
        return Registry.OpenAsync(room, options, setUp ?? (_ => { }));
    }

    public Task StopAsync() => _web.StopAsync();

    public async ValueTask DisposeAsync()
    {
        await _web.StopAsync();
        await _web.DisposeAsync();
        if (_ownHub is not null)
            await _ownHub.DisposeAsync();
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Warnings.Enqueue($"{eventId.Id} {formatter(state, exception)} {exception?.Message}");

    void IDisposable.Dispose()
    {
    }

    private sealed class TokenHandler(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync()
        {
            if (Request.Query["access_token"] is not [{ Length: > 0 } token])
                return Task.FromResult(AuthenticateResult.NoResult());

            string[] parts = token.Split('@');
            AuthenticationProperties properties = new();
            if (parts is [_, var expiry])
                properties.ExpiresUtc = DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(expiry, CultureInfo.InvariantCulture));
            ClaimsPrincipal user = new(new ClaimsIdentity([new Claim(ClaimTypes.Name, parts[0])], Scheme.Name));
            return Task.FromResult(AuthenticateResult.Success(new AuthenticationTicket(user, properties, Scheme.Name)));
        }
    }
}
