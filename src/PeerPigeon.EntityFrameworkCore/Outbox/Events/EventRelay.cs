using System.Collections.Concurrent;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The part of an <see cref="OutboxRelay"/> for events: it selects their subscribers, and keeps a lane for each that is present.</summary>
/// <remarks>Its tasks fail alone, so that other rows go on.</remarks>
internal sealed class EventRelay
{
    private const int RetryDelaysPerRepair = 6;

    private readonly OutboxSender _sender;
    private readonly NetworkName _network;
    private readonly OutboxLease _lease;
    private readonly OutboxEnvironment _environment;
    private readonly Dictionary<string, SubscriberLane> _lanes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, EventCopy> _copies = new(StringComparer.Ordinal);
    private readonly EventSelector _selector;
    private readonly EventOutcomes _outcomes;
    private readonly DeliveryRequests _requests;
    private readonly Replays _replays;
    private volatile string[] _seenReplicas = [];
    private RowKinds _kinds = RowKinds.None;
    private AudienceSnapshot? _audience;
    private long? _repairedAt;

    public EventRelay(OutboxSender sender, NetworkName network, OutboxLease lease, OutboxEnvironment environment)
    {
        _sender = sender;
        _network = network;
        _lease = lease;
        _environment = environment;
        _selector = new(sender.Peer.OwnQueue, environment);
        _outcomes = new(sender, network, environment);
        _requests = new(LaneOf, environment);
        _replays = new(LaneOf, _requests, environment);
    }

    /// <summary>False while new events have to stay pending.</summary>
    public bool CanSelect => _selector is { IsPassing: false, IsPaused: false } && !_sender.Maintenance.IsPaused(MaintenanceTask.SelectSubscribers);

    /// <summary>Whether the last step may have added deliveries.</summary>
    public bool HasJustSelected { get; private set; }

    /// <summary>Whether a subscriber has come or gone since the last step. Any thread may ask.</summary>
    public bool HasOtherReplicas => !FindReplicas().SequenceEqual(_seenReplicas, StringComparer.Ordinal);

    /// <summary>The copies that have no outcome yet. Any thread may ask.</summary>
    public IEnumerable<EventCopy> WaitingCopies => _copies.Values.Where(copy => !copy.HasFinished);

    private TimeProvider Time => _environment.Time;

    /// <summary>Any thread may ask.</summary>
    public bool HasCopy(string messageId) => _copies.ContainsKey(messageId);

    /// <summary>Takes the outcome of any message of the mesh. Any thread may call it.</summary>
    /// <returns>Whether a lane has room for deliveries that wait.</returns>
    public bool OnFinished(string messageId, MeshException? error)
    {
        if (!_copies.TryGetValue(messageId, out EventCopy? copy))
            return false;
        copy.OnFinished(isHandled: error is null);
        return copy.Lane.OnFinished();
    }

    public void BeginStep(RowKinds kinds)
    {
        _kinds = kinds;
        _audience = null;
        HasJustSelected = false;
        _seenReplicas = FindReplicas();
        if (kinds.HasSelected || kinds.HasRequests)
            return;
        _selector.OnEmpty();
        _repairedAt = null;
    }

    /// <inheritdoc cref="EventSelector.SelectAsync" path="/returns" />
    public Task<bool> SelectAsync(OutboxTable table, List<OutboxMessage> rows, CancellationToken cancel)
    {
        return _sender.Maintenance.RunAsync(MaintenanceTask.SelectSubscribers, table.Context, SelectAllAsync, cancel);

        async Task<bool> SelectAllAsync()
        {
            await _lease.FenceAsync(table.Context, cancel);
            _audience = await _sender.Peer.GetAudienceAsync(_network, cancel);
            HasJustSelected = true;
            OnDeliveriesAdded();

            // The first events of a network need no repair.
            if (!_kinds.HasSelected)
                _repairedAt = Time.GetTimestamp();
            return await _selector.SelectAsync(DeliveriesOf(table), rows, _audience, cancel);
        }
    }

    /// <summary>Applies the retries of rows.</summary>
    public Task RetryAsync(OutboxTable table, Guid[] ids, CancellationToken cancel)
    {
        HasJustSelected |= ids.Length > 0;
        OnDeliveriesAdded();
        return DeliveriesOf(table).EditAsync(ids, static _ => { }, cancel);
    }

    /// <summary>Removes the copies and the deliveries of rows that are about to be deleted.</summary>
    public async Task DiscardAsync(OutboxTable table, Guid[] ids, CancellationToken cancel)
    {
        if (ids.Length == 0)
            return;
        foreach (SubscriberLane lane in _lanes.Values)
            await lane.WithdrawAsync(part => ids.Contains(part.RowId), cancel);
        await DeliveriesOf(table).DeleteAsync(ids, cancel);
    }

    /// <summary>Cancels all copies, because another instance sends their deliveries now.</summary>
    public async Task WithdrawAllAsync(CancellationToken cancel)
    {
        foreach (SubscriberLane lane in _lanes.Values)
            await lane.WithdrawAsync(static _ => true, cancel);
    }

