using PeerPigeon.Actors.Members;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>
/// The publications that wait for one pattern of a subscription group. Each goes to the member whose readers have the fewest left to take. A member
/// that has no subscription for a message, or closes it, hands the message back.
/// </summary>
/// <remarks>Messages that this peer passes on for a publisher that has left have queues of their own, outside its journal.</remarks>
internal sealed class GroupQueue(NetworkContext network, ServiceDirectory directory, string group, string pattern, bool passesOn)
{
    // There can be thousands of exact queues, so they share a limit of this many backlogs.
    private const int ExactBacklogs = 4;

    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(7), PassOnTime = TimeSpan.FromSeconds(20);

    private readonly LinkedList<GroupOffer> _waiting = [];
    private readonly Queue<GroupOffer> _parked = [];        // refused by the members that have room, so they must not block the others
    private readonly Dictionary<MemberQueue, Window> _windows = [];
    private readonly Dictionary<string, int> _waitingTopics = new(StringComparer.Ordinal);
    private readonly GroupLedger.Account _account = passesOn ? new() : network.Journal.Groups.Of(group, pattern);
    private (MonotonicTime Since, long Sequence, long Replayed)? _gap;
    private long _bytes;
    private int _outstanding;
    private int _held;
    private MonotonicTime _progressAt = MonotonicTime.Start;
    private MonotonicTime? _unreachableSince;

    public string Group => group;

    /// <summary>Whether its pattern is from <see cref="ExactInterests"/>, so that members which match only by their summary do not count.</summary>
    public bool IsExact { get; init; }

    public bool IsSpent => IsEmpty && (_gap is null || !directory.HasGroup(group));

    /// <summary>Whether messages to pass on wait while this peer is still learning the members of the group.</summary>
    public bool AwaitsTaker =>
        passesOn && _waiting.First is { } first && directory.LearnSubscribers(first.Value.Publication.Payload.Topic) == DirectoryState.Pending;

    /// <summary>Whether the only copies of messages are on their way, so that a stop should outlast a short outage of their taker.</summary>
    public bool IsPassingOn => passesOn && !IsEmpty && network.Now < _progressAt + PassOnTime;

    private bool IsOverLimit => _bytes > network.Context.Settings.BacklogBytes
        || (IsExact && network.ExactGroupBytes / ExactBacklogs > network.Context.Settings.BacklogBytes);

    private bool IsEmpty => _waiting.Count + _parked.Count + _outstanding == 0;

    /// <summary>
    /// Some publications were neither queued for the group nor kept for a replay. The next receipt shows how many of them were published after the
    /// subscription was opened.
    /// </summary>
    /// <param name="since">From when nothing was queued.</param>
    /// <param name="replayed">How many of the publications since then are about to be replayed.</param>
    public void ExpectGap(MonotonicTime since, long replayed) => _gap ??= (since, network.Journal.Count(pattern), replayed);

    public bool HasWaiting(string topic) => _waitingTopics.ContainsKey(topic);

    /// <summary>Queues a message. A replay waits for <see cref="Review"/>, by when the other members of the same update are known.</summary>
    public void Add(GroupOffer offer)
    {
        if (IsEmpty)
            _progressAt = network.Now;
        _waiting.AddLast(offer);
        Charge(offer, 1);
        if (!(_account.QueuedUntil > offer.Publication.PublishedAt))
            _account.QueuedUntil = offer.Publication.PublishedAt;
        if (offer.IsReplay)
            return;
        if (_outstanding > 0 && network.Now < _progressAt + StallTime && !offer.Publication.IsReleased)
        {
            offer.Publication.Hold();
            offer.IsHeld = true;
            _held++;
        }

        Dispatch();
    }

    /// <summary>Applies the deadlines and the current members.</summary>
    public void Review()
    {
        foreach (MemberQueue member in _windows.Where(entry => !entry.Key.IsPresent && entry.Value.Count == 0).Select(entry => entry.Key).ToArray())
            _windows.Remove(member);
        foreach (GroupOffer offer in _parked.Reverse())
            _waiting.AddFirst(offer);
        _parked.Clear();
        Dispatch();
    }

    /// <summary>Takes the number of lost messages, for the next one that is sent.</summary>
    public long TakeMissed()
    {
        long missed = Math.Min(_account.Missed, int.MaxValue);
        _account.Missed -= missed;
        return missed;
    }

