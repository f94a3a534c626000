using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>
/// Runs iterative lookups: queries the members nearest to a key for the record and for nearer members, until no nearer member is found.
/// </summary>
internal sealed class DhtLookups(
    MeshContext mesh, DhtMembers members, DhtShards shards, DhtRequests requests, RecordValidator checks, IActorClock clock, DhtTicks ticks)
        : IDhtWork
{
    /// <summary>The maximum number of nearer members that we send in a response or accept from one.</summary>
    public const int MaxNearerPeers = RecordMessage.MaxNearer / 2;

    private readonly DhtSettings _settings = mesh.Settings.Dht;
    private readonly List<DhtSearch> _searches = [];
    private int _inBackground;

    public bool IsWaiting => _searches.Count > 0;

    /// <summary>Starts a lookup for the application or a legacy neighbour; returns false if too many are running.</summary>
    /// <param name="done">Receives the result.</param>
    public bool TryStart(DhtKey key, TimeSpan within, Action<DhtSearch> done, LookupReach reach = LookupReach.Nearest)
    {
        if (_searches.Count - _inBackground >= _settings.Lookups)
        {
            mesh.Counters.Drop(DropReason.DhtBusy);
            return false;
        }

        Start(key, within, done, reach, isInBackground: false);
        return true;
    }

    /// <summary>Starts a lookup that no caller is waiting for.</summary>
    public void StartInBackground(DhtKey key, Action<DhtSearch> done) =>
        Start(key, _settings.LookupTimeout, done, LookupReach.Nearest, isInBackground: true);

    public void Check(MonotonicTime now)
    {
        foreach (DhtSearch search in _searches.Where(search => search.Until <= now).ToArray())
        {
            search.Lookup.End();
            search.IsTimedOut = true;
            Finish(search);
        }
    }

    /// <summary>Counts all running lookups as unsuccessful, because the DHT is stopping.</summary>
    public void End()
    {
        foreach (DhtSearch search in _searches)
            mesh.Counters.Dht.CountLookup(search.Lookup.Hops, search.Lookup.Asked, clock.Now - search.Started);
    }

    private void Start(DhtKey key, TimeSpan within, Action<DhtSearch> done, LookupReach reach, bool isInBackground)
    {
        MonotonicTime now = clock.Now;
        LookupRules rules = _settings.Lookup;
        if (reach == LookupReach.Wide)
            rules = rules with { Alpha = rules.MostAsked, Width = rules.MostAsked };
        bool skipsUnreachable = reach != LookupReach.WithUnreachable;
        var lookup = new Lookup(key.Position, mesh.Self, members.Holders.Others, rules, peer => skipsUnreachable && !requests.IsReachable(peer));
        var search = new DhtSearch(key, lookup, now, now + within, isInBackground, done);
        _searches.Add(search);
        _inBackground += isInBackground ? 1 : 0;
        ticks.Start();
        shards.Read(key, held =>
        {
            search.ObserveLocal(held);
            Advance(search);
        });
    }

    private void Advance(DhtSearch search)
    {
        if (search.IsCompleted)
            return;
        foreach (PeerId peer in search.Lookup.Next())
        {
            requests.Ask(
                peer,
                number => new RecordMessage.Find(number, search.Key.Stored),
                answer => OnFound(search, peer, answer),
                failed: () =>
                {
                    search.Lookup.Failed(peer);
                    Advance(search);
                },
                slowed: () =>
                {
                    search.Lookup.Slowed(peer);
                    Advance(search);
                },
                isObsolete: () => search.IsCompleted);
        }

        if (search.Lookup.IsDone)
            Finish(search);
    }

    private void OnFound(DhtSearch search, PeerId peer, DhtResponse answer)
    {
        var found = answer.Message as RecordMessage.Found;
        if (found is { Record.IsAbsent: false })
        {
            search.Observe(peer, found.Record, json => Validate(search.Key, json, answer.Originator));
            if (!search.Seen.ContainsKey(peer) && IsOnlyUntimely(search.Key, found.Record))
                search.Untimely++;
        }

        ImmutableArray<PeerId> named = found?.Nearer ?? [];
        search.Lookup.Answered(peer, named.Length > MaxNearerPeers ? named[..MaxNearerPeers] : named);
        Advance(search);
    }

    private bool IsOnlyUntimely(DhtKey key, RawJson json) =>
        DhtRecord.TryRead(json, out DhtRecord? record, out _) && record.Key.Equals(key) && checks.IsOnlyUntimely(record);

    private ProvenRecord? Validate(DhtKey key, RawJson json, PeerId? originator)
    {
        if (DhtRecord.TryRead(json, out DhtRecord? record, out _) && record.Key.Equals(key))
            return checks.Accept(record, held: null, originator);
        checks.OnMalformed(originator);
        return null;
    }

    private void Finish(DhtSearch search)
    {
        search.IsCompleted = true;
        _searches.Remove(search);
        _inBackground -= search.IsInBackground ? 1 : 0;
        mesh.Counters.Dht.CountLookup(search.Lookup.Hops, search.Lookup.Asked, clock.Now - search.Started);
        if (search.Best is { } best)
            Repair(search, best);
        search.Done(search);
    }

    // Read repair: sends the best record to each responsible holder that has none or an older one.
    private void Repair(DhtSearch search, ProvenRecord best)
    {
        var near = new Holders(mesh.Self, search.Lookup.Nearest(DhtSettings.Replicas + 1));
        foreach (PeerId peer in near.Responsible(search.Key.Position, DhtSettings.Replicas, best.Record.Publisher))
        {
            if (peer.SameBytes(mesh.Self) || search.Seen.GetValueOrDefault(peer) == best.Mark)
                continue;
            mesh.Counters.Dht.CountRepaired();
            requests.Ask(peer, number => new RecordMessage.Store(number, [best.Record.Encode()]), static _ => { }, static () => { });
        }

        if (search.Own is not null && search.Own.Mark != best.Mark)
            shards.Write(best.Record, holder: null, static _ => { });
    }
}

/// <summary>The members that a lookup queries.</summary>
internal enum LookupReach
{
    /// <summary>Those nearest to the key, except members that recently failed to respond.</summary>
    Nearest,

    /// <summary>Those nearest to the key, without exception.</summary>
    WithUnreachable,

    /// <summary>As many as a lookup may query, to find the publisher or a former holder.</summary>
    Wide,
}
