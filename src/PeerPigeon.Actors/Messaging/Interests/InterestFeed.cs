using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Protocol.SessionMessage;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Sends this peer's exact patterns to one client: first those that it lacks, and then each change.</summary>
/// <remarks>Pages are made when the session has room, so a slow client takes no memory. Draining does not count as a change.</remarks>
internal sealed class InterestFeed(long knownVersion, bool isFallback)
{
    private IEnumerator<InterestChanges>? _pages;
    private bool _isBulk;

    /// <summary>The version up to which all changes have been taken.</summary>
    public long Version { get; private set; } = knownVersion;

    /// <param name="isBulk">Whether to take a page of a long transfer, which must not delay replies, or else a short update.</param>
    public InterestChanges? Take(EndpointRegistry.Snapshot current, bool isBulk)
    {
        if (_pages is null && current.Version > Version)
        {
            IReadOnlyList<PatternChange>? changes = current.Log.After(Version);
            _isBulk = (changes?.Count ?? current.Endpoints.Count) > InterestChanges.MaxChanges;
            _pages = PagesOf(changes ?? current.Endpoints.Select(PatternChange.Adding), startsOver: changes is null, current.Version);
        }

        if (_pages is null || _isBulk != isBulk || !_pages.MoveNext())
            return null;
        InterestChanges page = _pages.Current;
        if (page.Version > 0)
        {
            Version = page.Version;
            _pages = null;
        }

        return page;
    }

    private IEnumerator<InterestChanges> PagesOf(IEnumerable<PatternChange> changes, bool startsOver, long version)
    {
        List<InterestChange> page = [];
        foreach (PatternChange change in changes.Where(change => NetworkRules.Exposes(change.Options, isFallback)))
        {
            if (page.Count == InterestChanges.MaxChanges)
            {
                yield return new(startsOver, Version: 0, page);
                startsOver = false;
                page = [];
            }

            page.Add(change.ToMessage());
        }

        yield return new(startsOver, version, page);
    }
}
