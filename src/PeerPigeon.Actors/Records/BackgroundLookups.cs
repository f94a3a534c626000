using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>
/// Queues lookups that no application call waits for: renewals of records and watches, and stores by legacy neighbours. Thousands may arrive at once,
/// so their concurrency is limited, separately from the application's limit.
/// </summary>
internal sealed class BackgroundLookups(DhtSettings settings, DhtLookups lookups)
{
    private const int LookupsPerBackgroundLookup = 16;

    private readonly int _maxInFlight = Math.Max(1, settings.Lookups / LookupsPerBackgroundLookup);

    // At most one entry per watch, per own or damaged record, and per record being adopted.
    private readonly Queue<(DhtKey Key, Func<bool> IsObsolete, Action<DhtSearch> Done)> _backlog = [];
    private int _inFlight;
    private bool _isStarting;

    /// <summary>Queues a lookup. It is skipped if it is obsolete by the time it would start.</summary>
    public void Start(DhtKey key, Func<bool> isObsolete, Action<DhtSearch> done)
    {
        _backlog.Enqueue((key, isObsolete, done));
        StartNext();
    }

    // A lookup with no peers to query completes synchronously and re-enters this method; the outer loop continues instead.
    private void StartNext()
    {
        if (_isStarting)
            return;
        _isStarting = true;
        while (_inFlight < _maxInFlight && _backlog.TryDequeue(out (DhtKey Key, Func<bool> IsObsolete, Action<DhtSearch> Done) lookup))
        {
            if (lookup.IsObsolete())
                continue;
            _inFlight++;
            lookups.StartInBackground(lookup.Key, search =>
            {
                _inFlight--;
                lookup.Done(search);
                StartNext();
            });
        }

        _isStarting = false;
    }
}
