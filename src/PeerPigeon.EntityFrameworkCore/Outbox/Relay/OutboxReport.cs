using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The numbers of an outbox's rows, and what needs an operator.</summary>
internal sealed record OutboxReport(int Messages, int Failed, int Failing, int Deferred, int OtherNetworks, Diagnosis[] Problems)
{
    public static OutboxReport Empty { get; } = new(0, 0, 0, 0, 0, []);

    public OutboxReport Plus(OutboxReport other) => new(
        Messages + other.Messages, Failed + other.Failed, Failing + other.Failing, Deferred + other.Deferred, OtherNetworks + other.OtherNetworks,
        [.. Problems, .. other.Problems]);

    public HealthCheckResult ToHealth()
    {
        Dictionary<string, object> data = new(StringComparer.Ordinal)
        {
            ["outbox.messages"] = Messages, ["outbox.failed"] = Failed, ["outbox.failing"] = Failing, ["outbox.deferred"] = Deferred,
            ["outbox.otherNetworks"] = OtherNetworks,
        };
        return Problems.Length > 0
            ? HealthCheckResult.Degraded(string.Join<Diagnosis>('\n', Problems), data: data)
            : HealthCheckResult.Healthy($"{Messages} outbox messages are waiting", data);
    }
}
