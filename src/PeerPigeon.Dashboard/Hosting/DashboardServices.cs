using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Rooms;
using PeerPigeon.Dashboard.Rooms;
using PeerPigeon.Hub;

namespace PeerPigeon.Dashboard;

/// <summary>Registers the dashboard's services.</summary>
public static class DashboardServices
{
    /// <summary>
    /// Adds the dashboard's services, including Blazor's. Then call <see cref="DashboardEndpoints.MapPeerPigeonDashboard"/> to serve it. A hub needs
    /// only this call, because <see cref="HubEndpointExtensions.MapPeerPigeonHub"/> maps the page at <see cref="HubEndpointExtensions.PagePath"/>.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="configure">
    /// Sets the options. Outside Development, they need a token or an authorization policy. It can replace a <c>Token</c> or an
    /// <c>AuthorizationPolicy</c> that is already configured, but cannot clear one.
    /// </param>
    public static IServiceCollection AddPeerPigeonDashboard(this IServiceCollection services, Action<DashboardOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddRazorComponents().AddInteractiveServerComponents();
        services.TryAddSingleton(TimeProvider.System);
        services.Configure<DashboardOptions>(options =>
        {
            // A delegate that assigns a missing configuration value must not remove the login.
            string? token = options.Token;
            string? policy = options.AuthorizationPolicy;
            configure?.Invoke(options);
            options.Token ??= token;
            options.AuthorizationPolicy ??= policy;
        });
        services.AddSingleton(provider =>
        {
            DashboardOptions options = provider.GetRequiredService<IOptions<DashboardOptions>>().Value;
            options.Validate();
            return options;
        });
        services.AddSingleton(provider =>
        {
            DashboardOptions options = provider.GetRequiredService<DashboardOptions>();
            MeshRegistry? meshes = provider.GetService<MeshRegistry>();
            IPeerPigeonMesh? mesh = options.Mesh
                ?? (meshes is not null && meshes.TryGet(MeshRegistry.DefaultName, out IPeerPigeonMesh? own) ? own : null);
            ActorSystem? system = provider.GetService<ActorSystem>();
            return new DashboardState(
                options, mesh, () => provider.GetService<HubGate>() ?? (system is null ? null : HubExtension.Find(system)), system,
                provider.GetRequiredService<TimeProvider>())
            {
                Registry = options.Mesh is null ? meshes : null,
            };
        });
        services.TryAddSingleton<RoomStates>();
        services.AddSingleton<IRoomParticipant>(provider => provider.GetRequiredService<RoomStates>());
        services.TryAddScoped<RoomPermissions>();
        services.AddSingleton<IHubPage, DashboardHubPage>();
        return services;
    }
}
