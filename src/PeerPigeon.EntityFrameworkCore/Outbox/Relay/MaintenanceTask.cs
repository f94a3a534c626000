namespace PeerPigeon.EntityFrameworkCore;

/// <summary>A task of <see cref="Maintenance"/>.</summary>
/// <param name="Action">Completes the sentence "the outbox cannot".</param>
internal sealed record MaintenanceTask(string Action)
{
    public static MaintenanceTask StoreSubscribers { get; } = new("load or store its subscribers");

    public static MaintenanceTask ReleaseDueRows { get; } = new("release its scheduled messages");

    public static MaintenanceTask ApplyRequests { get; } = new("retry or discard messages");

    public static MaintenanceTask RecordOutcomes { get; } = new("record the outcomes of its messages");

    public static MaintenanceTask ReadWithdrawals { get; } = new("learn what other instances have retried or discarded");

    public static MaintenanceTask SweepQueue { get; } = new("withdraw what other instances have retried or discarded");

    public static MaintenanceTask FindProblems { get; } = new("search for failed and stalled messages");

    public static MaintenanceTask DeleteExpiredKeys { get; } = new("delete its expired deduplication keys");

    public static MaintenanceTask DeleteKeptEvents { get; } = new("delete the events that it has kept for long enough");

    public static MaintenanceTask ConvertFormerRows { get; } = new("convert the rows of an earlier version");

    public static MaintenanceTask SelectSubscribers { get; } = new("select the subscribers of its events");

    public static MaintenanceTask SendEvents { get; } = new("send its events");

    public static MaintenanceTask RecordEventOutcomes { get; } = new("record the outcomes of its events");

    public static MaintenanceTask ApplyEventRequests { get; } = new("retry or discard events");

    public static MaintenanceTask RepairEvents { get; } = new("check the deliveries of its events");

    public static MaintenanceTask Replay { get; } = new("replay events");

    public static MaintenanceTask FindReplays { get; } = new("look for replays");
}