    public void OnReceipt(GroupOffer offer, MemberQueue member, SessionMessage.GroupReceipt receipt)
    {
        if (_gap is { } gap && receipt.Subscription is { } subscription)
        {
            (TimeSpan age, _) = subscription;
            MonotonicTime from = MonotonicTime.Later(offer.SentAt - age, gap.Since);
            long later = network.Journal.Count(pattern) - gap.Sequence;
            _gap = null;
            _account.Missed += Math.Max(0, network.Journal.CountSince(pattern, from) - later - gap.Replayed);
        }

        _windows[member].Widen(receipt.Subscription?.Capacity);
        if (receipt.Outcome == GroupOutcome.Taken)
        {
            _progressAt = network.Now;
            offer.Missed = 0;
            Settle(offer, member);
        }
        else
        {
            if (receipt.Outcome == GroupOutcome.HandedBack)
                offer.IsReplay = false;
            else
                offer.OnRefused(member);
            OnReturned(offer, member);
        }

        if (_parked.Count > 0 && _windows[member].Count == 0 && receipt.Outcome == GroupOutcome.Taken)
            Review();
        else
            Dispatch();
    }

    /// <summary>Queues a message again that the member was never sent, or did not take.</summary>
    public void OnReturned(GroupOffer offer, MemberQueue member)
    {
        Settle(offer, member);
        LinkedListNode<GroupOffer>? later = _waiting.First;
        while (later is not null && later.Value.Id < offer.Id)
            later = later.Next;
        _ = later is null ? _waiting.AddLast(offer) : _waiting.AddBefore(later, offer);
        Charge(offer, 1);
    }

    /// <summary>A member has vanished with a message. Another one must not get it, because it may have been delivered.</summary>
    public void OnLost(GroupOffer offer, MemberQueue member)
    {
        Settle(offer, member);
        Drop(offer, $"{member.Label} vanished before it confirmed them");
    }

    /// <summary>Records why a stop will discard the messages, while the directory still has the members.</summary>
    public void NoteOutage()
    {
        MemberQueue[] members = [.. directory.Members.Where(member => member.LeftAt is null && member.IsInGroup(group))];
        _unreachableSince = Array.Exists(members, member => member.IsHealthy) ? null : members.Max(member => member.UnreachableSince);
    }

    public void Discard()
    {
        string reason = _unreachableSince is { } since
            ? $"its members have been unreachable since {network.Context.ToUtc(since):u}"
            : "this peer left the network before a member took them";
        if (passesOn && _waiting.Count + _parked.Count is > 0 and var lost)
            network.Context.ReportLost($"group '{group}'", lost, $"the reader of '{pattern}' left {lost} unread, and no other member took them");
        while (_waiting.Count + _parked.Count > 0)
        {
            GroupOffer offer = RemoveOldest();
            if (!passesOn)
                Drop(offer, reason);
        }
    }

    private void Dispatch()
    {
        MessagingSettings settings = network.Context.Settings;
        while (_waiting.First?.Value is { } offer)
        {
            MemberQueue[] members = directory.MembersOfGroup(group, offer.Publication.Payload.Topic);
            if (Choose(offer, Narrow(offer, members)) is { } member)
                Assign(RemoveFirst(), member);
            else if (HasNoSubscriber(offer, members))
                RemoveFirst();      // their announced patterns are wider than their subscriptions, or those are newer than the message
            else if (network.IsDue(offer.Publication.PublishedAt + settings.BacklogAge) && network.IsDue(_progressAt + settings.BacklogAge))
                Drop(RemoveFirst(), "no member has taken a message for messaging.backlog-age");
            else if (Array.Exists(members, offer.IsRefusedBy))
                Park(offer);
            else
                break;
        }

        while (IsOverLimit && (_parked.Count > 0 || _waiting.First is { Value.IsHeld: false }))
            Drop(RemoveOldest(), "its backlog exceeds messaging.backlog-bytes");
        if (_held > 0 && (_outstanding == 0 || network.IsDue(_progressAt + StallTime)))
            StopPacing();
    }

