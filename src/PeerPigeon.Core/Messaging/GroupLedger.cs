using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A publisher's record of each subscription group, so that it can report a loss after it has lost sight of the group.</summary>
internal sealed class GroupLedger
{
    private const int MaxAccounts = 4096, MaxDeniedTopics = 256;

    private readonly Dictionary<(string Group, string Pattern), Account> _accounts = [];

    public Account Of(string group, string pattern)
    {
        if (_accounts.TryGetValue((group, pattern), out Account? account))
            return account;
        if (_accounts.Count >= MaxAccounts)
            _accounts.Remove(_accounts.MinBy(entry => entry.Value.QueuedUntil).Key);
        return _accounts[(group, pattern)] = new();
    }

    /// <summary>The time from which no publication on a pattern has been queued for a group.</summary>
    public MonotonicTime UnservedSince(string group, string pattern) => _accounts
        .Where(entry => entry.Key.Group == group && Topics.Overlap(entry.Key.Pattern, pattern))
        .Max(entry => entry.Value.QueuedUntil + TimeSpan.FromTicks(1)) ?? MonotonicTime.MinValue;

    /// <summary>Counts a publication that the policy keeps from every member of a group.</summary>
    public void AddDenied(string group, string pattern, string topic, MonotonicTime publishedAt)
    {
        Account account = Of(group, pattern);
        account.QueuedUntil = publishedAt;
        if (account.Denied.Count < MaxDeniedTopics || account.Denied.ContainsKey(topic))
            account.Denied[topic] = account.Denied.GetValueOrDefault(topic) + 1;
    }

    /// <summary>Turns the denied publications that a group may now read into missed ones.</summary>
    /// <param name="isAllowed">Gets the group and the topic.</param>
    public void ReviewDenied(Func<string, string, bool> isAllowed)
    {
        foreach (((string group, _), Account account) in _accounts)
        {
            foreach ((string topic, long count) in account.Denied.Where(denied => isAllowed(group, denied.Key)).ToArray())
            {
                account.Denied.Remove(topic);
                account.Missed += count;
            }
        }
    }

    public sealed class Account
    {
        /// <summary>The number of denied publications, by topic.</summary>
        public Dictionary<string, long> Denied { get; } = new(Topics.Comparer);

        /// <summary>When the last message that was queued had been published.</summary>
        public MonotonicTime? QueuedUntil { get; set; }

        /// <summary>The lost messages that the group has not been notified of.</summary>
        public long Missed { get; set; }
    }
}
