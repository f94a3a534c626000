using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Adds liveness and readiness checks for a mesh to the host's health checks.</summary>
public static class PeerPigeonHealthChecks
{
    /// <summary>The tag of the check that fails when an actor stops responding.</summary>
    public const string LiveTag = "live";

    /// <summary>The tag of the check that fails when neither a hub nor a peer can be reached.</summary>
    public const string ReadyTag = "ready";

    /// <summary>
    /// Adds two checks: <c>peerpigeon-live</c>, tagged <see cref="LiveTag"/>, and <c>peerpigeon-ready</c>, tagged <see cref="ReadyTag"/>, which is
    /// degraded while the mesh has any of the problems of <see cref="IPeerPigeonMesh.GetProblems"/>, such as no server, a full disk or failed
    /// messages. Its data has the depth of the durable queues and, under <c>problems</c>, the text of any problems.
    /// </summary>
    /// <remarks>
    /// Without a name, the checks also cover the host's rooms. Readiness fails until the initial rooms have opened and caught up, or
    /// <see cref="MeshRoomsOptions.ReadyTimeout"/> has passed. Afterwards, a room's trouble only degrades it, unless the host has only rooms and none
    /// of them can reach a hub or a peer. In a host without a default mesh, the checks cover all declared meshes in its place.
    /// </remarks>
    /// <param name="builder">The host's health checks.</param>
    /// <param name="mesh">The name of the mesh, if the host has several; empty for the default mesh.</param>
    public static IHealthChecksBuilder AddPeerPigeon(this IHealthChecksBuilder builder, string mesh = MeshRegistry.DefaultName)
    {
        ArgumentNullException.ThrowIfNull(builder);
        string suffix = mesh.Length == 0 ? "" : $"-{mesh}";
        builder.Services.TryAddSingleton<InitialRooms>();
        builder.Services.TryAddSingleton(services => new StuckTurns(services.GetService<TimeProvider>() ?? TimeProvider.System));
        return builder
            .Add(new HealthCheckRegistration($"peerpigeon-live{suffix}", CreateLive, failureStatus: null, [LiveTag]))
            .Add(new HealthCheckRegistration($"peerpigeon-ready{suffix}", CreateReady, failureStatus: null, [ReadyTag]));

        IHealthCheck CreateLive(IServiceProvider services) => CheckOf(services, mesh, health => new Live(health), initial: null);

        IHealthCheck CreateReady(IServiceProvider services) =>
            CheckOf(services, mesh, health => new Ready(health), services.GetRequiredService<InitialRooms>());
    }

    private static IHealthCheck CheckOf(IServiceProvider services, string name, Func<MeshHealth, IHealthCheck> create, InitialRooms? initial)
    {
        MeshRegistry registry = services.GetRequiredService<MeshRegistry>();
        TimeProvider time = services.GetService<TimeProvider>() ?? TimeProvider.System;
        IHealthCheck Check(IPeerPigeonMesh mesh) => create(MeshHealth.Of(mesh, time));

        if (name != MeshRegistry.DefaultName)
            return Check(registry.Get(name));
        IEnumerable<string> declared = registry.Options.ContainsKey(name) ? [name] : registry.Options.Keys;
        return new RoomsHealthCheck([.. declared.Select(registry.Get)], registry, Check, initial)
        {
            Turns = initial is null ? null : services.GetRequiredService<StuckTurns>(),
        };
    }

    private sealed class Live(MeshHealth health) : IHealthCheck
    {
        public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
        {
            MeshVitality vitality = await health.LiveAsync().WaitAsync(cancellationToken);
            return vitality.IsAlive ? HealthCheckResult.Healthy(vitality.Detail) : new(context.Registration.FailureStatus, vitality.Detail);
        }
    }

    private sealed class Ready(MeshHealth health) : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
        {
            MeshReadiness ready = health.Ready();
            QueueHealthBody queues = health.Queues();
            string? problems = health.FindProblems() is [_, ..] all ? string.Join(". ", all) : null;
            // Other implementations of the mesh may report their storage losses only in the status.
            string? trouble = problems ?? ready.Storage.Detail;
            var data = queues.ListFigures()
                .ToDictionary(figure => $"queue.{figure.Name}", figure => (object)(figure.Value ?? 0), StringComparer.Ordinal);
            if (problems is not null)
                data["problems"] = problems;      // the description of a failed check is only its state
            string state = ready.LacksDiscovery ? $"{ready.Detail} (no hub to connect to; set SignalingUrl or LanDiscovery)" : ready.Detail;
            return Task.FromResult(
                !ready.IsReady ? new(context.Registration.FailureStatus, state, data: data)
                : trouble is null ? HealthCheckResult.Healthy(ready.Detail, data)
                : HealthCheckResult.Degraded(trouble, data: data));
        }
    }
}
