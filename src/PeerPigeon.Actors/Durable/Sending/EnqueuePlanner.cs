using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Checks, deduplicates and seals each message of a batch as if those before it were enqueued, but changes no queue.</summary>
internal sealed class EnqueuePlanner(QueueContext context, DurableOutbox outbox, LogWriter writer)
{
    // Both describe the batch that is being planned.
    private readonly Dictionary<UInt128, OutgoingMessage> _byKey = [];
    private readonly Dictionary<To, DurableId> _lastIds = [];
    private bool _hasWarnedOfTag;

    /// <exception cref="MeshException">A message is not allowed, or its addressee cannot be resolved.</exception>
    public PlannedMessage[] Plan(Enqueue[] requests)
    {
        var addressed = new Addressed[requests.Length];
        var messages = new PlannedMessage[requests.Length];
        var index = 0;
        try
        {
            // A leaf repeats the call for each addressee that it has to look up, so nothing is sealed before all are known.
            for (; index < requests.Length; index++)
                addressed[index] = Address(requests[index], index > 0 && requests[index - 1].To == requests[index].To ? addressed[index - 1] : null);
            for (index = 0; index < requests.Length; index++)
                messages[index] = Plan(requests[index], addressed[index], isLast: index == requests.Length - 1);
            return messages;
        }
        catch (MeshException error)
        {
            throw error.At(index);
        }
        finally
        {
            _byKey.Clear();
            _lastIds.Clear();
            writer.EndPlanning();
        }
    }

    /// <param name="request">A message of the batch.</param>
    /// <param name="previous">The result for the message before it, if that has the same <see cref="To"/>.</param>
    private Addressed Address(Enqueue request, Addressed? previous)
    {
        context.Managed?.Access.Require(Permission.Publish, request.Payload.Topic);
        (PeerId Id, string Key)? member = previous is { } same ? same.Member : Resolve(request);
        if (member is { Id: var id })
            outbox.RequireSubscriber(id, request.Payload.Topic);
        return new(member, outbox.DueTimeOf(request, isWork: member is null));
    }

    private (PeerId Id, string Key)? Resolve(Enqueue request)
    {
        if (request.To.IsSingle)
            return outbox.Successions.Resolve(request.To, request.Options.AcceptChangedId);
        if (request.To.IsForSubscribers && request.To != To.Subscribers)
            throw request.To.OnlyForQueries();
        WarnOfTag(request.To);
        return null;
    }

    private PlannedMessage Plan(Enqueue request, Addressed addressed, bool isLast)
    {
        if (addressed.Member is not { } member)
            return writer.Plan(request, addressed.DueAt);
        PlannedNamedMessage planned = PlanNamed(request, member, addressed.DueAt);
        if (!isLast && !planned.IsDuplicate)
            Remember(planned);
        return planned;
    }

    private PlannedNamedMessage PlanNamed(Enqueue request, (PeerId Id, string Key) member, long dueAt)
    {
        To to = member.Id;
        UInt128 keyHash = request.Options.DeduplicationKey is null ? 0 : DurableOutbox.HashOf(to.Label, request);
        OutgoingMessage? earlier = keyHash == 0 ? null : FindByKey(request, member.Id, keyHash);
        if (earlier is not null && (!earlier.CanBeRevived || _byKey.ContainsKey(earlier.KeyHash)))
            return new(request, member, earlier) { IsDuplicate = true };
        if (earlier is null)
            outbox.Table.Archive.RequireRoom(keyHash);
        DurableId id = outbox.NextId(to, request.Lifetime);
        MessageContent content = outbox.ContentOf(earlier?.MessageId ?? id, request, dueAt);
        byte[] body = outbox.Seal(to, member.Key, id, content with { After = _lastIds.GetValueOrDefault(to) ?? outbox.LastWaiting(to) });
        int size = body.Length + QueueQuota.Overhead;
        OutgoingMessage message = earlier ?? new(context.Journal.NewRow(), id, to, request.Payload.Topic)
        {
            From = context.Self, PublicKey = member.Key, Name = request.To.MemberName ?? context.Members.NameOf(member.Id) ?? "",
            KeyHash = keyHash, EnqueuedAt = context.Now, Size = size, MaxAttempts = content.MaxAttempts, DueAt = dueAt,
            Terms = content.Terms | (request.To.MemberId is null ? DeliveryTerms.ByName : DeliveryTerms.ById),
        };
        int growth = earlier is { HasBody: true } ? size - earlier.Size : size;
        return new(request, member, message)
        {
            TravelId = id, Content = content, Body = body, DueAt = dueAt, IsRevival = earlier is not null, Count = 1, Growth = growth,
            PinnedGrowth = earlier is { IsEvictable: true } ? size : growth,
        };
    }

    private void Remember(PlannedNamedMessage planned)
    {
        if (planned.Message.KeyHash != 0)
            _byKey[planned.Message.KeyHash] = planned.Message;
        if (planned.DueAt == 0)
            _lastIds[planned.To] = planned.TravelId;
    }

    // The hash of a key includes the id of the first addressee, so the ids of all machines that have had the name are tried.
    private OutgoingMessage? FindByKey(Enqueue request, PeerId member, UInt128 keyHash)
    {
        To[] ids = [member, .. outbox.Successions.OtherIdsOf(request.To, member)];
        for (var i = 0; i < ids.Length; i++)
        {
            UInt128 hash = i == 0 ? keyHash : DurableOutbox.HashOf(ids[i].Label, request);
            if ((_byKey.GetValueOrDefault(hash) ?? FindStored(ids, hash)) is { } earlier)
                return earlier;
        }

        return null;
    }

    private OutgoingMessage? FindStored(To[] lanes, UInt128 hash)
    {
        foreach (To lane in lanes)
        {
            if (outbox.Window.Lanes.FindByKey(lane, hash) is { } spilled)
                return spilled;
        }

        return outbox.Table.FindByKey(hash);
    }

    private void WarnOfTag(To work)
    {
        if (_hasWarnedOfTag || context.Managed is null || !work.Label.Contains('=', StringComparison.Ordinal))
            return;
        _hasWarnedOfTag = true;
        MeshLog.UnprovenTag.To(context.Log, work.Label);
    }

    /// <summary>The addressee of a message, which work and events do not have, and its due time.</summary>
    private readonly record struct Addressed((PeerId Id, string Key)? Member, long DueAt);
}
