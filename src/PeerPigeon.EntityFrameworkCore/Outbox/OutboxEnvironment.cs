using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>What all parts of the outbox of one context type share.</summary>
internal sealed record OutboxEnvironment(Type ContextType, MeshOutboxOptions Options, TimeProvider Time, ILogger Logger)
{
    /// <summary>Creates the id of a message, which the mesh sees. A simulation draws it from its seed.</summary>
    public Func<Guid> NewId { get; init; } = Guid.NewGuid;

    public DbContext ContextOf(IServiceProvider scope) => (DbContext)scope.GetRequiredService(ContextType);

    /// <summary>Logs what is new in a change. The log gets the whole error, also if its column is too short.</summary>
    public void Log(RowChange change)
    {
        (RowHead row, OutboxState state, _, string? error) = change;
        if (state == OutboxState.Failed && row.State != state)
            Logger.OutboxMessageFailed(row.Id, row.Topic, error!);
        else if (error is not null && state == OutboxState.Enqueued && row.Error is null)
            Logger.OutboxMessageFailing(row.Id, row.Topic, error);
        else if (error is not null && state != OutboxState.Enqueued && CodeOf(error) != CodeOf(row.Error))
            Logger.OutboxMessageDeferred(row.Id, row.Topic, error);

        static string? CodeOf(string? error) => error?.Split(':', 2)[0];
    }
}
