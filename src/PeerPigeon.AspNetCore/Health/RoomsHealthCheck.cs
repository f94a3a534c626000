using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace PeerPigeon.AspNetCore;

/// <summary>Combines the checks of many meshes in one short result. One failing room must not take the others out of service.</summary>
/// <param name="main">The check of the default mesh, if the host has one.</param>
/// <param name="rooms">The checks of the rooms.</param>
internal sealed class RoomsHealthCheck(IHealthCheck? main, (string Name, IHealthCheck Check)[] rooms) : IHealthCheck
{
    private const int MaxNamed = 10;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        Task<HealthCheckResult[]> checking = Task.WhenAll(rooms.Select(room => room.Check.CheckHealthAsync(context, cancellationToken)));
        HealthCheckResult own = main is null
            ? HealthCheckResult.Healthy($"open rooms: {rooms.Length}")
            : await main.CheckHealthAsync(context, cancellationToken);
        HealthCheckResult[] results = await checking;
        if (rooms.Length == 0)
            return own;

        string[] troubles = [.. rooms.Zip(results, (room, result) => (room.Name, result.Status, result.Description))
            .Where(room => room.Status != HealthStatus.Healthy)
            .OrderBy(room => room.Status)
            .Select(room => $"'{room.Name}': {room.Description}")];
        Dictionary<string, object> data = new(own.Data, StringComparer.Ordinal) { ["rooms"] = rooms.Length, ["rooms.troubled"] = troubles.Length };
        if (troubles.Length == 0)
            return new(own.Status, own.Description, data: data);

        // A room that is catching up is reachable, and may be the first one of its host.
        bool hasFailed = main is null
            ? Array.TrueForAll(results, result => result is { Status: HealthStatus.Unhealthy, Description: not "syncing" })
            : own.Status == HealthStatus.Unhealthy;
        string summary = $"{troubles.Length} of {rooms.Length} rooms have trouble: {string.Join("; ", troubles.Take(MaxNamed))}";
        string description = own.Status == HealthStatus.Healthy ? summary : $"{own.Description}. {summary}";
        return new(hasFailed ? HealthStatus.Unhealthy : HealthStatus.Degraded, description, data: data);
    }
}
