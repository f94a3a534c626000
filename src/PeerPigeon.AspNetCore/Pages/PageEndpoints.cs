using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.AspNetCore;

/// <summary>Maps a gateway on a SignalR instance of its own, which the host's hub filters, JSON options and backplane do not affect.</summary>
internal static class PageEndpoints
{
    // The topic, and the fields of SignalR's message.
    private const int MaxEnvelopeBytes = 8 * 1024;

    public static IEndpointConventionBuilder Map(IEndpointRouteBuilder host, string path, PageGateway gateway)
    {
        IHostApplicationLifetime lifetime = host.ServiceProvider.GetRequiredService<IHostApplicationLifetime>();
        ServiceProvider signalR = CreateSignalR(host.ServiceProvider, gateway, new DelayedLifetime(lifetime, gateway.Stopped));
        lifetime.ApplicationStopping.Register(() => _ = gateway.StopAsync());
        lifetime.ApplicationStopped.Register(signalR.Dispose);

        host.MapGet($"{path.TrimEnd('/')}/client.js", ClientModule.ServeAsync).AllowAnonymous().ExcludeFromDescription();

        // A group has its own data sources, so the host's other routes keep the host's services.
        RouteGroupBuilder group = host.MapGroup(path);
        new RoutesWithServices(group, signalR).MapHub<PageHub>("", Configure);
        return group.AddEndpointFilter(gateway.GuardAsync);
    }

    private static void Configure(HttpConnectionDispatcherOptions connections)
    {
        connections.Transports = HttpTransportType.WebSockets;
        connections.CloseOnAuthenticationExpiration = true;

        // The default of 10 seconds would disconnect a page that is receiving a large value on a slow line.
        connections.TransportSendTimeout = TimeSpan.FromSeconds(30);
    }

    private static ServiceProvider CreateSignalR(IServiceProvider host, PageGateway gateway, IHostApplicationLifetime lifetime)
    {
        ServiceCollection services = [];
        services.AddSingleton(gateway);
        services.AddSingleton(lifetime);
        services.AddSingleton(host.GetRequiredService<IMeterFactory>());
        services.AddSingleton(host.GetRequiredService<ILoggerFactory>());
        services.AddLogging();
        services.AddSingleton<HubLifetimeManager<PageHub>, PageHub.Connections>();
        services
            .AddSignalR(hub =>
            {
                hub.KeepAliveInterval = TimeSpan.FromSeconds(10);
                hub.MaximumReceiveMessageSize = gateway.Options.MaxValueBytes + MaxEnvelopeBytes;

                // By default, a slow request blocks the page's other calls.
                hub.MaximumParallelInvocationsPerClient = PageLimits.MaxCalls;
            })
            .AddJsonProtocol(json => PageMessage.Configure(json.PayloadSerializerOptions));
        return services.BuildServiceProvider();
    }

    private sealed class RoutesWithServices(IEndpointRouteBuilder routes, IServiceProvider services) : IEndpointRouteBuilder
    {
        public IServiceProvider ServiceProvider => services;

        public ICollection<EndpointDataSource> DataSources => routes.DataSources;

        public IApplicationBuilder CreateApplicationBuilder() => routes.CreateApplicationBuilder();
    }

    /// <summary>SignalR closes its connections as soon as the application stops, which would leave running requests unanswered.</summary>
    private sealed class DelayedLifetime(IHostApplicationLifetime host, CancellationToken stopping) : IHostApplicationLifetime
    {
        public CancellationToken ApplicationStarted => host.ApplicationStarted;

        public CancellationToken ApplicationStopping => stopping;

        public CancellationToken ApplicationStopped => host.ApplicationStopped;

        public void StopApplication() => host.StopApplication();
    }
}
