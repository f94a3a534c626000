using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Keeps the patterns that this peer announces in one network up to date.</summary>
internal sealed class AnnouncedPatterns(bool isFallback)
{
    private InterestSummary _subscriptions = new();
    private InterestSummary _handlers = new();
    private long _version;
    private bool _isDraining;

    public bool IsEmpty => _subscriptions.Summarize().IsEmpty && _handlers.Summarize().IsEmpty;

    public void Update(EndpointRegistry.Snapshot snapshot)
    {
        IEnumerable<PatternChange>? changes = snapshot.IsDraining == _isDraining ? snapshot.Log.After(_version) : null;
        if (changes is null)
        {
            _subscriptions = new();
            _handlers = new();
            changes = snapshot.Endpoints.Select(PatternChange.Adding);
        }

        _version = snapshot.Version;
        _isDraining = snapshot.IsDraining;
        foreach (PatternChange change in changes.Where(change => Exposes(change.Options, change.SharesWork)))
        {
            InterestSummary summary = change.IsHandler ? _handlers : _subscriptions;
            if (change.IsRemoval)
                summary.Remove(change.Interest.Version);
            else
                summary.Add(change.Interest);
        }
    }

    /// <summary>Whether the network can reach an endpoint.</summary>
    public bool Exposes(ReceiveOptions options, bool sharesWork) => NetworkRules.Exposes(options, isFallback) && !(_isDraining && sharesWork);

    /// <summary>A profile that has only the patterns.</summary>
    public MemberProfile ToProfile(long run) => new(run, _version)
    {
        Subscriptions = _subscriptions.Summarize(),
        Handlers = _handlers.Summarize(),
        IsSummary = _subscriptions.IsWidened || _handlers.IsWidened,
    };
}
