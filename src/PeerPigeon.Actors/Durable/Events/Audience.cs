using System.Collections.Immutable;

namespace PeerPigeon.Actors.Durable;

/// <summary>The subscribers for which this peer keeps its events: those of the registry, and the expected ones.</summary>
internal sealed class Audience
{
    private const int MaxCachedTopics = 4096;

    private readonly SubscriberRegistry _registry;
    private readonly ExpectedSubscribers _expected;
    private readonly Dictionary<string, ImmutableArray<To>> _matches = [];
    private (SubscriberTopic Topic, To Subscriber)[]? _all;

    public Audience(SubscriberRegistry registry, ExpectedSubscribers expected)
    {
        _registry = registry;
        _expected = expected;
        registry.Changed += OnChanged;
        expected.Changed += OnChanged;
    }

    /// <summary>Raised for a subscriber that has a further topic.</summary>
    public event Action<To>? Grown;

    public IEnumerable<SubscriberTopic> Topics => All.Select(one => one.Topic);

    private (SubscriberTopic Topic, To Subscriber)[] All => _all ??=
    [
        .. _registry.Current.Registered.Select(entry => entry.Topic).Concat(_expected.Topics).Order(SubscriberTopic.ByName)
            .Select(topic => (topic, To.ParseSubscriber(topic.Subscriber))),
    ];

    /// <summary>The topics that have been deleted, in the registry or here.</summary>
    public IEnumerable<SubscriberTopic> Deleted =>
        _registry.Current.Entries.Values.Where(entry => entry.IsDeleted).Select(entry => entry.Topic).Concat(_expected.Dismissed);

    /// <summary>Deletes a topic for the application. The deletion of an expected one is not announced either.</summary>
    /// <returns>False if the registry is full.</returns>
    public bool TryDelete(SubscriberTopic topic)
    {
        if (_registry.Current.Find(topic) is not null)
            return _registry.TryChange(topic, isDeleted: true);
        _expected.Dismiss(topic);
        return true;
    }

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
