using Akka.Actor;

namespace PeerPigeon.TestKit;

/// <summary>Tracks the user's actors that are in an asynchronous handler.</summary>
/// <remarks>Nothing else would show why one that awaits a task for good handles no message.</remarks>
internal sealed class AwaitingActors
{
    public const string Remedy = "check that its task can complete, and that it needs no thread, socket or file";

    private static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(30);

    private readonly Dictionary<SeededQueue, TimeSpan> _since = [];

    /// <summary>Call it after each turn of such an actor.</summary>
    public void OnTurn(SeededQueue queue, TimeSpan now)
    {
        if (queue.Owner is ActorRefWithCell { Underlying: ActorCell { IsTerminated: false, TaskScheduler.CurrentMessage: not null } })
            _since[queue] = now;
        else
            _since.Remove(queue);
    }

    /// <summary>Describes the actor whose handler has not advanced for the longest time; null if there is none that is stuck.</summary>
    public string? FindStuck(TimeSpan now) => _since.Count == 0 ? null : _since
        .Where(entry => now - entry.Value >= StuckAfter && entry.Key.Process is { HasEnded: false, IsPaused: false })
        .OrderBy(entry => entry.Value).ThenBy(entry => entry.Key.Number)
        .Select(entry => $"{entry.Key.Owner.Path.ToStringWithoutAddress()} has awaited a task since {VirtualTimeLogger.FormatTime(entry.Value)}")
        .FirstOrDefault();
}
