using Microsoft.AspNetCore.Http;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The probes <c>/health/live</c> and <c>/health/ready</c>. Any caller gets the status, but only authorized ones get details.</summary>
internal sealed class HealthEndpoints(MeshHealth health, NodeAccess access)
{
    /// <summary>Checks that the peer's actors respond.</summary>
    public async Task LiveAsync(HttpContext http)
    {
        MeshVitality vitality = await health.LiveAsync();
        string status = vitality.IsAlive ? "live" : "wedged";
        string? detail = access.IsTrusted(http) ? vitality.Detail : null;
        await AnswerAsync(http, vitality.IsAlive, new LiveBody(status, detail));
    }

    /// <summary>Checks that a hub or a peer is reachable.</summary>
    public Task ReadyAsync(HttpContext http)
    {
        MeshReadiness ready = health.Ready();
        ReadyBody body = new(ready.IsReady ? "ready" : "waiting");
        return AnswerAsync(http, ready.IsReady, access.IsTrusted(http) ? WithDetails(body, ready) : body);
    }

    private static Task AnswerAsync(HttpContext http, bool isHealthy, IBody body) =>
        Problems.WriteJsonAsync(http, isHealthy ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable, body.ToJson());

    private static RosterHealthBody RosterOf(string? warning) => new(warning is null ? "ok" : "warning", warning);

    private ReadyBody WithDetails(ReadyBody body, MeshReadiness ready) => body with
    {
        Detail = ready.Detail,
        Hub = ready.HasHub,
        Links = ready.Links,
        Storage = new(ready.Storage.Status, ready.Storage.Detail),
        Queue = health.Queues(),
        Roster = health.IsManaged ? RosterOf(health.RosterWarning()) : null,
        Problems = PeerProblemBody.Of(health.FindProblems()),
    };
}
