using System.Security.Cryptography;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Streams between native peers.</summary>
[Trait("Tier", "Commit")]
public sealed class TransferTests : IDisposable
{
    private const int Rate = 500_000;
    private static readonly StreamOptions Confirmed = new() { Confirm = true };

    private readonly TestWorld _world = new(Seeds.Of(48), "peerpigeon.stream.links = 1");
    private readonly byte[] _content = new byte[6_000_000];
    private readonly List<MeshStream> _streams = [];

    public TransferTests() => new Random(1).NextBytes(_content);

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Stream_reaches_a_non_neighbour_over_a_link_that_is_not_counted()
    {
        TestPeer[] peers = Start(10);
        TestPeer sender = peers[0], receiver = peers.First(peer => AreApart(sender, peer));
        int links = sender.Mesh.GetStatus().ConnectedCount;

        Task<SentStream> sending = Send(sender, receiver);
        byte[] received = Finish(Receive());

        Assert.True(_content.AsSpan().SequenceEqual(received));
        Assert.Equal((true, Convert.ToHexStringLower(SHA256.HashData(_content))), (Finish(sending).IsConfirmed, Finish(sending).Sha256));
        Assert.Equal(links, sender.Mesh.GetStatus().ConnectedCount);
        Assert.DoesNotContain(receiver.Mesh.GetPeers(), link => link.PeerId == sender.Id);
    }

    [Fact]
    public void Streams_wait_for_a_free_link_at_both_ends_unless_they_are_cancelled()
    {
        TestPeer[] peers = Start(10);
        TestPeer sender = peers[0];
        TestPeer[] distant = [.. peers.Where(peer => AreApart(sender, peer))];
        TestPeer receiver = distant[0], rival = distant.First(peer => AreApart(receiver, peer));
        foreach (TestPeer peer in peers)
            peer.Mesh.StreamReceived += (_, stream) => _ = stream.CopyToAsync(Stream.Null);
        _world.Links.LimitBandwidth(sender.Id, Rate, Rate);
        Task<SentStream> first = Send(sender, receiver);
        _world.WaitUntil(() => _streams.Count > 0);

        using CancellationTokenSource cancel = new();
        Task<SentStream> cancelled = Begin(() => sender.Mesh.SendStreamAsync(rival.Id, Stream.Null, Confirmed, cancellationToken: cancel.Token));
        Task<SentStream>[] waiting = [Send(sender, rival), Send(rival, receiver)];
        _world.Advance(TimeSpan.FromSeconds(5));
        Assert.Single(_streams);
        cancel.Cancel();

        Assert.ThrowsAny<OperationCanceledException>(() => Finish(cancelled));
        Assert.All(Finish(Task.WhenAll([first, .. waiting])), sent => Assert.True(sent.IsConfirmed));
        Assert.Equal(3, _streams.Count);
    }

