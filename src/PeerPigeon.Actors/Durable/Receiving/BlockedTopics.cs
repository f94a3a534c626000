using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Sums up the topics whose durable messages are not getting through at this peer.</summary>
internal sealed class BlockedTopics(DurableInbox inbox, WorkRunner runner, Receivers receivers)
{
    /// <summary>How long a topic may lack a receiver without a warning, as it does while the application starts.</summary>
    public static readonly TimeSpan StartupTime = TimeSpan.FromMinutes(1);

    private const int MaxListed = 1000;

    /// <summary>Describes the oldest block that needs an operator; null if there is none.</summary>
    public static Diagnosis? WarningOf(IReadOnlyList<BlockedTopic> blocked)
    {
        BlockedTopic[] reported = [.. blocked.Where(topic => topic.Reason != BlockedReason.Postponed && !IsStarting(topic))];
        if (reported is not [var first, ..])
            return null;
        string others = reported.Any(topic => topic.Topic != first.Topic) ? ", as are other topics (pigeon queue)" : "";
        return Explain(first).WithPrefix($"{DescribeBlocked(first.Waiting, first.Topic)}{others}: ");
    }

    /// <summary>Whether the warning can change merely because time passes.</summary>
    public bool MayAge(IReadOnlyList<BlockedTopic> blocked) => runner.HasFailures || blocked.Any(IsStarting);

    public BlockedTopic[] Measure() =>
    [
        .. inbox.Blocked.Concat(runner.FindBlocked()).Concat(receivers.Abandoned).GroupBy(topic => (Topics.Normalize(topic.Topic), topic.Reason))
            .Select(same => same.MaxBy(topic => topic.OldestAge)! with { Waiting = same.Sum(topic => topic.Waiting) })
            .OrderByDescending(topic => topic.OldestAge).ThenBy(topic => topic.Topic, StringComparer.Ordinal).Take(MaxListed),
    ];

    public static string DescribeBlocked(long waiting, string topic) =>
        waiting == 1 ? $"1 durable message on '{topic}' is blocked" : $"{waiting} durable messages on '{topic}' are blocked";

    private static bool IsStarting(BlockedTopic topic) => topic.Reason == BlockedReason.NoReceiver && topic.OldestAge < StartupTime;

    private static Diagnosis Explain(BlockedTopic topic) => topic.Reason switch
    {
        BlockedReason.NoReceiver when topic.LastError is not null => Receivers.SubscriptionRefusal,
        BlockedReason.NoReceiver => new("the topic has no receiver", "register one, or cancel the messages at their senders"),
        BlockedReason.Failing when FailureReasons.KindOf(topic.LastError) == FailureKind.TimeLimit =>
            new(topic.LastError!, RetryPolicy.TimeLimitRemedy),
        BlockedReason.Failing => new(
            $"its receiver keeps failing ({topic.LastError ?? "the process stopped"})",
            "fix it, or cancel the message at its sender, or reject a named one here (pigeon queue list --incoming)"),
        _ when topic.LastError is { } error => new(error, "restart this peer"),
        _ => new(RetryPolicy.LongRunReason, "cancel the message at its sender, or restart this peer"),
    };
}
