using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// The publications that wait for one pattern of a subscription group. Each goes to the member whose readers have the fewest left to take. A member
/// that has no subscription for a message, or closes it, hands the message back.
/// </summary>
internal sealed class GroupQueue(NetworkContext network, ServiceDirectory directory, string group, string pattern)
{
    // Limits what waits at a slow member, while others could take it.
    private const int WindowMessages = 256, WindowBytes = 1024 * 1024;
    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(7);

    private readonly LinkedList<GroupOffer> _waiting = [];
    private readonly Dictionary<MemberQueue, (int Count, long Bytes)> _outstanding = [];
    private readonly GroupLedger.Account _account = network.Journal.Groups.Of(group, pattern);
    private (TimeSpan Since, long Sequence, long Replayed)? _gap;
    private long _bytes;
    private int _held;
    private TimeSpan _progressAt;

    public string Group => group;

    /// <summary>Whether no member holds a message, and so none has room for those that wait.</summary>
    public bool IsFlushed => _outstanding.Count == 0;

    public bool IsSpent => _waiting.Count + _outstanding.Count == 0 && (_gap is null || !directory.HasGroup(group));

    /// <summary>
    /// Some publications were neither queued for the group nor kept for a replay. The next receipt shows how many of them were published after the
    /// subscription was opened, so only one message is sent until then.
    /// </summary>
    /// <param name="since">From when nothing was queued.</param>
    /// <param name="replayed">How many of the publications since then are about to be replayed.</param>
    public void ExpectGap(TimeSpan since, long replayed) => _gap ??= (since, network.Journal.Count(pattern), replayed);

    public void Add(GroupOffer offer)
    {
        if (_waiting.Count + _outstanding.Count == 0)
            _progressAt = network.Now;
        _waiting.AddLast(offer);
        _bytes += offer.Cost;
        if (!(_account.QueuedUntil > offer.Publication.PublishedAt))
            _account.QueuedUntil = offer.Publication.PublishedAt;
        if (_outstanding.Count > 0 && network.Now < _progressAt + StallTime && !offer.Publication.IsReleased)
        {
            offer.Publication.Hold();
            (offer.IsHeld, _held) = (true, _held + 1);
        }

        Dispatch();
    }

    /// <summary>Passes waiting messages to the members that have room, and drops those that have waited for too long.</summary>
    public void Dispatch()
    {
        MessagingSettings settings = network.Context.Settings;
        while (_waiting.First?.Value is { } offer)
        {
            MemberQueue[] members = directory.MembersOfGroup(group, offer.Publication.Payload.Topic);
            if (Choose(offer, members) is { } member)
                Assign(RemoveFirst(), member);
            else if (members.Length > 0 && Array.TrueForAll(members, offer.Refusers.Contains))
                RemoveFirst();      // their announced patterns are wider than their subscriptions, or those are newer than the message
            else if (network.IsDue(offer.Publication.PublishedAt + settings.BacklogAge) || (_bytes > settings.BacklogBytes && !offer.IsHeld))
                Drop(RemoveFirst(), "no member has taken them within messaging.backlog-age and messaging.backlog-bytes");
            else
                break;
        }

        if (_held > 0 && (_outstanding.Count == 0 || network.IsDue(_progressAt + StallTime)))
            StopPacing();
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
        if (_gap is var (since, sequence, replayed) && receipt.SubscriptionAge is { } age)
        {
            TimeSpan from = offer.SentAt - age > since ? offer.SentAt - age : since;
            long later = network.Journal.Count(pattern) - sequence;
            (_gap, _account.Missed) = (null, _account.Missed + Math.Max(0, network.Journal.CountSince(pattern, from) - later - replayed));
        }

        if (receipt.IsTaken)
        {
            (_progressAt, offer.Missed) = (network.Now, 0);
            Settle(offer, member);
        }
        else
        {
            offer.Refusers = offer.Refusers.Add(member);
            OnReturned(offer, member);
        }

        Dispatch();
    }

    /// <summary>Queues a message again that the member was never sent, or has refused.</summary>
    public void OnReturned(GroupOffer offer, MemberQueue member)
    {
        Settle(offer, member);
        LinkedListNode<GroupOffer>? later = _waiting.First;
        while (later is not null && later.Value.Id < offer.Id)
            later = later.Next;
        _ = later is null ? _waiting.AddLast(offer) : _waiting.AddBefore(later, offer);
        _bytes += offer.Cost;
    }

    /// <summary>A member has vanished with a message. Another one must not get it, because it may have been delivered.</summary>
    public void OnLost(GroupOffer offer, MemberQueue member)
    {
        Settle(offer, member);
        Drop(offer, $"{member.Label} vanished before it confirmed them");
    }

    public void Discard(string reason)
    {
        while (_waiting.Count > 0)
            Drop(RemoveFirst(), reason);
    }

    private MemberQueue? Choose(GroupOffer offer, MemberQueue[] members)
    {
        if (_gap is not null && _outstanding.Count > 0 && !network.IsDue(_progressAt + StallTime))
            return null;
        MemberQueue? best = members.Where(member => member.IsPresent && !offer.Refusers.Contains(member))
            .Where(member => _outstanding.GetValueOrDefault(member) is { Count: < WindowMessages, Bytes: < WindowBytes })
            .MinBy(member => (!member.IsHealthy, _outstanding.GetValueOrDefault(member).Count, member.Offers.LastId, network.TieBreaker(member.Id)));
        // A member that does not respond would probably lose the message, so it is used only if all others are the same.
        return best is { IsHealthy: false } && Array.Exists(members, member => member.IsHealthy && !offer.Refusers.Contains(member)) ? null : best;
    }

    private void Assign(GroupOffer offer, MemberQueue member)
    {
        (int count, long bytes) = _outstanding.GetValueOrDefault(member);
        _outstanding[member] = (count + 1, bytes + offer.Cost);
        offer.Publication.Release();
        member.Offer(offer);
    }

    // The count of lost messages is sent again unless the message that carried it was taken.
    private void Settle(GroupOffer offer, MemberQueue member)
    {
        (_account.Missed, offer.Missed) = (_account.Missed + offer.Missed, 0);
        (int count, long bytes) = _outstanding[member];
        if (count == 1)
            _outstanding.Remove(member);
        else
            _outstanding[member] = (count - 1, bytes - offer.Cost);
    }

    private GroupOffer RemoveFirst()
    {
        GroupOffer offer = _waiting.First!.Value;
        _waiting.RemoveFirst();
        _bytes -= offer.Cost;
        Unhold(offer);
        return offer;
    }

    private void Drop(GroupOffer offer, string reason)
    {
        _account.Missed += offer.IsReplay ? 0 : 1;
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
        (offer.IsHeld, _held) = (false, _held - 1);
        offer.Publication.Unhold();
    }
}
