using System.Collections.Immutable;

namespace PeerPigeon.Actors.Signaling;

/// <summary>
/// Selects which of the configured hubs to use. When one is lost, the next is tried at once; backoff starts after all have been tried.
/// </summary>
internal sealed class HubChoice
{
    private const int MaxFailedMoves = 6;      // caps the probe delay at 64 times the interval

    private readonly ImmutableArray<Uri> _hubs;
    private int _current;
    private int _tried;
    private int _failedMoves;      // consecutive moves to a better hub that did not last
    private bool _isPreferred;

    /// <param name="wanted">The hub to begin with.</param>
    /// <param name="known">All hubs of the mesh, the preferred one first. If the wanted one is not among them, it is the only one.</param>
    public HubChoice(Uri wanted, ImmutableArray<Uri> known)
    {
        _current = known.IndexOf(wanted);
        _hubs = _current < 0 ? [wanted] : known;
        _current = Math.Max(_current, 0);
    }

    /// <summary>The hub in use, or the one that is tried.</summary>
    public Uri Current => _hubs[_current];

    /// <summary>The hubs before the current one, best first. Peers that connect now stop at the first of them that is up.</summary>
    public ImmutableArray<Uri> Better => _hubs[.._current];

    /// <summary>The delay before probing for a better hub. It doubles each time such a hub accepts the connection and soon drops it.</summary>
    public TimeSpan ProbeDelay(TimeSpan every) => every * (1 << _failedMoves);

    /// <summary>Selects the next hub after the current one was lost.</summary>
    /// <param name="wasSteady">Whether the lost connection had been stable.</param>
    /// <returns>False if every hub has failed since the last stable connection, so the caller must back off.</returns>
    public bool TryNext(bool wasSteady)
    {
        if (_isPreferred)
            _failedMoves = wasSteady ? 0 : Math.Min(_failedMoves + 1, MaxFailedMoves);
        _isPreferred = false;
        _tried = wasSteady ? 1 : _tried + 1;
        if (_tried < _hubs.Length)
        {
            _current = (_current + 1) % _hubs.Length;
            return true;
        }

        _current = 0;
        _tried = 0;
        return false;
    }

    /// <summary>The hub at this index of <see cref="Better"/> is up, and in use from now on.</summary>
    public void Prefer(int index)
    {
        _current = index;
        _tried = 0;
        _isPreferred = true;
    }
}
