using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Finds what needs an operator, and reports it as a problem of the peer, so that the admins see it. It is thread-safe.</summary>
internal sealed class OutboxMonitor<TContext>(PeerPigeonMesh mesh, OutboxNetworks<TContext> networks)
    where TContext : DbContext
{
    // An error of the database cannot be saved in a row.
    private volatile string? _failure;

    public void OnFailed(Exception error)
    {
        string failure = _failure = $"the outbox cannot send: {error.GetBaseException().Message}; see log event 2200";
        mesh.ReportOutbox(typeof(TContext), [failure]);
    }

    public void OnSucceeded() => _failure = null;

    public async Task<HealthCheckResult> CheckAsync(TContext db, CancellationToken cancellationToken)
    {
        string network = mesh.OriginalNetworkName.WireName;
        IQueryable<OutboxMessage> all = db.AllRows<OutboxMessage>(), own = all.Where(row => row.Network == network);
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
        if ((networks.FindRefusal(mesh.OriginalNetworkName) ?? _failure) is { } stopped)
            problems.Add(stopped);
        if (failed > 0)
            problems.Add($"{failed} outbox messages have failed; retry or discard them. The first: {await FirstErrorAsync(OutboxState.Failed)}");
        if (failing > 0)
            problems.Add($"{failing} outbox messages keep failing; fix their receiver. The first: {await FirstErrorAsync(OutboxState.Enqueued)}");
        if (deferred > 0)
            problems.Add($"{deferred} outbox messages cannot be enqueued yet. The first: {await FirstErrorAsync(OutboxState.Pending)}");
        if (foreign > 0)
            problems.Add($"{foreign} outbox messages belong to another network; return there, or discard them");
        mesh.ReportOutbox(typeof(TContext), [.. problems]);
        return problems.Count > 0
            ? HealthCheckResult.Degraded(string.Join('\n', problems), data: data)
            : HealthCheckResult.Healthy($"{total} outbox messages are waiting", data);

        Task<string?> FirstErrorAsync(OutboxState state) => own.Where(row => row.State == state && row.Error != null)
            .OrderBy(row => row.Error!.EndsWith(OutboxRelay.UnknownReason)).ThenBy(row => row.Sequence)
            .Select(row => row.Error).FirstOrDefaultAsync(cancellationToken);
    }
}