    private MemberQueue[] Narrow(GroupOffer offer, MemberQueue[] members)
    {
        string topic = offer.Publication.Payload.Topic;
        MemberQueue[] likely =
            Array.FindAll(members, member => member.IsPresent && !offer.IsRefusedBy(member) && member.Interests.MayShare(group, topic));

        // If no member is known to have the subscription, one may just have opened it.
        return likely.Length > 0 || IsExact ? likely : members;
    }

    // A message whose subscription has closed waits for a successor.
    private bool HasNoSubscriber(GroupOffer offer, MemberQueue[] members)
    {
        bool hadSubscriber = passesOn || (IsExact && !offer.IsReplay);
        return !hadSubscriber && members.Length > 0 && Array.TrueForAll(members, offer.IsRefusedBy);
    }

    private void Charge(GroupOffer offer, int count)
    {
        _bytes += count * offer.Cost;
        if (IsExact)
            network.ExactGroupBytes += count * offer.Cost;
        string topic = offer.Publication.Payload.Topic;
        _waitingTopics[topic] = _waitingTopics.GetValueOrDefault(topic) + count;
        if (_waitingTopics[topic] == 0)
            _waitingTopics.Remove(topic);
    }

    private MemberQueue? Choose(GroupOffer offer, MemberQueue[] members)
    {
        MemberQueue[] willing = Array.FindAll(members, member => member.IsPresent && !offer.IsRefusedBy(member));

        // A member that does not respond would probably lose the message, so it is used only if all others are the same.
        bool hasHealthy = Array.Exists(willing, member => member.IsHealthy);
        return willing.Where(member => member.IsHealthy == hasHealthy && HasRoom(member))
            .MinBy(member => (WindowOf(member).Count, member.Offers.LastIdOf(group), network.TieBreaker(member.Id)));

        bool HasRoom(MemberQueue member) => network.IsLeaving || passesOn || WindowOf(member).HasRoom;
    }

    private Window WindowOf(MemberQueue member) => _windows.TryGetValue(member, out Window? window) ? window : _windows[member] = new();

    private void Assign(GroupOffer offer, MemberQueue member)
    {
        WindowOf(member).Add(1, offer.Cost);
        _outstanding++;
        offer.Publication.Release();
        member.Offer(offer);
    }

    // The count of lost messages is sent again unless the message that carried it was taken.
    private void Settle(GroupOffer offer, MemberQueue member)
    {
        _account.Missed += offer.Missed;
        offer.Missed = 0;
        _windows[member].Add(-1, -offer.Cost);
        _outstanding--;
    }

    private void Park(GroupOffer offer)
    {
        _waiting.RemoveFirst();
        _parked.Enqueue(offer);
    }

    private GroupOffer RemoveOldest()
    {
        if (_parked.TryDequeue(out GroupOffer? parked))
            _waiting.AddFirst(parked);
        return RemoveFirst();
    }

    private GroupOffer RemoveFirst()
    {
        GroupOffer offer = _waiting.First!.Value;
        _waiting.RemoveFirst();
        Charge(offer, -1);
        Unhold(offer);
        return offer;
    }

    private void Drop(GroupOffer offer, string reason)
    {
        if (offer is { IsReplay: true, WasRefused: true })
            return;     // it is older than the subscription
        _account.Missed++;
        network.Context.ReportDropped($"group '{group}'", 1, reason);
    }

    private void StopPacing()
    {
        foreach (GroupOffer offer in _waiting)
            Unhold(offer);
    }

    private void Unhold(GroupOffer offer)
    {
        if (!offer.IsHeld)
            return;
        offer.IsHeld = false;
        _held--;
        offer.Publication.Unhold();
    }

    /// <summary>
    /// Limits the messages that wait at one member while others could take them. It starts at one message and grows with each receipt, up to the
    /// subscription's capacity. A publisher that is leaving ignores it, and sends all it has.
    /// </summary>
    private sealed class Window
    {
        private const int MaxMessages = 256, MaxBytes = 1024 * 1024;

        private long _size = 1;
        private long _bytes;

        public int Count { get; private set; }

        public bool HasRoom => Count < _size && _bytes < MaxBytes;

        public void Add(int count, long bytes)
        {
            Count += count;
            _bytes += bytes;
        }

        public void Widen(long? capacity) => _size = Math.Clamp(Math.Min(_size + 1, capacity ?? MaxMessages), 1, MaxMessages);
    }
}
