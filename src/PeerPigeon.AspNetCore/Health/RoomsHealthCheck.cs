using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Combines the checks of many meshes in one short result. One failing room must not take the others out of service.</summary>
/// <param name="declared">The meshes whose failure fails the check.</param>
/// <param name="rooms">The rooms, which only degrade it, unless the host has no declared mesh and all its rooms are isolated.</param>
/// <param name="checkOf">Creates the check of one mesh.</param>
internal sealed class RoomsHealthCheck(IPeerPigeonMesh[] declared, IReadOnlyList<MeshHandle> rooms, Func<IPeerPigeonMesh, IHealthCheck> checkOf)
    : IHealthCheck
{
    private const int MaxNamed = 10;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        IEnumerable<IPeerPigeonMesh> meshes = declared.Concat(rooms.Select(room => room.Mesh));
        HealthCheckResult[] results = await Task.WhenAll(meshes.Select(mesh => checkOf(mesh).CheckHealthAsync(context, cancellationToken)));
        HealthCheckResult own = results.Take(declared.Length)
            .DefaultIfEmpty(HealthCheckResult.Healthy($"open rooms: {rooms.Count}"))
            .MinBy(result => result.Status);
        if (rooms.Count == 0)
            return own;

        string[] troubles = [.. rooms.Zip(results.Skip(declared.Length), (room, result) => (Room: room, Result: result))
            .Where(one => one.Result.Status != HealthStatus.Healthy)
            .OrderBy(one => one.Result.Status)
            .Select(one => Describe(one.Room, one.Result))];
        Dictionary<string, object> data = new(own.Data, StringComparer.Ordinal) { ["rooms"] = rooms.Count, ["rooms.troubled"] = troubles.Length };
        if (troubles.Length == 0)
            return new(own.Status, own.Description, data: data);

        string summary = $"{troubles.Length} of {rooms.Count} rooms have trouble: {string.Join("; ", troubles.Take(MaxNamed))}";
        // Otherwise a rolling deployment with a wrong hub address would replace every working replica.
        bool haveAllFailed = Array.TrueForAll(results, result => result.Status == HealthStatus.Unhealthy);
        if (declared.Length == 0 && haveAllFailed && rooms.All(IsIsolated))
            return HealthCheckResult.Unhealthy(summary, data: data);

        return own.Status == HealthStatus.Healthy
            ? HealthCheckResult.Degraded(summary, data: data)
            : new HealthCheckResult(own.Status, $"{own.Description}. {summary}", data: data);
    }

    private static bool IsIsolated(MeshHandle room) => room.Mesh.GetStatus() is { IsActive: true, Connected: false, ConnectedCount: 0 };

    private static string Describe(MeshHandle room, HealthCheckResult result) =>
        room.Mesh.GetStatus() is { IsActive: true, Connected: false, SignalingUrl: { } hub }
            ? $"'{room.Name}': {result.Description} (no connection to the hub {hub.Scheme}://{hub.Authority})"
            : $"'{room.Name}': {result.Description}";
}
