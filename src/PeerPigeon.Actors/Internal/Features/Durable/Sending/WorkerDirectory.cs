using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Finds the members that may take the work of a queue, this peer included.</summary>
internal sealed class WorkerDirectory(QueueContext context, Receivers receivers)
{
    private readonly Dictionary<PeerIdentity, Worker> _workers = [];

    /// <summary>Raised for a queue that has found its first candidate.</summary>
    public event Action<WorkQueue>? Matched;

    public Worker? Find(PeerId member) => _workers.GetValueOrDefault(member);

    public Worker? Remove(PeerId member) => _workers.Remove(member, out Worker? worker) ? worker : null;

    public List<WorkerSlots> CandidatesOf(WorkQueue queue) => queue.Candidates ??= FindCandidates(queue);

    private List<WorkerSlots> FindCandidates(WorkQueue queue)
    {
        context.Members.Follow(queue.To.ToSelector(queue.Topic));
        context.Members.Follow(queue.To.ToSelector() with { Subscribes = queue.Topic });
        List<WorkerSlots> found = [.. context.Members.All.Select(member => SlotsOf(member, queue)).OfType<WorkerSlots>()];

        MeshStatus self = context.View.Status;
        queue.SelectsSelf = queue.To.Matches(context.Self, self.Name, self.Tags, context.Managed?.Access.RolesOf(context.Self))
            && MayWork(context.Self, queue.Topic);
        if (queue.SelectsSelf && receivers.Find(queue.Topic, isWork: true) is { } endpoint)
            found.Add(WorkerOf(context.Self, context.Mesh.Ports.Key!.PublicKey, endpoint.Version).SlotsFor(endpoint.Pattern));
        TrackUnhandled(queue, found);
        TrackWorkers(queue, hasWorker: found.Count > 0);
        return found;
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

        string? pattern = profile.Handlers.Concat(profile.Subscriptions.Where(interest => interest.Group is not null))
            .FirstOrDefault(interest => Topics.Matches(interest.Pattern, queue.Topic))?.Pattern;
        if (pattern is null || context.Mesh.Ports.PeerKeys.Identity.Find(member.Id) is not { } key)
            return null;

        return WorkerOf(member.Id, key, profile.Version).SlotsFor(pattern);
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
