using System.Net;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>A user's service that embeds a hub.</summary>
internal sealed class HubHost : IAsyncDisposable
{
    private readonly WebApplication _service;
    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false });

    private HubHost(WebApplication service) => _service = service;

    public string Url => _service.Urls.First();

    public IServiceProvider Services => _service.Services;

    public static async Task<HubHost> StartAsync(
        Action<AkkaConfigurationBuilder> akka, Action<IServiceCollection> services, Action<WebApplication> map, bool isProduction = false)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { EnvironmentName = isProduction ? Environments.Production : Environments.Development });
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddAkka("hub", akka);
        services(builder.Services);
        WebApplication service = builder.Build();
        map(service);
        await service.StartAsync();
        return new(service);
    }

    public async Task<(HttpStatusCode Status, string? Location, string Text)> GetAsync(string path)
    {
        using HttpResponseMessage answer = await _http.GetAsync(new Uri(Url + path));
        return (answer.StatusCode, answer.Headers.Location?.OriginalString, await answer.Content.ReadAsStringAsync());
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        using (CancellationTokenSource timeout = new(TimeSpan.FromSeconds(3)))
            await _service.StopAsync(timeout.Token);
        await _service.DisposeAsync();
    }
}
