using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The subscriptions and handlers that one network can reach. It announces them, and dispatches incoming messages to them.</summary>
/// <remarks>This is where networks are isolated: the fallback network sees only endpoints that opted in, and neither name nor tags.</remarks>
internal sealed class LocalEndpoints(NetworkContext network, MeshView view, ServiceDirectory directory) : ISessionAcceptor
{
    private EndpointRegistry.Snapshot? _snapshot;
    private Endpoint[] _reachable = [];
    private TopicIndex<Subscription> _subscriptions = new([]);
    private TopicIndex<RequestHandler> _handlers = new([]);
    private MemberProfile? _profile;
    private bool _hasWarned;

    /// <summary>Null until this peer has announced a profile, because no member has a reason to open a session before.</summary>
    public long? Run => _profile?.Run;

    public TunnelListener? Listener => network.IsFallback ? null : view.Endpoints.Listener;

    public ISessionServer Serve(ServerSession session) => new IncomingMessages(network, this, session);

    public void Refresh(bool mustAnnounce)
    {
        if (ReferenceEquals(_snapshot, view.Endpoints.Current) && !mustAnnounce)
            return;
        _snapshot = view.Endpoints.Current;
        _reachable = [.. _snapshot.Endpoints.Where(endpoint => !network.IsFallback || endpoint.Options.InGlobal)];
        (_subscriptions, _handlers) = (Index<Subscription>(), Index<RequestHandler>());
        WarnOfOpenNetwork();
        if (Describe(_snapshot.Version) is not { } profile || (profile.IsSameVersion(_profile) && !mustAnnounce))
            return;
        network.Announce(_profile = profile);
        directory.UpdateSelf(profile);
    }

    public void Deliver(SessionMessage.Publish message, PeerId from, string? fromName, TimeSpan sentAt)
    {
        Delivery? delivery = null;
        foreach (Subscription subscription in _subscriptions.Match(message.Payload.Topic))
        {
            if (subscription.Version > message.After && subscription.Version <= message.Version && subscription.StartedAt <= sentAt - message.Age)
                subscription.Add(delivery ??= new(message.Payload, from, fromName, network.Name, network.Context));
        }
    }

    public void OnSkipped(SessionMessage.Skipped skipped, string sender)
    {
        foreach (Subscription subscription in skipped.Topic.Length == 0 ? _reachable.OfType<Subscription>() : _subscriptions.Match(skipped.Topic))
        {
            subscription.AddMissed(skipped.Count);
            network.Context.ReportMissed(subscription.Pattern, skipped.Count, $"the connection from {sender} was too slow or interrupted");
        }
    }

    /// <summary>Finds the handler of a topic. A stopping host has none, so that callers fail over.</summary>
    public RequestHandler? FindHandler(string topic) => !view.Ending.HasBegun && _handlers.Match(topic) is [var first, ..] ? first : null;

    private MemberProfile? Describe(long version)
    {
        ImmutableSortedDictionary<string, string> tags = network.IsFallback ? MemberProfile.NoTags : MemberProfile.NoTags.AddRange(view.Status.Tags);
        if (_profile is null && network.OwnName is null && tags.IsEmpty && _reachable.Length == 0 && Listener is null)
            return null;
        return new(view.Endpoints.Run ??= network.Random.NextInt64(1L << 52), version)
        {
            Name = network.OwnName,
            Tags = tags,
            HasState = !network.IsFallback && network.Context.Mesh.HasState,
            Subscriptions = Summarize<Subscription>(),
            Handlers = Summarize<RequestHandler>(),
        };
    }

    private void WarnOfOpenNetwork()
    {
        if (_hasWarned || network.Name.IsPrivate || Array.Find(_reachable, endpoint => endpoint is RequestHandler) is not { } handler)
            return;
        _hasWarned = true;
        MeshLog.ServingInOpenNetwork.To(network.Context.Log, handler.Pattern, network.Name);
    }

    private TopicIndex<T> Index<T>()
        where T : Endpoint => new(_reachable.OfType<T>().Select(endpoint => (endpoint.Pattern, endpoint)));

    private ImmutableArray<TopicInterest> Summarize<T>()
        where T : Endpoint =>
        MemberProfile.Summarize([.. _reachable.OfType<T>().Select(endpoint => new TopicInterest(endpoint.Pattern, endpoint.Version))]);
}
