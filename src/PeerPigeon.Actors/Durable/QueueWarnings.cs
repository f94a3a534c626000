using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Finds full quotas, dead letters, and messages whose addressee cannot appear.</summary>
internal sealed class QueueWarnings(
    QueueContext context, DurableOutbox outbox, DurableInbox inbox, HeldItems held, WorkLog log, FormerAddressees former)
{
    public Diagnosis?[] Find() => [OutgoingWarning(), StrandedWarning(), former.DescribeAbandoned(outbox.Table), RoleWarning()];

    private Diagnosis? OutgoingWarning()
    {
        string? shortage = outbox.Table.Quota.FindShortage() ?? inbox.Quota.FindShortage() ?? held.Quota.FindShortage();
        if (shortage is not null)
            return new(shortage, "pigeon queue shows what is waiting");
        int failed = outbox.Table.Failed + log.Consumers.All.Sum(consumer => consumer.Counts.Failed);
        return failed > 0
            ? new(
                $"{Plural.Of(failed, "durable message is a dead letter", "durable messages are dead letters")}, rejected or expired",
                "see pigeon queue list, and then retry or purge them")
            : null;
    }

    private Diagnosis? StrandedWarning() => outbox.Successions.FindStranded().FirstOrDefault() is { } queue
        ? new(
            $"{Plural.Of(queue.Counts.Waiting, "durable message waits", "durable messages wait")} for a machine whose name "
            + $"'{queue.Name}' now has another id",
            "if it was replaced, enqueue once with AcceptChangedId, and then retry the messages for that name (pigeon queue retry --to)")
        : null;

    private Diagnosis? RoleWarning()
    {
        if (context.Managed is not null)
            return null;
        string? role = log.Consumers.All.FirstOrDefault(consumer => consumer is { To.RequiredRole: not null, Counts.Waiting: > 0 })?.To.RequiredRole;
        return role is null ? null : UnmanagedRoles.Explain(role).WithPrefix("durable messages are waiting, but ");
    }
}
