using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Finds the members that may take the work of a queue, this peer included.</summary>
internal sealed class WorkerDirectory(QueueContext context, Receivers receivers)
{
    private const int MaxSplitWarnings = 100;

    private readonly Dictionary<PeerIdentity, Worker> _workers = [];
    private readonly HashSet<string> _splitTopics = new(Topics.Comparer);

    /// <summary>Raised for a queue that has found its first candidate.</summary>
    public event Action<WorkQueue>? Matched;

    public Worker? Find(PeerId member) => _workers.GetValueOrDefault(member);

    public Worker? Remove(PeerId member) => _workers.Remove(member, out Worker? worker) ? worker : null;

    public List<WorkerSlots> CandidatesOf(WorkQueue queue) => queue.Candidates ??= FindCandidates(queue);

    /// <summary>Makes a leaf follow the members that may take some work.</summary>
    public void Follow(To selection, string topic)
    {
        if (!context.Members.IsLeaf)
            return;
        context.Members.Follow(selection.ToSelector(topic));
        if (!selection.IsForSubscribers)
            context.Members.Follow(selection.ToSelector() with { Subscribes = topic });
    }

    /// <summary>The patterns of all receivers and rights. Topics that match the same ones have the same candidates.</summary>
    public IEnumerable<string> FindPatterns()
    {
        IEnumerable<TopicInterest> announced = context.Members.All.Select(member => member.Profile).OfType<MemberProfile>()
            .SelectMany(profile => profile.Handlers.Concat(profile.Subscriptions.Where(interest => interest.Group is not null)));
        IEnumerable<AccessRule> rules = context.Managed?.Roster.Members.SelectMany(member => member.Rules) ?? [];
        return announced.Select(interest => interest.Pattern).Concat(receivers.WorkPatterns)
            .Concat(rules.Where(rule => rule.Permission is Permission.Publish or Permission.Subscribe).Select(rule => rule.Pattern));
    }

    private static bool IsOutdated(QueueMembers.Member member) => !PeerFeatures.Of(member.Fact!.Capabilities).TakesRuns;

    private List<WorkerSlots> FindCandidates(WorkQueue queue)
    {
        Follow(queue.To, queue.Topic);
        List<WorkerSlots> found = [];
        PeerId? outdated = null;
        foreach (QueueMembers.Member member in context.Members.All)
        {
            if (SlotsOf(member, queue) is not { } slots)
                continue;
            if (IsOutdated(member))
                outdated ??= member.Id;
            else
                found.Add(slots);
        }

        if (FindOwnSlots(queue) is { } own)
            found.Add(own);
        TrackOutdated(queue, found.Count == 0 ? outdated : null);
        TrackUnhandled(queue, found);
        TrackWorkers(queue, hasWorker: found.Count > 0);
        WarnOfSplit(queue, found);
        return found;
    }

    private WorkerSlots? FindOwnSlots(WorkQueue queue)
    {
        MeshStatus self = context.View.Status;
        bool isSelected = queue.To.IsForSubscribers
            || queue.To.Matches(context.Self, self.Name, self.Tags, context.Managed?.Access.RolesOf(context.Self));
        queue.SelectsSelf = isSelected && MayWork(context.Self, queue.Topic);
        if (!queue.SelectsSelf || receivers.Find(queue.Topic, isWork: true, queue.To.SubscriberName) is not { } endpoint)
            return null;

        Worker worker = WorkerOf(context.Self, context.Mesh.Ports.Key!.PublicKey, endpoint.Version);
        WorkerSlots slots = worker.SlotsFor(endpoint.Pattern, endpoint.Options.Subscriber);
        slots.Group = endpoint.Options.Subscriber ?? endpoint.Options.Group;
        return slots;
    }

    // On a publication, each group gets every message. A team that makes such a topic durable expects the same.
    private void WarnOfSplit(WorkQueue queue, List<WorkerSlots> candidates)
    {
        string? first = candidates.Find(slots => slots.Group is not null)?.Group;
        if (!candidates.Exists(slots => slots.Group is not null && slots.Group != first))
            return;
        if (_splitTopics.Count >= MaxSplitWarnings || !_splitTopics.Add(queue.Topic))
            return;

        IEnumerable<string> groups = candidates.Select(slots => slots.Group).OfType<string>().Distinct().Order(StringComparer.Ordinal);
        MeshLog.WorkSplitBetweenGroups.To(context.Log, queue.Topic, string.Join(", ", groups.Select(group => $"'{group}'")));
    }

    private void TrackOutdated(WorkQueue queue, PeerId? member)
    {
        if (member == queue.OutdatedWorker)
            return;
        queue.OutdatedWorker = member;
        receivers.OnBlocksChanged();
    }

    private void TrackWorkers(WorkQueue queue, bool hasWorker)
    {
        if (hasWorker == queue.HasWorker)
            return;
        queue.HasWorker = hasWorker;
        if (hasWorker)
            Matched?.Invoke(queue);
        receivers.OnBlocksChanged();
    }

    // To.Any also selects the members that only send, so it is no mistake if none of them handles the topic.
    private void TrackUnhandled(WorkQueue queue, List<WorkerSlots> candidates)
    {
        bool isUnhandled = candidates.Count == 0 && queue.To != To.Any && context.Members.All.Any(member => IsSelected(member, queue));
        if (isUnhandled == queue.UnhandledSince.HasValue)
            return;

        queue.UnhandledSince = isUnhandled ? context.Clock.Now : null;
        receivers.OnBlocksChanged();
    }

    private bool IsSelected(QueueMembers.Member member, WorkQueue queue)
    {
        bool isOnline = context.Members.HasLinks && !member.Keeper.IsSuspected;
        return isOnline && queue.To.Matches(member.Id, member.Profile) && MayWork(member.Id, queue.Topic);
    }

    private WorkerSlots? SlotsOf(QueueMembers.Member member, WorkQueue queue)
    {
        if (member.Profile is not { } profile || !IsSelected(member, queue))
            return null;

        IEnumerable<TopicInterest> groups = profile.Subscriptions.Where(interest => interest.Group is not null);
        IEnumerable<TopicInterest> announced = queue.To.SubscriberName is { } subscriber
            ? profile.Handlers.Where(handler => handler.Subscriber == subscriber)
            : profile.Handlers.Concat(groups);
        if (announced.FirstOrDefault(Matches) is not { } receiver || context.Mesh.Ports.PeerKeys.Identity.Find(member.Id) is not { } key)
            return null;

        // The group of a handler is announced with the subscription that feeds it.
        WorkerSlots slots = WorkerOf(member.Id, key, profile.Version).SlotsFor(receiver.Pattern, receiver.Subscriber);
        slots.Group = receiver.Subscriber ?? groups.FirstOrDefault(group => group.Pattern == receiver.Pattern)?.Group;
        return slots;

        bool Matches(TopicInterest interest) => Topics.Matches(interest.Pattern, queue.Topic);
    }

    private bool MayWork(PeerId member, string topic) => context.Managed?.Access is not { } access
        || (access.Allows(context.Self, Permission.Publish, topic) && access.Allows(member, Permission.Subscribe, topic));

    private Worker WorkerOf(PeerId id, string key, long version)
    {
        if (!_workers.TryGetValue(id, out Worker? worker))
        {
            worker = new(id, key);
            _workers[id] = worker;
        }

        worker.Version = version;
        return worker;
    }
}