    /// <returns>Whether more work is ready.</returns>
    public async Task<bool> StepAsync(OutboxTable messages, CancellationToken cancel)
    {
        if (!_kinds.HasSelected && !_kinds.HasReplay && !HasJustSelected && _copies.IsEmpty)
            return false;

        DeliveryTable table = DeliveriesOf(messages);
        await RunAsync(MaintenanceTask.RecordEventOutcomes, RecordOutcomesAsync);
        bool hasMore = await RunAsync(MaintenanceTask.SendEvents, SendAsync);
        if (_audience is not { } audience)
            return hasMore;
        hasMore |= await RunAsync(MaintenanceTask.SelectSubscribers, (_, _) => PassAsync(table, audience, cancel));
        hasMore |= await RunAsync(MaintenanceTask.ApplyEventRequests, (_, _) => ApplyRequestsAsync(table, audience, cancel));
        hasMore |= await RunAsync(MaintenanceTask.Replay, (_, _) => _replays.StepAsync(table, audience, IsSettled(audience), cancel));
        return await RunAsync(MaintenanceTask.RepairEvents, RepairIfDueAsync) || hasMore;

        Task<bool> RunAsync(MaintenanceTask task, Func<DeliveryTable, CancellationToken, Task<bool>> run) =>
            _sender.Maintenance.RunAsync(task, messages.Context, () => run(table, cancel), cancel);
    }

    private string[] FindReplicas() =>
        [.. (_sender.Peer.QueueView.Snapshot.Usage?.Read().Subscribers ?? []).Where(one => one.Replicas.Count > 0).Select(one => one.Name)];

    private DeliveryTable DeliveriesOf(OutboxTable table) => new(table, _environment.Options.KeepEvents is not null || _kinds.KeepsEvents);

    private SubscriberLane LaneOf(string subscriber)
    {
        if (!_lanes.TryGetValue(subscriber, out SubscriberLane? lane))
            _lanes[subscriber] = lane = new(subscriber, _sender, _network, _copies, _environment);
        return lane;
    }

    private bool IsSettled(AudienceSnapshot audience) => audience.IsComplete && !_selector.MayHaveOpen;

    private void OnDeliveriesAdded()
    {
        foreach (SubscriberLane lane in _lanes.Values)
            lane.MayHaveMore = true;
    }

    private async Task<bool> RecordOutcomesAsync(DeliveryTable table, CancellationToken cancel)
    {
        await _outcomes.RecordAsync(table, _lanes.Values, cancel);
        return false;
    }

    private async Task<bool> SendAsync(DeliveryTable table, CancellationToken cancel)
    {
        await _lease.FenceAsync(table.Messages.Context, cancel);
        _audience ??= await _sender.Peer.GetAudienceAsync(_network, cancel);
        _requests.Review(_audience);
        await _replays.ReadAsync(table, _kinds.HasReplay, cancel);
        var hasMore = false;
        foreach (SubscriberLane lane in _audience.Present.Select(LaneOf).ToArray())
        {
            lane.AbsentSince = null;
            if (!_replays.Pauses(lane.Subscriber) && !_requests.IsSearching(lane.Subscriber))
                hasMore |= await lane.RefillAsync(table, cancel);
        }

        // The copies outlast a restart of the subscriber, whose handlers may still be running.
        foreach (SubscriberLane lane in _lanes.Values.Where(lane => !_audience.Present.Contains(lane.Subscriber)))
        {
            lane.AbsentSince ??= Time.GetTimestamp();
            if (!lane.IsEmpty && Time.GetElapsedTime(lane.AbsentSince.Value) >= _environment.Options.RetryDelay)
                await lane.WithdrawAsync(static _ => true, cancel);
        }

        return hasMore;
    }

    private async Task<bool> PassAsync(DeliveryTable table, AudienceSnapshot audience, CancellationToken cancel)
    {
        bool wasPassing = _selector.IsPassing;
        bool hasChanged = await _selector.PassAsync(table, audience, cancel);
        if (hasChanged)
            OnDeliveriesAdded();
        return hasChanged || wasPassing;
    }

    private async Task<bool> ApplyRequestsAsync(DeliveryTable table, AudienceSnapshot audience, CancellationToken cancel) =>
        _kinds.HasSelected ? await _requests.ApplyAsync(table, audience, cancel) : _requests.EndSearches();

    // Another instance may also have held the lease for a moment, and have added deliveries.
    private async Task<bool> RepairIfDueAsync(DeliveryTable table, CancellationToken cancel)
    {
        if (_repairedAt is { } last && Time.GetElapsedTime(last) < _environment.Options.RetryDelay * RetryDelaysPerRepair)
            return false;
        bool hasRepaired = await EventRepair.RepairSomeAsync(table, cancel);
        _repairedAt = hasRepaired ? null : Time.GetTimestamp();
        OnDeliveriesAdded();
        _selector.Doubt();
        return hasRepaired;
    }
}
