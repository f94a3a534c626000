using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Internal.Features.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Checks, deduplicates and seals each message of a batch as if those before it were enqueued, but changes no queue.</summary>
internal sealed class EnqueuePlanner(QueueContext context, DurableOutbox outbox, EventPlanner events)
{
    // Both describe the batch that is being planned.
    private readonly Dictionary<UInt128, OutgoingMessage> _byKey = [];
    private readonly Dictionary<To, DurableId> _lastIds = [];
    private bool _hasWarnedOfTag;

    /// <exception cref="MeshException">A message is not allowed, or its addressee cannot be resolved.</exception>
    public PlannedMessage[] Plan(Enqueue[] requests)
    {
        var messages = new PlannedMessage[requests.Length];
        var index = 0;
        try
        {
            // A leaf repeats the call for each addressee that it has to look up, so nothing is sealed before all are known.
            for (; index < requests.Length; index++)
                messages[index] = Address(requests[index], index > 0 ? messages[index - 1] : null);
            for (index = 0; index < requests.Length; index++)
                Prepare(messages[index], isLast: index == requests.Length - 1);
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
            events.EndBatch();
        }
    }

    private PlannedMessage Address(Enqueue request, PlannedMessage? previous)
    {
        context.Managed?.Access.Require(Permission.Publish, request.Payload.Topic);
        PlannedMessage planned = previous is not null && previous.Request.To == request.To
            ? new PlannedMessage(request, previous.To, previous.PublicKey)
            : Resolve(request);
        outbox.RequireSubscriber(planned.To, request.Payload.Topic);
        planned.DueAt = outbox.DueTimeOf(request, isWork: !request.To.IsSingle);
        return planned;
    }

    private PlannedMessage Resolve(Enqueue request)
    {
        if (request.To.IsForSubscribers && request.To != To.Subscribers)
            throw request.To.OnlyForQueries();
        if (!request.To.IsSingle)
        {
            WarnOfTag(request.To);
            return new(request, request.To, context.Mesh.Ports.Key!.PublicKey);
        }

        (PeerId id, string key) = outbox.Successions.Resolve(request.To, request.Options.AcceptChangedId);
        return new(request, id, key);
    }

    private void Prepare(PlannedMessage planned, bool isLast)
    {
        if (planned.To.IsForSubscribers)
        {
            events.Prepare(planned);
            return;
        }

        UInt128 keyHash = planned.Request.Options.DeduplicationKey is null ? 0 : DurableOutbox.HashOf(planned.To.Label, planned.Request);
        OutgoingMessage? earlier = keyHash == 0 ? null : FindByKey(planned.Request, planned.To, keyHash);
        if (earlier is not null && (!earlier.CanBeRevived || _byKey.ContainsKey(earlier.KeyHash)))
        {
            planned.Message = earlier;
            planned.IsDuplicate = true;
            return;
        }

        if (earlier is null)
            outbox.Table.Archive.RequireRoom(keyHash);
        planned.Id = outbox.NextId(planned.To, planned.Request.Lifetime);
        planned.Content = outbox.ContentOf(earlier?.MessageId ?? planned.Id, planned.Request, planned.DueAt);
        DurableId? after = _lastIds.GetValueOrDefault(planned.To) ?? outbox.LastWaiting(planned.To);
        planned.Body = outbox.Seal(planned.To, planned.PublicKey, planned.Id, planned.Content with { After = after });

        int size = planned.Body.Length + QueueQuota.Overhead;
        planned.Message = earlier ?? NewMessage(planned, keyHash, size);
        planned.IsRevival = earlier is not null;
        planned.Growth = earlier is { HasBody: true } ? size - earlier.Size : size;
        planned.PinnedGrowth = earlier is { IsEvictable: true } ? size : planned.Growth;
        if (!isLast)
            Remember(planned);
    }

    private void Remember(PlannedMessage planned)
    {
        if (planned.Message.KeyHash != 0)
            _byKey[planned.Message.KeyHash] = planned.Message;
        if (planned.To.MemberId is not null && planned.DueAt == 0)
            _lastIds[planned.To] = planned.Id;
    }

    private OutgoingMessage NewMessage(PlannedMessage planned, UInt128 keyHash, int size)
    {
        Enqueue request = planned.Request;
        DeliveryTerms addressing = request.To switch
        {
            { MemberId: not null } => DeliveryTerms.ById,
            { IsSingle: true } => DeliveryTerms.ByName,
            _ => DeliveryTerms.None,
        };
        string? name = request.To.MemberName ?? (planned.To.MemberId is { } member ? context.Members.NameOf(member) : null);
        return new(context.Journal.NewRow(), planned.Id, planned.To, request.Payload.Topic)
        {
            From = context.Self, PublicKey = planned.PublicKey, Name = name ?? "", KeyHash = keyHash, EnqueuedAt = context.Now, Size = size,
            MaxAttempts = planned.Content.MaxAttempts, WorkTimeout = request.Options.TimeLimit, Terms = planned.Content.Terms | addressing,
            DueAt = planned.DueAt, OrderingKey = planned.OrderingKey,
        };
    }

    // The hash of a key includes the id of the first addressee, so the ids of all machines that have had the name are tried.
    private OutgoingMessage? FindByKey(Enqueue request, To to, UInt128 keyHash)
    {
        To[] ids = to.MemberId is { } id ? [to, .. outbox.Successions.OtherIdsOf(request.To, id)] : [to];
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
}
