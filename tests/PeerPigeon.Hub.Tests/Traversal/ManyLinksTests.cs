using System.Collections.Immutable;
using System.Net;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using PeerPigeon.WebRtc;
using Xunit.Abstractions;

namespace PeerPigeon.Hub.Tests;

/// <summary>One endpoint with the links of a whole fleet, over real sockets, DTLS and a real relay.</summary>
[Trait("Category", "Long")]
public sealed class ManyLinksTests(ITestOutputHelper output)
{
    private const int Relayed = 1_200;
    private const int Direct = 100;
    private const int AtOnce = 100;

    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Office_holds_1300_links_and_answers_each_offer_with_one_signal()
    {
        await using HubServer hub = await TestHub.StartAsync("nat-traversal = on");
        using WebSocketSignalingConnector connector = new();
        using RelayPool officeRelay = NewPool(1), shopRelay = NewPool(2);
        RtcOptions options = new() { Bind = IPAddress.Loopback, HasPacketRelay = true };
        await using RtcEndpoint office = new(options), behindFirewalls = new(options with { RelayOnly = true });
        // Direct links are told apart by their remote address, so each needs an endpoint.
        RtcEndpoint[] reachable = [.. Enumerable.Range(0, Direct).Select(_ => new RtcEndpoint(options))];
        try
        {
            List<End> shops = [];
            long began = TimeProvider.System.GetTimestamp();
            foreach (RtcEndpoint[] batch in Enumerable.Repeat(behindFirewalls, Relayed).Concat(reachable).Chunk(AtOnce))
            {
                End[] opening = [.. batch.Select(shop => Link(new(shop, shop == behindFirewalls ? shopRelay : null), new(office, officeRelay)))];
                await Task.WhenAll(opening.SelectMany(shop => (Task[])[shop.Opened.Task, shop.Other.Opened.Task])).WaitAsync(HangGuard);
                shops.AddRange(opening);
            }

            output.WriteLine($"opened in {TimeProvider.System.GetElapsedTime(began).TotalSeconds:0.0} s; process has {Environment.WorkingSet >> 20} MiB");
            foreach ((int number, End shop) in shops.Index())
                Assert.Equal(DataSend.Sent, (await shop.Other.Opened.Task).TrySend(BitConverter.GetBytes(number), isBinary: true));

            Assert.Equal(Enumerable.Range(0, shops.Count), await Task.WhenAll(shops.Select(shop => shop.Received.Task)).WaitAsync(HangGuard));
            Assert.Equal(Relayed + Direct, office.Connections);
            Assert.Equal(Relayed, shops.Count(shop => shop.Connection.Path!.IsRelayed));
            Assert.All(shops, shop => Assert.Equal(0, shop.Other.TrickledCandidates));
        }
        finally
        {
            await Task.WhenAll(reachable.Select(endpoint => endpoint.DisposeAsync().AsTask()));
        }

        RelayPool NewPool(int peer)
        {
            RelayPool pool = new(() => new(connector, PeerId.Parse(HubClient.Name(peer)), NetworkName.Parse("fleet"), TimeProvider.System));
            pool.UseHub(new(hub.Urls[0]));
            return pool;
        }
    }

    private static End Link(End shop, End office)
    {
        (shop.Other, office.Other) = (office, shop);
        shop.Connection.CreateChannel("messages");
        Assert.True(shop.Connection.TryOffer(out string? fault), fault);
        return shop;
    }

    private sealed class End : IPeerConnectionObserver
    {
        public End(RtcEndpoint endpoint, IPacketRelay? relay) => Connection = endpoint.CreateConnection(this, new(relay, Announce));

        public PeerConnection Connection { get; }

        public End Other { get; set; } = null!;

        public int TrickledCandidates { get; private set; }

        public TaskCompletionSource<DataChannel> Opened { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<int> Received { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void OnDescription(bool isOffer, string sdp)
        {
            if (!(isOffer ? Other.Connection.TryAnswer(sdp, out string? fault) : Other.Connection.TryAccept(sdp, out fault)))
                OnClosed(fault);
        }

        public void OnCandidate(LocalCandidate candidate)
        {
            TrickledCandidates++;
            Other.Connection.AddCandidate(candidate.Candidate, candidate.Ufrag);
        }

        public void OnChannelOpen(DataChannel channel) => Opened.TrySetResult(channel);

        public void OnMessage(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary) =>
            Received.TrySetResult(BitConverter.ToInt32(message.Span));

        public void OnBufferedLow(PeerConnection connection)
        {
        }

        public void OnChannelClosed(DataChannel channel)
        {
        }

        public void OnClosed(string reason)
        {
            Opened.TrySetException(new IOException(reason));
            Received.TrySetException(new IOException(reason));
        }

        private void Announce(string ufrag, ImmutableArray<string> candidates) => Other.Connection.ReplaceCandidates(candidates);
    }
}
