using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A fixture in which the office publishes events, and replicas without a state directory subscribe to them.</summary>
public abstract class EventSpec(string settings = "") : DurableSpec(settings)
{
    protected const string Paid = "order.paid";

    /// <summary>The events that handlers have completed, in order.</summary>
    protected List<TopicMessage<int>> Handled { get; } = [];

    /// <summary>Decides which deliveries throw.</summary>
    protected Func<TopicMessage<int>, bool> IsFailing { get; set; } = _ => false;

    protected int[] ValuesOf(string subscriber) => [.. Handled.Where(one => one.Subscriber == subscriber).Select(one => one.Value)];

    protected void AssertEachOnce(string subscriber, params int[] values) => Assert.Equal(values, ValuesOf(subscriber).Order());

    /// <summary>Adds a replica that subscribes at each start, and waits for its confirmation.</summary>
    protected TestPeer AddReplica(string subscriber, string pattern = Paid, Action<MeshOptions>? configure = null)
    {
        TestPeer replica = Add($"{subscriber}-{World.Peers.Count}", configure).OnStart(peer => Listen(peer, subscriber, pattern));
        AwaitSubscribed(replica);
        return replica;
    }

    protected IAsyncDisposable Listen(TestPeer peer, string subscriber, string pattern = Paid, int? maxConcurrency = null) =>
        peer.Mesh.Handle<int, int>(pattern, (_, message, _) =>
        {
            if (IsFailing(message))
                throw new IOException("the database is down");
            Handled.Add(message);
            return Task.FromResult(0);
        }, new ReceiveOptions { Subscriber = subscriber, MaxConcurrency = maxConcurrency ?? ReceiveOptions.Default.MaxConcurrency });

    protected void AwaitSubscribed(TestPeer replica) => World.Run(() => replica.Mesh.Queue.WaitUntilSubscribedAsync());

    protected EnqueuedMessage Raise(int value, string topic = Paid, CallOptions? options = null, TestPeer? from = null) =>
        World.Run(() => (from ?? Office).Mesh.EnqueueAsync(To.Subscribers, topic, value, TimeSpan.FromDays(30), options));

    protected EnqueuedMessage[] RaiseMany(int count, CallOptions? options = null) =>
        [.. Enumerable.Range(0, count).Select(value => Raise(value, options: options))];

    protected void Stop(params TestPeer[] peers)
    {
        Array.ForEach(peers, peer => peer.Leave());
        Pass(15);
    }

    protected IReadOnlyList<string> Delete(string subscriber, string? topic = null, TestPeer? at = null) =>
        World.Run(() => (at ?? Carrier).Mesh.Queue.DeleteSubscriberAsync(subscriber, topic));

    protected SubscriberStatus StatusOf(string subscriber) => UsageOf(Office).Subscribers.Single(one => one.Name == subscriber);
}
