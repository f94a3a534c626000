using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The subscriptions and handlers that one network can reach. It announces them, and dispatches incoming messages to them.</summary>
/// <remarks>The fallback network sees only endpoints that opted in, and neither name nor tags.</remarks>
internal sealed class LocalEndpoints(NetworkContext network, MessagingView view, ServiceDirectory directory) : ISessionAcceptor
{
    // Members that are stopped together have withdrawn by then, and each reads its own messages.
    private static readonly TimeSpan PassOnDelay = TimeSpan.FromSeconds(2);

    private readonly TunnelAcceptor _tunnels = new(network, view.Endpoints);
    private readonly AnnouncedPatterns _patterns = new(network.IsFallback);
    private EndpointRegistry.Snapshot? _snapshot;
    private MonotonicTime? _stoppingSince;
    private bool _hasWarned;

    /// <summary>Raised for each new profile.</summary>
    public event Action? Announced;

    /// <summary>Null once this peer is leaving. A new caller then fails over before it has sent anything.</summary>
    public long? Run => network.IsLeaving ? null : network.Run;

    public bool IsDraining => _snapshot?.IsDraining == true;

    public LocalSubscriptions Subscriptions => field ??= new(network, this);

    /// <summary>The endpoints of all networks, as of the latest profile.</summary>
    public EndpointRegistry.Snapshot Snapshot => _snapshot ?? view.Endpoints.Current;

    private TopicCache<RequestHandler?> Handlers =>
        field ??= new(topic => Match(topic).OfType<RequestHandler>().FirstOrDefault(handler => TakesRequests(handler, topic)));

    public IEnumerable<Endpoint> Match(string topic) =>
        view.Endpoints.Match(topic).Where(one => one.Number <= Snapshot.LastNumber && IsReachable(one));

    public IEnumerable<Endpoint> AddedAfter(long version) => Snapshot.AddedAfter(version).Where(IsReachable);

    public ISessionServer Serve(ServerSession session) => new IncomingMessages(network, this, directory, session);

    public Tunnel Accept(ServerSession session, long id, string service) => _tunnels.Accept(session, id, service);

    public void Refresh(bool mustAnnounce)
    {
        if (ReferenceEquals(_snapshot, view.Endpoints.Current) && !mustAnnounce)
            return;
        bool wasDraining = IsDraining;
        _snapshot = view.Endpoints.Current;
        network.IsLeaving &= IsDraining;
        _patterns.Update(_snapshot);
        Subscriptions.OnEndpointsChanged();
        Handlers.Clear();
        if (Describe() is { } profile && (mustAnnounce || !profile.IsSameVersion(network.Profile)))
        {
            WarnOfOpenNetwork(profile);
            network.Announce(profile);
            directory.UpdateSelf(profile);
            Announced?.Invoke();
        }

        if (!IsDraining || wasDraining)
            return;
        _snapshot.Endpoints.ForEach(endpoint => endpoint.RefuseWaiting());
        NotifyClients(network.Sessions.Servers.Where(session => session.IsConfirmed));
    }

    /// <summary>Notifies the clients that have been welcomed but have not sent anything yet.</summary>
    public void OnLeaving() => NotifyClients(network.Sessions.Servers.Where(session => !session.IsConfirmed));

    /// <inheritdoc cref="IncomingMessages.ReviewPublisher" />
    public void ReviewPublishers()
    {
        if (network.Profile?.Subscriptions.Any(interest => interest.Group is not null) != true)
            return;
        foreach (IncomingMessages server in network.Sessions.Servers.Select(session => session.Server).OfType<IncomingMessages>())
            server.ReviewPublisher();
    }

    /// <summary>At a stop or a disconnect, gives the messages of publishers that have left to the other members of their groups.</summary>
    public void ReviewOrphans()
    {
        if (!view.Endpoints.Current.HasGroups)
            return;
        if (!network.IsLeaving && !HasBeenStoppingFor(PassOnDelay))
            return;
        foreach (Subscription subscription in view.Endpoints.Current.Endpoints.OfType<Subscription>())
            subscription.PassOn(HasTaker);
    }

    public RequestHandler? FindHandler(string topic) => topic == ServiceNames.Administration ? view.Administration
        : topic == ServiceNames.Address ? (network.IsFallback ? null : view.Addresses)
        : Handlers[topic];

    private static bool TakesRequests(RequestHandler handler, string topic) =>
        handler.Options.Subscriber is null && (!GatewayTopics.Includes(topic) || GatewayTopics.Includes(handler.Pattern));

    private static void NotifyClients(IEnumerable<ServerSession> sessions)
    {
        foreach (IncomingMessages server in sessions.Select(session => session.Server).OfType<IncomingMessages>())
            server.OnDraining();
    }

    private bool HasTaker(UnreadMessage unread)
    {
        if (unread.Network != network)
            return false;
        directory.LearnSubscribers(unread.Payload.Topic);
        return Array.Exists(
            directory.MembersOfGroup(unread.Group, unread.Payload.Topic),
            member => member.IsHealthy && member.Id != network.Self);
    }

    // In a large network, only members with a profile are known to all others.
    private bool MustBeKnown()
    {
        if (network.IsFallback)
            return false;

        bool keepsBuckets = network.Context.Mesh.Settings.Documents.Buckets.HasNamed;
        return keepsBuckets || _snapshot!.AwaitsReceipts || view.Endpoints.RemotingListener is not null;
    }

    private bool HasBeenStoppingFor(TimeSpan duration)
    {
        if (!view.Endpoints.IsStopping)
            return false;

        _stoppingSince ??= network.Now;
        return network.IsDue(_stoppingSince.Value + duration);
    }

    private MemberProfile? Describe()
    {
        ImmutableSortedDictionary<string, string> tags =
            network.IsFallback ? MemberProfile.NoTags : MemberProfile.NoTags.AddRange(view.Overlay.Status.Tags);

        RegistryAnnouncement? registry = !network.IsFallback && _snapshot!.Registry?.Network == network.Name ? _snapshot.Registry : null;
        bool hasNothingToAnnounce = network.OwnName is null && tags.IsEmpty && _patterns.IsEmpty;
        bool staysUnknown = network.Profile is null && registry is null && !MustBeKnown();
        if (hasNothingToAnnounce && staysUnknown)
            return null;
        return _patterns.ToProfile(network.Run) with
        {
            Name = network.OwnName,
            Tags = tags,
            HasState = !network.IsFallback && network.Context.Mesh.HasState,
            HasDurableSubscription = !network.IsFallback && !network.Context.Mesh.HasState && _snapshot!.DurableSubscriptions > 0,
            IsTemporary = !network.IsFallback && network.Context.Mesh.Settings.IsTemporary,
            Problems = network.IsFallback ? [] : _snapshot!.Problems,
            RegistryDigest = registry?.Digest,
            IsSpreading = registry?.IsSpreading == true,
        };
    }

    private void WarnOfOpenNetwork(MemberProfile profile)
    {
        if (_hasWarned || network.Name.IsPrivate || profile.Handlers is not [var handler, ..])
            return;
        _hasWarned = true;
        MeshLog.ServingInOpenNetwork.To(network.Context.Log, ServiceNames.SubjectOf(handler.Pattern), network.Name);
    }

    private bool IsReachable(Endpoint endpoint) => _patterns.Exposes(endpoint.Options, endpoint.SharesWork);
}
