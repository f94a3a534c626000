using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Finds the replicas that announce a handler whose registration has not arrived yet, so that open events wait for it.</summary>
/// <param name="onOverdue">Called when the wait for one has ended.</param>
internal sealed class ArrivingSubscribers(QueueContext context, SubscriberRegistry registry, Action onOverdue)
{
    // A replica that may not register never does.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private Dictionary<PeerIdentity, MonotonicTime> _awaitedUntil = [];

    public bool IsAnyAwaited { get; private set; }

    public void Review(IReadOnlyList<MemberFact> members)
    {
        MonotonicTime now = context.Clock.Now;
        Dictionary<PeerIdentity, MonotonicTime> before = _awaitedUntil;
        _awaitedUntil = [];
        foreach (MemberFact member in members.Where(member => !member.IsSuspected && HasUnregistered(member.Profile)))
            _awaitedUntil[member.Id] = before.TryGetValue(member.Id, out MonotonicTime until) ? until : now + MaxWait;

        MonotonicTime? next = _awaitedUntil.Values.Min(until => until > now ? until : (MonotonicTime?)null);
        IsAnyAwaited = next is not null;
        if (next is { } end)
            context.Clock.Once(this, end - now, onOverdue);
        else
            context.Clock.Cancel(this);
    }

    private bool HasUnregistered(MemberProfile? profile) =>
        profile is not null && profile.Handlers.Any(handler => handler.Subscriber is not null && !IsRegistered(handler, profile.IsSummary));

    // The patterns of a summary are wider than those that are registered.
    private bool IsRegistered(TopicInterest handler, bool isSummary) => isSummary
        ? registry.Current.Registered.Any(entry => entry.Topic.Subscriber == handler.Subscriber)
        : registry.Current.Find(new SubscriberTopic(handler.Subscriber!, Topics.Normalize(handler.Pattern))) is { IsDeleted: false };
}
