using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.DhtProtocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Manages the application's subscriptions to DHT keys.</summary>
/// <remarks>Holders send change notifications for the duration of a lease, which is renewed. Each renewal also fetches missed changes.</remarks>
internal sealed class WatchedKeys(
    DhtSettings settings,
    RecordKeys keys,
    BackgroundLookups lookups,
    DhtRequests requests,
    RecordValidator checks,
    IActorClock clock,
    ILoggingAdapter log)
{
    private readonly SortedDictionary<long, Watched> _watched = [];
    private bool _hasMembers;

    /// <summary>Subscribes to a key's changes; replies with <see cref="MeshProtocol.Done"/>.</summary>
    public void Subscribe(Subscribe subscribe, IActorRef replyTo)
    {
        if (!keys.TryFind(subscribe.Name, subscribe.Options, out DhtKey? key, out MeshProtocol.Refused? refused))
        {
            replyTo.Tell(refused);
            return;
        }

        if (_watched.ContainsKey(subscribe.Watch))
        {
            // The mesh registered this watch when the DHT started, before the application's own request arrived.
            replyTo.Tell(new MeshProtocol.Done());
            return;
        }

        if (_watched.Count >= settings.Watches)
        {
            replyTo.Tell(
                new MeshProtocol.Refused(
                    MeshErrors.Busy, $"{settings.Watches} keys (dht.watches) are already watched; end some subscriptions first"));
            return;
        }

        var watched = new Watched(key, subscribe.State ?? new(key.Network, subscribe.Changed));
        _watched[subscribe.Watch] = watched;
        replyTo.Tell(new MeshProtocol.Done());
        Renew(watched);
        if (!clock.IsRunning("watches"))
            clock.Every("watches", settings.WatchLease / 2, RenewAll);
    }

    /// <summary>Ends a subscription.</summary>
    public void Unsubscribe(long watch)
    {
        if (_watched.Remove(watch, out Watched? watched))
            watched.IsCancelled = true;
        if (_watched.Count == 0)
            clock.Cancel("watches");
    }

    /// <summary>Handles a change notification from a member.</summary>
    /// <param name="json">The new record.</param>
    /// <param name="originator">The peer to penalize if the record is invalid.</param>
    public void OnNotification(RawJson json, PeerId? originator)
    {
        if (checks.TryRecord(json, originator, out DhtRecord? record) && _watched.Values.Any(watched => watched.Key.Equals(record.Key))
            && checks.Accept(record, held: null, originator) is { } proven)
        {
            OnChanged(proven);
        }
    }

    /// <summary>A key has a new record.</summary>
    public void OnChanged(ProvenRecord record)
    {
        if (_watched.Count == 0)
            return;
        foreach (Watched watched in _watched.Values)
        {
            if (watched.Key.Equals(record.Record.Key))
                Observe(watched, record, isLookup: false);
        }
    }

    /// <summary>A subscription that began before the first member was known has no lease yet.</summary>
    public void OnMembers(int count)
    {
        if (count > 0 && !_hasMembers)
            RenewAll();
        _hasMembers = count > 0;
    }

    private void RenewAll()
    {
        foreach (Watched watched in _watched.Values)
            Renew(watched);
    }

    private void Renew(Watched watched)
    {
        if (watched.IsRenewing)
            return;
        watched.IsRenewing = true;
        lookups.Start(watched.Key, () => watched.IsCancelled, search =>
        {
            watched.IsRenewing = false;
            if (watched.IsCancelled)
                return;
            Observe(watched, search.Best, isLookup: true);
            foreach (PeerId holder in search.Lookup.Nearest(DhtSettings.Replicas + 1))
                Lease(watched.Key, holder);
        });
    }

    private void Lease(DhtKey key, PeerId holder) => requests.Ask(
        holder,
        number => new RecordMessage.Watch(number, key.Stored, (long)settings.WatchLease.TotalMilliseconds),
        answer =>
        {
            if (answer.Message is RecordMessage.Found { Record.IsAbsent: false } found)
                OnNotification(found.Record, answer.Originator);
        },
        static () => { });

    private void Observe(Watched watched, ProvenRecord? record, bool isLookup)
    {
        try
        {
            watched.State.Observe(record, isLookup);
        }
        catch (Exception error)
        {
            ApplicationFaults.Report(error);
            MeshLog.SubscriberThrew.To(log, error);
        }
    }

    private sealed record Watched(DhtKey Key, RecordWatch State)
    {
        public bool IsRenewing { get; set; }

        public bool IsCancelled { get; set; }
    }
}
