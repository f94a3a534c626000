using System.Text;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Tests;

public sealed class StreamTests : IDisposable
{
    private readonly VirtualActors _actors = new("stream { incoming = 2, outgoing = 1, max-bytes = 10 B, patience = 5 s }");
    private readonly PeerId _remote = VirtualActors.Peer(1);
    private readonly Tests.Probe _network;
    private readonly IActorRef _peer;
    private readonly FakeLink _link;

    public StreamTests()
    {
        (_peer, _network) = _actors.StartBelow(RemotePeerActor.Props(_actors.Mesh, VirtualActors.Team, _remote, _actors.NewProbe().Ref));
        _actors.Tell(_peer, new MakeOffer(LinkNeed.None, _actors.Self, ["fake/1"]));
        _link = _actors.Links.Last.Open();
        _actors.Time.RunUntilIdle();
    }

    public void Dispose() => _actors.Dispose();

    [Fact]
    public void Stream_in_the_legacy_format_arrives_complete()
    {
        MeshStream stream = Begin(
            """{"streamId":"s","type":"file","filename":"f.txt","mimeType":"text/plain","totalSize":5,"chunkSize":4096,"timestamp":1}""");
        Chunk(0, [1, 2, 3]);
        Say("""{"type":"__STREAM_CHUNK__","streamId":"s","chunkIndex":1,"data":[4,5]}""");
        Say("""{"type":"__STREAM_END__","streamId":"s","totalChunks":2}""");

        Assert.Equal([1, 2, 3, 4, 5], Read(stream));
        Assert.Equal(("f.txt", "text/plain", "file", 5L), (stream.FileName, stream.MimeType, stream.Kind, stream.TotalSize));
        Assert.Equal(_link.Arrived, _link.Released);
    }

    [Fact]
    public void Chunks_hold_the_receive_window_until_they_are_read()
    {
        MeshStream stream = Begin();
        Chunk(0, [1, 2, 3]);
        Assert.Equal(_link.Arrived - 1, _link.Released);
        Say("""{"type":"__STREAM_END__","streamId":"s"}""");

        Read(stream);

        Assert.Equal(_link.Arrived, _link.Released);
    }

    [Theory]
    [InlineData("""{"type":"__STREAM_ABORT__","streamId":"s","reason":"nope"}""", "nope")]
    [InlineData("""{"type":"__STREAM_END__","streamId":"s","totalChunks":3}""", "1 of 3 chunks")]
    [InlineData("""{"type":"__STREAM_CHUNK__","streamId":"s","chunkIndex":7,"data":[1]}""", "chunk 7 arrived, but chunk 1 was expected")]
    [InlineData("""{"type":"__STREAM_CHUNK__","streamId":"s","chunkIndex":1,"data":[1,2,3,4,5,6,7,8]}""", "stream.max-bytes (10)")]
    public void Incomplete_stream_is_an_error(string last, string reason)
    {
        MeshStream stream = Begin();
        Chunk(0, [1, 2, 3]);
        Say(last);

        MeshException broken = Assert.Throws<MeshException>(() => Read(stream));
        Assert.Equal(MeshErrors.StreamAborted, broken.Code);
        Assert.Contains(reason, broken.Message, StringComparison.Ordinal);
        Assert.Equal(_link.Arrived, _link.Released);
    }

