using System.Collections.Immutable;
using PeerPigeon.Actors.Internal.Base.Context;
using PeerPigeon.Actors.Internal.Base.Diagnostics;
using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Features.Messaging;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>The subscribers for which this peer keeps its events: those of the registry, and those that its host expects.</summary>
/// <remarks>An expected subscriber is never announced, and the registry overrides it with a registration or a deletion.</remarks>
internal sealed class Audience
{
    private const int MaxCachedTopics = 4096;

    private readonly SubscriberRegistry _registry;
    private readonly Dictionary<string, ImmutableArray<To>> _matches = [];
    private (SubscriberTopic Topic, To Subscriber)[]? _all;

    public Audience(SubscriberRegistry registry)
    {
        _registry = registry;
        registry.Changed += OnChanged;
    }

    /// <summary>Raised for a subscriber that has a further topic.</summary>
    public event Action<To>? Grown;

    public IEnumerable<SubscriberTopic> Topics => All.Select(one => one.Topic);

    private (SubscriberTopic Topic, To Subscriber)[] All => _all ??=
        [.. _registry.Current.Registered.Select(entry => entry.Topic).Concat(_registry.Expected).Select(one => (one, To.ParseSubscriber(one.Subscriber)))];

    /// <summary>The subscribers of a topic.</summary>
    public ImmutableArray<To> Match(string topic)
    {
        if (_matches.TryGetValue(topic, out ImmutableArray<To> known))
            return known;
        if (_matches.Count >= MaxCachedTopics)
            _matches.Clear();
        ImmutableArray<To>.Builder found = ImmutableArray.CreateBuilder<To>();
        foreach ((SubscriberTopic one, To subscriber) in All)
        {
            if (Protocol.Topics.Matches(one.Pattern, topic) && !found.Contains(subscriber))
                found.Add(subscriber);
        }

        return _matches[topic] = found.ToImmutable();
    }

    private void OnChanged(SubscriberTopic topic, bool isAdded)
    {
        _all = null;
        _matches.Clear();
        if (isAdded)
            Grown?.Invoke(To.ParseSubscriber(topic.Subscriber));
    }
}