    [Fact]
    public void A_link_for_streams_is_reused_and_closes_when_idle()
    {
        TestPeer[] peers = Start(10);
        TestPeer sender = peers[0], receiver = peers.First(peer => AreApart(sender, peer));
        bool SendOne()
        {
            _streams.Clear();
            Task<SentStream> sending = Send(sender, receiver);
            _ = Receive();
            return Finish(sending).IsConfirmed;
        }

        Assert.True(SendOne());
        _world.Links.ForbidLink(sender.Id, receiver.Id);      // stops new links only
        _world.Advance(TimeSpan.FromSeconds(20));
        Assert.True(SendOne());
        _world.Advance(TimeSpan.FromSeconds(45));

        Assert.Equal(MeshErrors.PeerUnreachable, Assert.Throws<MeshException>(() => Finish(Send(sender, receiver))).Code);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_stream_resumes_after_an_outage(bool confirm)
    {
        TestPeer[] peers = Start(2);
        _world.Links.LimitBandwidth(peers[0].Id, Rate, Rate);
        Task<SentStream> sending = Send(peers[0], peers[1], new() { Confirm = confirm });
        Task<byte[]> receiving = Receive();
        _world.Advance(TimeSpan.FromSeconds(4));

        using (_world.Partition(peers[0]))
        {
            _world.Advance(TimeSpan.FromSeconds(30));
            Assert.Equal(0, peers[0].Mesh.GetStatus().ConnectedCount);
        }

        Assert.True(_content.AsSpan().SequenceEqual(Finish(receiving)));
        Assert.Equal(_content.Length, Finish(sending).Bytes);
        Assert.Single(_streams);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_part_from_an_earlier_stream_is_skipped_only_if_it_has_the_same_content(bool isSame)
    {
        TestPeer[] peers = Start(2);
        using MemoryStream part = new();
        part.Write(isSame ? _content.AsSpan(0, 1_000_000) : new byte[1_000_000]);
        Task<SentStream> sending = Send(peers[0], peers[1]);
        _world.WaitUntil(() => _streams.Count == 1);

        long kept = _world.Run(() => _streams[0].ResumeAsync(part));
        _world.Run(() => _streams[0].CopyToAsync(part));

        Assert.Equal((isSame ? 1_000_000 : 0, _content.Length - kept), (kept, _streams[0].BytesReceived));
        Assert.True(_content.AsSpan().SequenceEqual(part.ToArray()));
        Assert.True(Finish(sending).IsConfirmed);
    }

    [Fact]
    public void Sender_is_notified_when_the_receiver_did_not_keep_the_data()
    {
        TestPeer[] peers = Start(2);
        peers[1].Mesh.StreamReceived += (_, stream) => stream.ConfirmsManually = true;
        Task<SentStream> sending = Send(peers[0], peers[1]);
        Finish(Receive());
        _world.Advance(TimeSpan.FromSeconds(5));
        Assert.False(sending.IsCompleted);

        _streams[0].Abort("the disk is full");

        Assert.Contains("the disk is full", Assert.Throws<MeshException>(() => Finish(sending)).Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(0), InlineData(100)]
    public void Stream_that_the_handler_never_reads_is_not_confirmed(int size)
    {
        TestPeer[] peers = Start(2);
        using MemoryStream content = new(new byte[size]);

        Task<SentStream> sending = Begin(() => peers[0].Mesh.SendStreamAsync(peers[1].Id, content, Confirmed));

        Assert.Equal(MeshErrors.StreamAborted, Assert.Throws<MeshException>(() => Finish(sending)).Code);
    }

    [Fact]
    public void A_stream_fails_when_its_receiver_stays_away()
    {
        _world.AllowException<MeshException>();      // of the crashed receiver
        TestPeer[] peers = Start(2);
        _world.Links.LimitBandwidth(peers[0].Id, Rate, Rate);
        Task<SentStream> sending = Send(peers[0], peers[1]);
        _ = Receive();
        _world.Advance(TimeSpan.FromSeconds(2));

        peers[1].Crash();

        MeshException error = Assert.Throws<MeshException>(() => Finish(sending));
        Assert.Equal(MeshErrors.StreamAborted, error.Code);
        Assert.Matches("ended after [1-9][0-9]* bytes", error.Message);
    }

    [Fact]
    public void A_message_overtakes_a_stream_on_a_slow_line()
    {
        TestPeer[] peers = Start(2);
        _world.Links.LimitBandwidth(peers[0].Id, 250_000, 250_000);
        _ = Send(peers[0], peers[1]);
        _ = Receive();
        _world.Advance(TimeSpan.FromSeconds(3));
        DateTimeOffset start = _world.Time.GetUtcNow();

        _world.Run(() => peers[0].Mesh.SendDirectMessageAsync(peers[1].Id, "hello"));

        Assert.InRange(_world.Time.GetUtcNow() - start, TimeSpan.Zero, TimeSpan.FromMilliseconds(300));
        Assert.InRange(_streams[0].BytesReceived, 600_000, 900_000);
    }

    [Fact]
    public void Many_senders_share_the_only_link_of_a_receiver_and_survive_its_outage()
    {
        TestPeer[] peers = Start(12);
        TestPeer receiver = peers[0];
        receiver.Mesh.StreamReceived += (_, stream) => _ = stream.CopyToAsync(Stream.Null);
        _world.Links.LimitBandwidth(receiver.Id, Rate, Rate);
        Task<SentStream>[] sending = [.. peers.Where(peer => AreApart(receiver, peer)).Take(4).Select(peer => Send(peer, receiver))];
        _world.Advance(TimeSpan.FromSeconds(3));

        using (_world.Links.Partition([receiver.Id]))
            _world.Advance(TimeSpan.FromSeconds(90));

        Assert.All(Finish(Task.WhenAll(sending)), sent => Assert.True(sent.IsConfirmed));
        Assert.Equal(4, _streams.Count);
    }

    [Fact]
    public void Sender_whose_source_hangs_does_not_block_the_links_of_the_receiver()
    {
        TestPeer[] peers = Start(10);
        TestPeer receiver = peers[0];
        TestPeer[] distant = [.. peers.Where(peer => AreApart(receiver, peer))];
        receiver.Mesh.StreamReceived += (_, stream) => _ = stream.CopyToAsync(Stream.Null);
        Task<SentStream> hung = Begin(() => distant[0].Mesh.SendStreamAsync(receiver.Id, new HungSource(), Confirmed));
        _world.WaitUntil(() => _streams.Count > 0);

        Assert.True(Finish(Send(distant[1], receiver)).IsConfirmed);
        Assert.False(hung.IsCompleted);
    }

    [Fact]
    public void Files_for_one_receiver_wait_for_each_other_unless_they_are_cancelled()
    {
        TestPeer[] peers = Start(2);
        peers[1].Mesh.StreamReceived += (_, stream) => _ = stream.CopyToAsync(Stream.Null);
        using CancellationTokenSource cancel = new();
        _ = Begin(() => peers[0].Mesh.SendStreamAsync(peers[1].Id, new HungSource()));
        _world.WaitUntil(() => _streams.Count > 0);

        Finish(Begin(async () =>
        {
            Task<SentStream>[] before = [.. Enumerable.Range(0, 20).Select(_ => SendSmall(CancellationToken.None))];
            Task<SentStream> cancelled = SendSmall(cancel.Token), last = SendSmall(CancellationToken.None);
            cancel.Cancel();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
            return await Task.WhenAll([.. before, last]);
        }));

        Assert.Equal(21, _streams.Count(stream => stream.BytesReceived == 100_000));

        Task<SentStream> SendSmall(CancellationToken stop) =>
            peers[0].Mesh.SendStreamAsync(peers[1].Id, new MemoryStream(_content, 0, 100_000), Confirmed, cancellationToken: stop);
    }

    [Fact]
    public void Source_that_ends_before_its_declared_size_fails_at_both_ends()
    {
        TestPeer[] peers = Start(2);
        Task<SentStream> sending = Send(peers[0], peers[1], Confirmed with { TotalSize = _content.Length + 1 });

        Assert.Equal(MeshErrors.StreamAborted, Assert.Throws<MeshException>(() => Finish(Receive())).Code);
        Assert.Contains("6000000 of 6000001", Assert.Throws<MeshException>(() => Finish(sending)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Stream_obeys_its_rate_limit()
    {
        TestPeer[] peers = Start(2);
        _ = Send(peers[0], peers[1], new() { BytesPerSecond = 100_000, Confirm = false });
        _ = Receive();

        _world.Advance(TimeSpan.FromSeconds(10));

        Assert.InRange(_streams[0].BytesReceived, 900_000, 1_100_000);
    }

    private static bool AreApart(TestPeer one, TestPeer other) => one != other && one.Mesh.GetPeers().All(link => link.PeerId != other.Id);

    private TestPeer[] Start(int count)
    {
        TestPeer[] peers =
            [.. Enumerable.Range(0, count).Select(_ => _world.AddPeer(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback) = ("team", false)))];
        foreach (TestPeer peer in peers)
            peer.Mesh.StreamReceived += (_, stream) => _streams.Add(stream);
        _world.Advance(TimeSpan.FromSeconds(60));
        return peers;
    }

    private Task<SentStream> Send(TestPeer from, TestPeer to, StreamOptions? options = null) => Begin(async () =>
    {
        using MemoryStream content = new(_content);
        return await from.Mesh.SendStreamAsync(to.Id, content, options ?? Confirmed);
    });

    private Task<byte[]> Receive()
    {
        _world.WaitUntil(() => _streams.Count > 0);
        return Begin(async () =>
        {
            using MemoryStream copy = new();
            await _streams[0].CopyToAsync(copy);
            return copy.ToArray();
        });
    }

    private Task<T> Begin<T>(Func<Task<T>> work)
    {
        Task<T>? begun = null;
        _ = _world.Begin(() => begun = work());
        _world.WaitUntil(() => begun is not null);
        return begun!;
    }

    private T Finish<T>(Task<T> task) => _world.Run(() => task, TimeSpan.FromMinutes(10));

    /// <summary>Content of unknown size that never arrives. A pipe would complete its cancelled read on the thread pool, outside the world.</summary>
    private sealed class HungSource : MemoryStream
    {
        public override bool CanSeek => false;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            new(new TaskCompletionSource<int>().Task);
    }
}