    [Fact]
    public void Stream_that_ends_before_its_declared_size_is_an_error()
    {
        MeshStream stream = Begin("""{"streamId":"s","totalSize":5}""");
        Chunk(0, [1, 2, 3]);
        Say("""{"type":"__STREAM_END__","streamId":"s","totalChunks":1}""");

        Assert.Contains("3 of 5 bytes", Assert.Throws<MeshException>(() => Read(stream)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Stream_with_a_declared_size_over_the_limit_is_refused_at_once()
    {
        Say("""{"type":"__STREAM_INIT__","streamId":"s","metadata":{"streamId":"s","totalSize":11}}""");

        Assert.Empty(_network.All<StreamHeard>());
        Assert.Equal("s", Assert.Single(Sent<StreamFrame.Abort>()).StreamId);
        Assert.Equal(1, _actors.Drops(DropReason.StreamRefused));
    }

    [Fact]
    public void Incoming_stream_beyond_the_limit_is_refused()
    {
        foreach (string id in (string[])["a", "b", "c"])
            Say($$"""{"type":"__STREAM_INIT__","streamId":"{{id}}"}""");

        Assert.Equal(2, _network.All<StreamHeard>().Count);
        Assert.Equal("c", Assert.Single(Sent<StreamFrame.Abort>()).StreamId);
    }

    [Fact]
    public void Accepted_stream_that_is_not_read_is_aborted()
    {
        MeshStream stream = Begin();
        Chunk(0, [1, 2, 3]);
        _actors.Time.Advance(TimeSpan.FromSeconds(11));

        Assert.Contains("stream.patience", Assert.Throws<MeshException>(() => Read(stream)).Message, StringComparison.Ordinal);
        Assert.Equal(_link.Arrived, _link.Released);
        Assert.Null(_link.Closed);
    }

    [Fact]
    public void New_streams_do_not_extend_the_timeout_of_an_unread_one()
    {
        Begin();
        Chunk(0, [1, 2, 3]);
        for (var i = 0; i < 3; i++)
        {
            _actors.Time.Advance(TimeSpan.FromSeconds(4));
            Say($$"""{"type":"__STREAM_INIT__","streamId":"other-{{i}}"}""");
            Say($$"""{"type":"__STREAM_END__","streamId":"other-{{i}}"}""");
        }

        Assert.Equal(_link.Arrived, _link.Released);
    }

    [Fact]
    public void Abandoning_a_fully_received_stream_releases_its_remaining_chunks()
    {
        MeshStream stream = Begin();
        Chunk(0, [1]);
        Chunk(1, [2]);
        Chunk(2, [3]);
        Say("""{"type":"__STREAM_END__","streamId":"s"}""");

        _actors.Time.Run(
            async () =>
            {
                await foreach (ReadOnlyMemory<byte> first in stream.ReadAllAsync())
                    break;
            },
            TimeSpan.FromSeconds(1));

        Assert.Equal(_link.Arrived, _link.Released);
    }

    [Fact]
    public void Fully_received_stream_that_is_not_read_is_aborted_too()
    {
        MeshStream stream = Begin();
        Chunk(0, [1, 2, 3]);
        Say("""{"type":"__STREAM_END__","streamId":"s"}""");

        _actors.Time.Advance(TimeSpan.FromSeconds(11));

        Assert.Equal(_link.Arrived, _link.Released);
        Assert.Contains("stream.patience", Assert.Throws<MeshException>(() => Read(stream)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Reader_that_aborts_notifies_the_sender_and_the_rest_is_dropped()
    {
        MeshStream stream = Begin();
        stream.Abort("enough");
        _actors.Time.RunUntilIdle();
        Chunk(0, [1, 2, 3]);

        Assert.Equal("enough", Assert.Single(Sent<StreamFrame.Abort>()).Reason);
        Assert.Equal(1, _actors.Drops(DropReason.UnknownStream));
        Assert.Equal(_link.Arrived, _link.Released);
    }

    [Fact]
    public async Task Closing_a_link_ends_its_streams_with_the_reason()
    {
        MeshStream stream = Begin();
        StreamTaken ours = Open();
        _link.Break("cable cut");
        _actors.Time.RunUntilIdle();

        Assert.Contains("cable cut", Assert.Throws<MeshException>(() => Read(stream)).Message, StringComparison.Ordinal);
        Assert.Contains("cable cut", await ours.Broken, StringComparison.Ordinal);
    }

    [Fact]
    public void Stream_is_sent_in_the_legacy_format()
    {
        StreamTaken ours = Open();
        Assert.IsType<ChunkTaken>(Tell(new SendChunk(ours.StreamId, 0, new byte[] { 1, 2, 3 })));
        Assert.IsType<ChunkTaken>(Tell(new EndStream(ours.StreamId, 1)));

        var init = Assert.Single(Sent<StreamFrame.Init>());
        Assert.Equal((ours.StreamId, 3L), (init.StreamId, init.TotalSize));
        Assert.Contains($$"""{"type":"__STREAM_CHUNK__","streamId":"{{ours.StreamId}}","chunkIndex":0,"size":3,"encoding":"binary"}""", _link.Texts);
        Assert.Equal([1, 2, 3], _link.Sent.Single(frame => frame.IsBinary).Payload.ToArray());
        Assert.Equal(1, Assert.Single(Sent<StreamFrame.End>()).TotalChunks);
    }

    [Fact]
    public void Chunk_waits_while_half_of_the_send_limit_is_used_and_other_frames_pass()
    {
        StreamTaken ours = Open();
        _link.SendLimit = 100_000;
        _link.PendingBytes = 50_000;
        Tests.Probe asker = _actors.NewProbe();
        _actors.Tell(_peer, new SendChunk(ours.StreamId, 0, new byte[10]), asker);
        _actors.Tell(_peer, new SendFrame(Encoding.UTF8.GetBytes("{}")));
        _actors.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Empty(asker.Messages);
        Assert.Equal("{}", _link.Texts[^1]);

        _link.PendingBytes = 0;
        _actors.Time.Advance(TimeSpan.FromSeconds(1));

        asker.Only<ChunkTaken>();
    }

    [Fact]
    public async Task Refusal_by_the_receiver_fails_the_outgoing_stream_and_its_queued_chunks()
    {
        StreamTaken ours = Open();
        _link.PendingBytes = long.MaxValue;
        Tests.Probe asker = _actors.NewProbe();
        _actors.Tell(_peer, new SendChunk(ours.StreamId, 0, new byte[10]), asker);
        Say(Encoding.UTF8.GetString(new StreamFrame.Abort(ours.StreamId, "too much").Encode()));
        _actors.Time.Advance(TimeSpan.FromSeconds(1));

        asker.Only<StreamBroken>();
        Assert.Contains("too much", await ours.Broken, StringComparison.Ordinal);
    }

    [Fact]
    public void Outgoing_stream_beyond_the_limit_is_refused()
    {
        Open();

        Assert.Equal(MeshErrors.Busy, Assert.IsType<MeshProtocol.Refused>(Tell(NewStream)).Code);
    }

    [Fact]
    public void Binary_message_is_not_started_without_room_for_header_and_payload()
    {
        _link.SendLimit = 1000;
        _link.PendingBytes = 800;

        Assert.Equal(SendOutcome.Full, Assert.IsType<BinaryTaken>(Tell(new SendBinary(new byte[200]))).Outcome);
        Assert.Empty(_link.Texts);
        Assert.Null(_link.Closed);
    }

    [Fact]
    public void Binary_message_above_the_size_limit_of_the_remote_is_refused()
    {
        _link.MaxFrameBytes = 100;

        Assert.Equal(MeshErrors.TooLarge, Assert.IsType<MeshProtocol.Refused>(Tell(new SendBinary(new byte[200]))).Code);
    }

    [Theory]
    [InlineData("""{"type":"signaling","data":{"type":"renegotiation-offer","data":{"type":"offer","sdp":"v=0\r\nmedia"}},"fromPeerId":"0100000000000000000000000000000000000000","timestamp":1}""")]
    [InlineData("""{"type":"renegotiation-offer","data":{"type":"offer","sdp":"v=0\r\nmedia"}}""")]
    public void Renegotiation_is_answered_in_the_same_envelope(string offer)
    {
        Say(offer);
        (string sdp, Action<string> answered) = Assert.Single(_link.Renegotiations);
        Assert.Equal("v=0\r\nmedia", sdp);
        answered("v=0\r\ninactive");
        _actors.Time.RunUntilIdle();

        Assert.Contains(
            """{"type":"signaling","data":{"type":"renegotiation-answer","data":{"type":"answer","sdp":"v=0\r\ninactive"},"timestamp":""",
            _link.Texts[^1], StringComparison.Ordinal);
        Assert.Contains($"\"fromPeerId\":\"{_actors.Self}\"", _link.Texts[^1], StringComparison.Ordinal);
    }

    private static OpenStream NewStream { get; } = new((id, now) => new(id, "binary", now) { TotalSize = 3 });

    private StreamTaken Open() => Assert.IsType<StreamTaken>(Tell(NewStream));

    private object Tell(ICommand command)
    {
        Tests.Probe asker = _actors.NewProbe();
        _actors.Tell(_peer, command, asker);
        return Assert.Single(asker.Messages);
    }

    private MeshStream Begin(string metadata = """{"streamId":"s"}""")
    {
        Say($$"""{"type":"__STREAM_INIT__","streamId":"s","metadata":{{metadata}}}""");
        return _network.Only<StreamHeard>().Stream;
    }

    private void Chunk(int index, byte[] bytes)
    {
        Say(Encoding.UTF8.GetString(new StreamFrame.Chunk("s", index, bytes.Length).Encode()));
        _link.Deliver(bytes, isBinary: true);
        _actors.Time.RunUntilIdle();
    }

    private void Say(string text)
    {
        _link.Deliver(text);
        _actors.Time.RunUntilIdle();
    }

    private IEnumerable<T> Sent<T>() where T : StreamFrame => _link.Streams.OfType<T>();

    private byte[] Read(MeshStream stream)
    {
        using MemoryStream all = new();
        _actors.Time.Run(() => stream.CopyToAsync(all), TimeSpan.Zero);
        return all.ToArray();
    }
}
