using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A network of named members in virtual time.</summary>
public abstract class MessagingSpec(string settings = "", ulong seed = 52) : IDisposable
{
    // Large values in these tests are filler that stands for data which does not compress.
    protected TestWorld World { get; } = new(Seeds.Of(seed), $"akka.loglevel = ERROR\npeerpigeon.messaging.compression = off\n{settings}");

    public void Dispose()
    {
        World.Dispose();
        GC.SuppressFinalize(this);
    }

    protected TestPeer Add(string name, Action<MeshOptions>? configure = null) => World.AddPeer(mesh =>
    {
        (mesh.NetworkName, mesh.Name, mesh.AllowGlobalFallback) = ("fleet", name, false);
        mesh.Tags["role"] = name.Split('-')[0];
        configure?.Invoke(mesh);
    });

    protected static ReceiveOptions AcceptingDurable { get; } = new() { AcceptDurable = true };

    protected void Pass(double seconds) => World.Advance(TimeSpan.FromSeconds(seconds));

    protected Task Delay(double seconds, CancellationToken cancel = default) => Task.Delay(TimeSpan.FromSeconds(seconds), World.Time, cancel);

    /// <summary>Starts a loop that collects the publications and the durable messages of a topic.</summary>
    protected List<TopicMessage<T>> Subscribe<T>(TestPeer peer, string topic, ReceiveOptions? options = null, double secondsEach = 0)
    {
        List<TopicMessage<T>> received = [];
        options = (options ?? ReceiveOptions.Default) with { AcceptDurable = options?.AcceptDurable ?? true };
        _ = World.Begin(async () =>
        {
            await foreach (TopicMessage<T> message in peer.Mesh.SubscribeAsync<T>(topic, options))
            {
                received.Add(message);
                await Delay(secondsEach);
            }
        });
        return received;
    }

    protected void Publish<T>(TestPeer peer, string topic, params IEnumerable<T> values) => World.Run(async () =>
    {
        foreach (T value in values)
            await peer.Mesh.PublishAsync(topic, value);
    });

    /// <summary>Adds a handler that replies with its member's name, and returns the requests that it starts.</summary>
    protected List<int> Serve(TestPeer peer, string topic = "work", double seconds = 0, ReceiveOptions? options = null)
    {
        List<int> started = [];
        peer.Mesh.Handle<int, string?>(topic, async (request, cancel) =>
        {
            started.Add(request);
            await Delay(seconds, cancel);
            return peer.Mesh.GetStatus().Name;
        }, options);
        return started;
    }

    protected string Ask(TestPeer peer, To to, string topic = "work", CallOptions? options = null) =>
        World.Run(() => peer.Mesh.AskAsync<string>(to, topic, 1, options ?? CallOptions.Default));

    protected Task<string> BeginAsk(TestPeer peer, To to, int request = 1, CallOptions? options = null) =>
        World.Runtime.Begin(() => peer.Mesh.AskAsync<string>(to, "work", request, options ?? CallOptions.Default));

    /// <summary>Makes numbered requests at a steady rate, and returns "ok" or the error code for each.</summary>
    protected string[] Load(TestPeer peer, double perSecond, double seconds, CallOptions? options = null)
    {
        List<Task<string>> calls = [];
        for (var i = 0; i < perSecond * seconds; i++)
        {
            calls.Add(BeginAsk(peer, To.Any, i, options));
            Pass(1 / perSecond);
        }

        World.WaitUntil(() => calls.TrueForAll(call => call.IsCompleted), TimeSpan.FromMinutes(1));
        return [.. calls.Select(OutcomeOf)];
    }

    protected static string OutcomeOf(Task call) =>
        call.IsCompletedSuccessfully ? "ok" : call.Exception?.InnerException is MeshException error ? error.Code : $"{call.Status}";

    protected List<MemberReply<string>> AskAll(TestPeer peer, To to, string topic = "work") => World.Run(async () =>
    {
        List<MemberReply<string>> replies = [];
        await foreach (MemberReply<string> reply in peer.Mesh.AskAllAsync<string>(to, topic, 1))
            replies.Add(reply);
        return replies;
    });

    protected static MeshException Fails(string code, Action call)
    {
        MeshException error = Assert.Throws<MeshException>(call);
        Assert.True(error.Code == code, $"{error.Code}: {error.Message}");
        return error;
    }

    protected double SecondsOf(Action action)
    {
        DateTimeOffset start = World.Time.GetUtcNow();
        action();
        return (World.Time.GetUtcNow() - start).TotalSeconds;
    }
}
