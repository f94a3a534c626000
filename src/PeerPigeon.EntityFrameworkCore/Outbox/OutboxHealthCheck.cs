using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Reports the rows that need an operator. It finds them in the table, so every instance gives the same answer.</summary>
internal sealed class OutboxHealthCheck<TContext>(MeshOutbox<TContext> outbox, TContext db) : IHealthCheck
    where TContext : DbContext
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        string network = outbox.Mesh.OriginalNetworkName.WireName;
        IQueryable<OutboxMessage> all = db.Set<OutboxMessage>(), own = all.Where(row => row.Network == network);
        int total = await own.CountAsync(cancellationToken);
        int failed = await own.CountAsync(row => row.State == OutboxState.Failed, cancellationToken);
        int failing = await own.CountAsync(row => row.State == OutboxState.Enqueued && row.Error != null, cancellationToken);
        int deferred = await own.CountAsync(row => row.State == OutboxState.Pending && row.Error != null, cancellationToken);
        int foreign = await all.CountAsync(row => row.Network != network, cancellationToken);
        Dictionary<string, object> data = new(StringComparer.Ordinal)
        {
            ["outbox.messages"] = total, ["outbox.failed"] = failed, ["outbox.failing"] = failing, ["outbox.deferred"] = deferred,
            ["outbox.otherNetworks"] = foreign,
        };

        List<string> problems = [];
        if (outbox.Networks.FindRefusal(outbox.Mesh.OriginalNetworkName) is { } refusal)
            problems.Add(refusal);
        if (failed > 0)
            problems.Add($"{failed} outbox messages have failed; retry or discard them. The first: {await FirstErrorAsync(OutboxState.Failed)}");
        if (failing > 0)
            problems.Add($"{failing} outbox messages keep failing; fix their receiver. The first: {await FirstErrorAsync(OutboxState.Enqueued)}");
        if (deferred > 0)
            problems.Add($"{deferred} outbox messages cannot be enqueued yet. The first: {await FirstErrorAsync(OutboxState.Pending)}");
        if (foreign > 0)
            problems.Add($"{foreign} outbox messages belong to another network; return there, or discard them");
        return problems.Count > 0
            ? HealthCheckResult.Degraded(string.Join('\n', problems), data: data)
            : HealthCheckResult.Healthy($"{total} outbox messages are waiting", data);

        Task<string?> FirstErrorAsync(OutboxState state) => own.Where(row => row.State == state && row.Error != null)
            .OrderBy(row => row.Error!.EndsWith(OutboxRelay.UnknownReason)).ThenBy(row => row.Sequence)
            .Select(row => row.Error).FirstOrDefaultAsync(cancellationToken);
    }
}
