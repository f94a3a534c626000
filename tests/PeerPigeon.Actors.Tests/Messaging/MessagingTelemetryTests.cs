using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Akka.Actor;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.Actors.Tests;

/// <summary>Durations, baggage and trace context of topics, requests and durable messages.</summary>
public sealed class MessagingTelemetryTests : DurableSpec
{
    private static readonly To AtEdge = To.Name("edge");

    [Fact]
    public void Handlers_and_calls_are_measured_by_pattern_and_error()
    {
        using Durations durations = new();
        Edge.Mesh.Handle<int, int>("visits.*", (visit, _) => visit > 0 ? Task.FromResult(visit) : throw new IOException("no disk"));
        Subscribe<int>(Edge, "news.>");
        Pass(3);

        World.Run(() => Office.Mesh.AskAsync<int>(AtEdge, "visits.a", 1));
        Fails(MeshErrors.HandlerFailed, () => World.Run(() => Office.Mesh.AskAsync<int>(AtEdge, "visits.a", 0)));
        AskAll(Office, To.All, "visits.b");
        AwaitReceipt(Enqueue(1, "visits.c"));
        Publish(Office, "news.a", 1);
        Fails(MeshErrors.BadTopic, () => Publish(Office, "not a *", 1));
        Pass(3);

        Assert.Equal(
            ["visits.* request", "visits.* request System.IO.IOException", "visits.* request", "visits.* durable", "news.> publication"],
            durations.Of("messaging.process.duration", "messaging.destination.template", "peerpigeon.message.kind", "error.type"));
        Assert.Equal(
            ["ask visits.a", "ask visits.a handler_failed", "ask_all visits.b", "enqueue visits.c", "publish news.a", "publish (other) bad_topic"],
            durations.Of("messaging.client.operation.duration", "messaging.operation.name", "messaging.destination.name", "error.type"));
    }

    [Fact]
    public void Topics_beyond_the_limit_share_one_series()
    {
        MessagingMeters.BoundedNames names = new();

        string[] tags = [.. Enumerable.Range(0, 1000).Select(job => names.Limit($"jobs.{job}"))];

        Assert.Equal(MessagingMeters.MaxDestinations + 1, tags.Distinct(StringComparer.Ordinal).Count());
        Assert.Equal(("jobs.0", "(other)"), (names.Limit("jobs.0"), tags[^1]));
    }

    [Fact]
    public void Baggage_reaches_every_kind_of_receiver_within_its_limit_and_is_no_header()
    {
        List<string> seen = [];
        void Note(TopicMessage<int> message) =>
            seen.Add($"{string.Join('|', Activity.Current!.Baggage.Select(item => $"{item.Key}:{item.Value}"))} {message.Headers.Count}");
        Edge.Mesh.Handle<int, int>("work", (_, message, _) =>
        {
            Note(message);
            return Task.FromResult(0);
        });
        _ = World.Begin(async () =>
        {
            await foreach (TopicMessage<int> message in Edge.Mesh.SubscribeAsync<int>("news"))
                Note(message);
        });
        Pass(3);

        World.Run(async () =>
        {
            using Activity call = new Activity("call").AddBaggage("tenant", "old").AddBaggage("huge", new('x', 9000)).AddBaggage("a b", "1")
                .AddBaggage("tenant", "büro, 7=;").Start();
            await Office.Mesh.PublishAsync("news", 1);
            await Office.Mesh.AskAsync<int>(AtEdge, "work", 1);
            await Office.Mesh.EnqueueAsync(AtEdge, "work", 1, TimeSpan.FromHours(1));
        });
        Pass(5);

        Assert.Equal(Enumerable.Repeat("tenant:büro, 7=;|a b:1 0", 3), seen);
    }

    [Theory]
    [InlineData("fleet", false, 1)]
    [InlineData("fleet", true, 0)]
    [InlineData("global", false, 0)]
    public void Baggage_is_not_sent_where_strangers_may_read_it(string home, bool inGlobal, int headers)
    {
        using Activity call = new Activity("call").AddBaggage("tenant", "north").Start();

        Assert.Equal(headers, MessageMetadata.HeadersOf(new() { InGlobal = inGlobal }, Protocol.NetworkName.Parse(home), isDurable: false).Count);
    }

    [Fact]
    public void Span_of_an_actor_continues_the_trace_of_the_caller()
    {
        using ActivitySource source = new(nameof(MessagingTelemetryTests));
        using ActivityListener listener = new()
        {
            ShouldListenTo = other => other == source,
            Sample = (ref _) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(listener);
        Edge.PubSub.Mediator.Tell(new MeshPubSub.Serve<int>("work", World.System.ActorOf(Props.Create(() => new Traced(source)))));
        Pass(3);

        (string expected, string reply) = World.Run(async () =>
        {
            using Activity call = new Activity("call").AddBaggage("tenant", "north").Start();
            return ($"{call.TraceId} north", await Office.Mesh.AskAsync<string>(AtEdge, "work", 1));
        });

        Assert.Equal(expected, reply);
    }

    internal sealed class Traced(ActivitySource source) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            Activity.Current = null;      // as on a dispatcher's thread
            using Activity? span = ((TopicMessage<int>)message).StartActivity(source, "book");
            Sender.Tell($"{span?.TraceId} {span?.GetBaggageItem("tenant")}");
        }
    }

    /// <summary>The measurements of this thread, on which the world runs. Other tests run at the same time.</summary>
    private sealed class Durations : IDisposable
    {
        private readonly ConcurrentQueue<(string Name, Dictionary<string, object?> Tags)> _all = [];
        private readonly MeterListener _listener = new();

        public Durations()
        {
            int thread = Environment.CurrentManagedThreadId;
            _listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) =>
            {
                if (Environment.CurrentManagedThreadId == thread)
                    _all.Enqueue((instrument.Name, new(tags.ToArray(), StringComparer.Ordinal)));
            });
            _listener.EnableMeasurementEvents(MessagingMeters.ProcessDuration);
            _listener.EnableMeasurementEvents(MessagingMeters.OperationDuration);
        }

        public IEnumerable<string> Of(string name, params string[] tags) =>
            _all.Where(one => one.Name == name).Select(one => string.Join(' ', tags.Select(tag => one.Tags.GetValueOrDefault(tag))).Trim());

        public void Dispose() => _listener.Dispose();
    }
}
