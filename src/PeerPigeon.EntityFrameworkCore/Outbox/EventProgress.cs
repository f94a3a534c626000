using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Notes in the row of an event which subscribers have handled it.</summary>
/// <remarks>Otherwise each deployment would send the backlog of an absent subscriber to all the others again, ahead of their new events.</remarks>
internal static class EventProgress
{
    // Most rows are deleted by then, and need no update.
    private static readonly TimeSpan MinAge = TimeSpan.FromSeconds(5);

    public static bool IsWorthNoting(QueuedMessage? message, DateTimeOffset now) =>
        message is { HandledBy.Count: > 0 } && (message.State != QueueState.Waiting || now - message.EnqueuedAt >= MinAge);

    /// <param name="db">The context of the table.</param>
    /// <param name="handlers">The subscribers, by the id of the row.</param>
    /// <param name="cancel">Cancels the queries.</param>
    public static async Task NoteAsync(DbContext db, Dictionary<Guid, IReadOnlyList<string>> handlers, CancellationToken cancel)
    {
        if (handlers.Count == 0)
            return;
        Guid[] ids = [.. handlers.Keys];
        var rows = await db.AllRows<OutboxMessage>().Where(row => ids.Contains(row.Id))
            .Select(row => new { row.Id, row.Options }).ToListAsync(cancel);
        Dictionary<Guid, string> changed = [];
        foreach (var row in rows)
        {
            if (Extend(row.Options, handlers[row.Id]) is { } json && OutboxColumns.HasRoom<OutboxMessage>(db, nameof(OutboxMessage.Options), json))
                changed[row.Id] = json;
        }

        if (changed.Count > 0)
            await db.Database.CreateExecutionStrategy().ExecuteAsync(token => UpdateAsync(db, changed, token), cancel);
    }

    /// <returns>Null if there is nothing to add, or the options are malformed.</returns>
    private static string? Extend(string json, IReadOnlyList<string> handlers)
    {
        try
        {
            var options = StoredOptions.Parse(json);
            string[] known = options.HandledBy ?? [];
            return handlers.Except(known).Any() ? (options with { HandledBy = [.. known.Union(handlers)] }).ToJson() : null;
        }
        catch (Exception error) when (error is JsonException or FormatException)
        {
            return null;
        }
    }

    private static async Task UpdateAsync(DbContext db, Dictionary<Guid, string> options, CancellationToken cancel)
    {
        await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(cancel);
        foreach ((Guid id, string json) in options)
            await db.AllRows<OutboxMessage>().Where(row => row.Id == id).ExecuteUpdateAsync(set => set.SetProperty(row => row.Options, json), cancel);
        await transaction.CommitAsync(cancel);
    }
}
