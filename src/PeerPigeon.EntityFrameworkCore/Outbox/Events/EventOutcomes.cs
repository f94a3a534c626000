using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Stores what has become of the copies in the lanes.</summary>
internal sealed class EventOutcomes(OutboxSender sender, NetworkName network, OutboxEnvironment environment)
{
    public async Task RecordAsync(DeliveryTable table, IReadOnlyCollection<SubscriberLane> lanes, CancellationToken cancel)
    {
        Outcome[] all = await Task.WhenAll(lanes.SelectMany(lane => lane.FindDue()).ToArray().Select(copy => ReadAsync(copy, cancel)));

        // After a switch, the answers came from the queue of another network, which knows none of these messages.
        if (sender.Home != network)
            return;
        ILookup<Guid, Outcome> news = all.Where(outcome => outcome.IsNews).ToLookup(outcome => outcome.Copy.Part.RowId);
        foreach (Guid[] ids in news.Select(ofRow => ofRow.Key).Chunk(OutboxTable.PageSize))
            await table.EditAsync(ids, one => Apply(one, news[one.Row.Id]), cancel);

        // The delivery is then the only record of a failure, at every replica.
        await Task.WhenAll(all.Where(outcome => outcome is { Failure: not null } or { IsLost: true })
            .Select(outcome => sender.Peer.OwnQueue.WithdrawAsync(outcome.Copy.MessageId, cancels: false, cancel)));
        Array.ForEach(all, OnRecorded);
        foreach (SubscriberLane lane in all.Select(outcome => outcome.Copy.Lane).Distinct())
            lane.ExpectOutcomes();
    }

    private static void Apply(StoredEvent one, IEnumerable<Outcome> outcomes)
    {
        foreach (Outcome outcome in outcomes)
        {
            string subscriber = outcome.Copy.Part.Subscriber;
            if (outcome.IsHandled)
                one.Finish(subscriber);
            else
                one.Change(subscriber, DeliveryState.Waiting, outcome.ApplyTo);
        }
    }

    // A cancelled copy is no reason to give up. An operator's request goes to the table.
    private async Task<Outcome> ReadAsync(EventCopy copy, CancellationToken cancel)
    {
        if (copy.IsHandled)
            return new(copy) { IsHandled = true };
        QueuedMessage? message = await sender.Peer.OwnQueue.FindAsync(copy.MessageId, cancel);
        return message switch
        {
            { State: QueueState.Handled } => new(copy) { IsHandled = true },
            { State: QueueState.Waiting } => new(copy) { Error = Failure.ErrorOfWaiting(message), Attempts = message.Attempts },
            not null when Failure.Of(message) is { } failure =>
                new(copy) { Failure = failure, Error = failure.Describe(message), Attempts = message.Attempts },
            _ => new(copy) { IsLost = true },
        };
    }

    private void OnRecorded(Outcome outcome)
    {
        EventCopy copy = outcome.Copy;
        if (outcome.Failure is not null)
            environment.Logger.OutboxMessageFailed(copy.Part.RowId, copy.Topic, $"for the subscriber '{copy.Part.Subscriber}', {outcome.Error}");
        else if (outcome.Error is not null && copy.Error is null)
            environment.Logger.OutboxMessageFailing(copy.Part.RowId, copy.Topic, outcome.Error);

        copy.Error = outcome.Error;
        copy.Lane.MayHaveMore |= outcome.IsLost;
        if (outcome is { IsHandled: false, IsLost: false, Failure: null })
            copy.OnChecked(environment.Time);
        else
            copy.Lane.Forget(copy);
    }

    private sealed record Outcome(EventCopy Copy)
    {
        public bool IsHandled { get; init; }

        public bool IsLost { get; init; }

        public Failure? Failure { get; init; }

        public string? Error { get; init; }

        public int Attempts { get; init; }

        public bool IsNews => IsHandled || Failure is not null || Error != Copy.Error;

        public DeliveryRow ApplyTo(DeliveryRow part) => part with
        {
            State = Failure is null ? DeliveryState.Waiting : DeliveryState.Failed, Attempts = Attempts, IsRejected = Failure?.IsRejected ?? false,
            Error = Error,
        };
    }
}
