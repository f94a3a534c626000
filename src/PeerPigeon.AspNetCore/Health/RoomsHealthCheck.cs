using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Combines the checks of many meshes in one short result. One failing room must not take the others out of service.</summary>
/// <param name="declared">The meshes whose failure fails the check.</param>
/// <param name="registry">Has the rooms, which only degrade it, unless the host has no declared mesh and all its rooms are isolated.</param>
/// <param name="checkOf">Creates the check of one mesh.</param>
/// <param name="initial">Fails the check until the initial rooms can serve; null for the liveness check.</param>
internal sealed class RoomsHealthCheck(
    IPeerPigeonMesh[] declared, MeshRegistry registry, Func<IPeerPigeonMesh, IHealthCheck> checkOf, InitialRooms? initial) : IHealthCheck
{
    public const int MaxNamed = 10;

    /// <summary>Null for the liveness check.</summary>
    public StuckTurns? Turns { get; init; }

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        HealthCheckResult result = await CombineAsync(context, cancellationToken);
        bool isFailing = result.Status == HealthStatus.Unhealthy;
        if (isFailing || initial?.FindWait(registry) is not { } wait)
            return result;

        string description = result.Status == HealthStatus.Healthy ? wait : $"{wait}. {result.Description}";
        return new HealthCheckResult(context.Registration.FailureStatus, description, data: result.Data);
    }

    private async Task<HealthCheckResult> CombineAsync(HealthCheckContext context, CancellationToken cancellationToken)
    {
        IReadOnlyList<MeshHandle> rooms = registry.Rooms;
        IEnumerable<IPeerPigeonMesh> meshes = declared.Concat(rooms.Select(room => room.Mesh));
        HealthCheckResult[] results = await Task.WhenAll(meshes.Select(mesh => checkOf(mesh).CheckHealthAsync(context, cancellationToken)));
        HealthCheckResult own = results.Take(declared.Length)
            .DefaultIfEmpty(HealthCheckResult.Healthy($"open rooms: {rooms.Count}"))
            .MinBy(result => result.Status);
        IReadOnlyList<MeshRegistry.Problem> problems = initial is null ? [] : registry.GetProblems();
        if (rooms.Count == 0 && problems.Count == 0)
            return own;

        Trouble[] troubles = FindTroubles(rooms, results[declared.Length..], problems);
        int total = rooms.Select(room => room.Name).Union(troubles.Select(trouble => trouble.Room), StringComparer.Ordinal).Count();
        Dictionary<string, object> data = new(own.Data, StringComparer.Ordinal) { ["rooms"] = total, ["rooms.troubled"] = troubles.Length };
        List<string> parts = [.. problems.Where(problem => problem.Room is null).Select(problem => problem.ToString())];
        if (Turns?.Describe(rooms) is { } stuck)
            parts.Add(stuck);
        if (troubles.Length > 0)
            parts.Add($"{troubles.Length} of {total} rooms have trouble: {string.Join("; ", troubles.Take(MaxNamed))}");
        if (parts.Count == 0)
            return new HealthCheckResult(own.Status, own.Description, data: data);

        // Otherwise a rolling deployment with a wrong or missing hub address would replace every working replica.
        string summary = string.Join(". ", parts);
        bool haveAllFailed = results.Length > 0 && Array.TrueForAll(results, result => result.Status == HealthStatus.Unhealthy);
        if (declared.Length == 0 && haveAllFailed && AreIsolated(rooms))
            return HealthCheckResult.Unhealthy(summary, data: data);

        return own.Status == HealthStatus.Healthy
            ? HealthCheckResult.Degraded(summary, data: data)
            : new HealthCheckResult(own.Status, $"{own.Description}. {summary}", data: data);
    }

    /// <returns>One for each troubled room, the most urgent first.</returns>
    private Trouble[] FindTroubles(IReadOnlyList<MeshHandle> rooms, HealthCheckResult[] results, IReadOnlyList<MeshRegistry.Problem> problems)
    {
        IEnumerable<Trouble> listed = problems.Where(problem => problem.Room is not null)
            .Select(problem => new Trouble(problem.Room!, HealthStatus.Unhealthy, problem.ToString()));
        IEnumerable<Trouble> open = rooms.Zip(results, FindTrouble).OfType<Trouble>();
        return [.. listed.Concat(open).OrderBy(trouble => trouble.Status).DistinctBy(trouble => trouble.Room, StringComparer.Ordinal)];
    }

    private Trouble? FindTrouble(MeshHandle room, HealthCheckResult result)
    {
        if (result.Status != HealthStatus.Healthy)
            return new Trouble(room.Name, result.Status, Describe(room, result));
        return initial is not null && InitialRooms.HasTimedOut(room)
            ? new Trouble(room.Name, HealthStatus.Degraded, "it may lack documents, because no member answered within storage.catch-up-timeout")
            : null;
    }

    // A room that the application keeps disconnected shows neither that the host can reach others, nor that it cannot.
    private static bool AreIsolated(IReadOnlyList<MeshHandle> rooms)
    {
        MeshStatus[] wanted = [.. rooms.Select(room => room.Mesh.GetStatus()).Where(status => status.IsActive || status.LacksDiscovery)];
        return wanted.Length > 0 && Array.TrueForAll(wanted, status => status is { Connected: false, ConnectedCount: 0 });
    }

    private static string? Describe(MeshHandle room, HealthCheckResult result) =>
        room.Mesh.GetStatus() is { IsActive: true, Connected: false, SignalingUrl: { } hub }
            ? $"{result.Description} (no connection to the hub {hub.Scheme}://{hub.Authority})"
            : result.Description;

    private sealed record Trouble(string Room, HealthStatus Status, string? Description)
    {
        public override string ToString() => $"'{Room}': {Description}";
    }
}
