using System.Collections.Concurrent;
using System.Diagnostics;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore.Tests.Traces;

public sealed class TraceTests
{
    [Fact]
    public async Task Joining_sending_and_reading_are_spans_with_their_outcome()
    {
        using Spans spans = new();
        await using TwoPeers peers = await TwoPeers.StartAsync();
        string id = peers.First.PeerId.ToString();
        await peers.LinkedAsync();
        await peers.TalkAsync();
        await peers.First.Dht.PutAsync("k", new JValue(1));
        await peers.First.Dht.GetAsync("k");
        await peers.First.Dht.GetAsync("nothing");
        await Assert.ThrowsAsync<MeshException>(() => peers.First.SendDirectMessageAsync(PeerId.Parse(new string('9', 40)), new JValue("psst")));

        Assert.Equal("linked", Assert.Single(spans.Of(id, "peerpigeon.join")).GetTagItem("outcome"));
        Assert.Equal("connected", spans.Of(id, "peerpigeon.hub.connect")[^1].GetTagItem("outcome"));
        Assert.Equal("taken", Assert.Single(spans.Of(id, "peerpigeon.publish")).GetTagItem("outcome"));
        Assert.Equal("written", Assert.Single(spans.Of(id, "peerpigeon.dht.put")).GetTagItem("outcome"));
        Assert.Equal(["found", "nothing"], spans.Of(id, "peerpigeon.dht.get").Select(span => span.GetTagItem("outcome")));
        Activity[] direct = spans.Of(id, "peerpigeon.direct");
        Assert.Equal("acknowledged", direct[0].GetTagItem("outcome"));
        Assert.Equal((ActivityStatusCode.Error, MeshErrors.UnknownPeer), (direct[1].Status, direct[1].GetTagItem("error.type")));
        Assert.All(direct, span => Assert.Equal("gaming", span.GetTagItem("peerpigeon.network")));
    }

    [Fact]
    public async Task Fallback_span_lasts_from_too_few_home_peers_to_the_switch()
    {
        using Spans spans = new();
        await using TwoPeers peers = await TwoPeers.StartAsync(hocon: "peerpigeon.fallback { delay = 500 ms, return-dwell = 500 ms }");
        string id = peers.First.PeerId.ToString();
        await peers.LinkedAsync();
        // Spans see a change before the application does, so the last one has started when the application learns that home has too few peers.
        var begun = 0;
        TaskCompletionSource<int> flipped = new(TaskCreationOptions.RunContinuationsAsynchronously);
        peers.First.StatusChanged += (_, change) =>
        {
            if (change.Status.Fallback.State == FallbackPhase.Thin)
                begun = spans.Begun(id, "peerpigeon.fallback");
            else if (change.Status.IsInFallbackMode)
                flipped.TrySetResult(begun);
        };

        // A peer in global provides the first link, which triggers the switch.
        await peers.Second.DisconnectAsync();
        peers.Second.SetNetworkName("global");
        await peers.Second.ConnectAsync();
        int begunWhileThin = await flipped.Task.WaitAsync(TimeSpan.FromMinutes(1));

        Activity[] ended = spans.Of(id, "peerpigeon.fallback");
        Assert.Equal(begunWhileThin, ended.Length);
        Assert.Contains("fell back", (string?)ended[^1].GetTagItem("outcome"), StringComparison.Ordinal);
    }

    private sealed class Spans : IDisposable
    {
        private readonly ConcurrentQueue<Activity> _begun = [];
        private readonly ConcurrentQueue<Activity> _ended = [];
        private readonly ActivityListener _listener;

        public Spans()
        {
            _listener = new()
            {
                ShouldListenTo = static source => source.Name == MeshActivities.SourceName,
                Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
                ActivityStarted = _begun.Enqueue,
                ActivityStopped = _ended.Enqueue,
            };
            ActivitySource.AddActivityListener(_listener);
        }

        /// <summary>The spans that have ended.</summary>
        public Activity[] Of(string peer, string name) => [.. _ended.Where(span => IsOf(span, peer, name))];

        /// <summary>The number of spans that have started.</summary>
        public int Begun(string peer, string name) => _begun.Count(span => IsOf(span, peer, name));

        public void Dispose() => _listener.Dispose();

        private static bool IsOf(Activity span, string peer, string name) =>
            span.OperationName == name && (string?)span.GetTagItem("peerpigeon.peer") == peer;
    }
}
