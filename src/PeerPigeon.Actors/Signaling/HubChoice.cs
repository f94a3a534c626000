using System.Collections.Immutable;

namespace PeerPigeon.Actors;

/// <summary>Which of its hubs a mesh uses. When one goes, the next is tried at once; a pause comes when all have been tried.</summary>
internal sealed class HubChoice
{
    private const int MostInVain = 6;      // 64 times as long

    private readonly ImmutableArray<Uri> _hubs;
    private int _current;
    private int _tried;
    private int _inVain;      // moves to the better hub, one after another, that did not last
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

    /// <summary>When to look for the better hub: later each time that it took us and let us go at once.</summary>
    public TimeSpan LookAfter(TimeSpan every) => every * (1 << _inVain);

    /// <summary>The current hub is lost.</summary>
    /// <param name="wasSteady">Whether it had been there for a while.</param>
    /// <returns>False: every hub has been lost or missed since one was there for a while, so a pause is due.</returns>
    public bool TryNext(bool wasSteady)
    {
        if (_isPreferred)
            _inVain = wasSteady ? 0 : Math.Min(_inVain + 1, MostInVain);
        _isPreferred = false;
        _tried = wasSteady ? 1 : _tried + 1;
        if (_tried < _hubs.Length)
        {
            _current = (_current + 1) % _hubs.Length;
            return true;
        }

        (_current, _tried) = (0, 0);
        return false;
    }

    /// <summary>The hub at this index of <see cref="Better"/> is up, and in use from now on.</summary>
    public void Prefer(int index) => (_current, _tried, _isPreferred) = (index, 0, true);
}
