using System.Globalization;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Records;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Legacy;

/// <summary>
/// Queries legacy neighbours for a record that no native member has. They may have stored it before we joined, and answer only from their local
/// store.
/// </summary>
/// <param name="links">The current links, whose legacy peers are queried.</param>
/// <param name="checks">Validates the returned records.</param>
/// <param name="random">Generates query numbers.</param>
/// <param name="ticks">Triggers timeout checks.</param>
internal sealed class LegacyQueries(MeshContext mesh, Func<LinkTable> links, RecordValidator checks, Random random, IActorClock clock, DhtTicks ticks)
    : IDhtWork
{
    private readonly DhtSettings _settings = mesh.Settings.Dht;
    private readonly SortedDictionary<long, PendingQuery> _asked = [];

    public bool IsWaiting => _asked.Count > 0;

    /// <summary>Queries all legacy neighbours in parallel. They are not trusted for keys that have an owner.</summary>
    /// <returns>False if no query was sent: the key is owned, there are no legacy neighbours, the deadline has passed, or too many queries are
    /// pending.</returns>
    public bool TryAsk(DhtKey key, MonotonicTime until, Action<ProvenRecord?> done)
    {
        MonotonicTime now = clock.Now;
        if (!links().Legacy.Any() || until <= now || key.IsOwned)
            return false;
        if (_asked.Count >= _settings.Lookups)
        {
            mesh.Counters.Drop(DropReason.DhtBusy);
            return false;
        }

        long number;
        do
            number = random.NextInt64(1, 1L << 53);
        while (_asked.ContainsKey(number));

        TimeSpan timeout = _settings.RequestTimeout * _settings.Tries;
        _asked.Add(number, new PendingQuery(key, until - now < timeout ? until : now + timeout, [.. links().Legacy.Select(link => link.Peer)], done));
        byte[] frame = new DhtMessage.Query(key, number.ToString(CultureInfo.InvariantCulture)).Encode(mesh.Self, clock.UnixTime);
        foreach (LinkEntry link in links().Legacy)
            link.Actor.Tell(new RemotePeerProtocol.SendFrame(frame));
        ticks.Start();
        return true;
    }

    /// <summary>Handles a neighbour's response.</summary>
    public void OnAnswer(DhtMessage.Response answer, PeerId from)
    {
        if (!long.TryParse(answer.Request, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            || !_asked.TryGetValue(number, out PendingQuery? query) || !query.Waiting.Remove(from))
        {
            mesh.Counters.Drop(DropReason.DhtUnasked);
            return;
        }

        if (answer.Found is { } record)
            query.Best = RecordValidator.Better(query.Best, Validate(query.Key, record));
        if (query.Waiting.Count == 0)
            End(number, query);
    }

    public void Check(MonotonicTime now)
    {
        foreach ((long number, PendingQuery query) in _asked.Where(pair => pair.Value.Until <= now).ToArray())
            End(number, query);
    }

    /// <summary>Stops waiting for the answers of this peer.</summary>
    public void OnGone(PeerId peer)
    {
        foreach ((long number, PendingQuery query) in _asked.ToArray())
        {
            if (query.Waiting.Remove(peer) && query.Waiting.Count == 0)
                End(number, query);
        }
    }

    // A legacy peer may have the record from others and cannot verify signatures, so it is not penalized.
    private ProvenRecord? Validate(DhtKey key, DhtRecord record)
    {
        if (record.Key.Equals(key))
            return checks.Accept(record, held: null, originator: null);
        checks.OnMalformed(originator: null);
        return null;
    }

    private void End(long number, PendingQuery query)
    {
        _asked.Remove(number);
        mesh.Counters.Dht.CountAskedLegacy(query.Best is not null, query.Waiting.Count == 0);
        query.Done(query.Best);
    }

    private sealed class PendingQuery(DhtKey key, MonotonicTime until, SortedSet<PeerId> waiting, Action<ProvenRecord?> done)
    {
        public DhtKey Key => key;

        public MonotonicTime Until => until;

        public SortedSet<PeerId> Waiting => waiting;

        public Action<ProvenRecord?> Done => done;

        public ProvenRecord? Best { get; set; }
    }
}
