using PeerPigeon.Actors.Links;
using PeerPigeon.Core;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

public sealed class LinkOutputTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly LinkBench _bench = new("link { leave-timeout = 5 s }");

    private LinkOutput Output => _bench.Output;

    private FakeLink Link => _bench.Link;

    [Fact]
    public void Link_is_closed_when_the_payload_of_a_binary_header_does_not_fit()
    {
        Link.Room = 1;

        Assert.Equal(SendOutcome.Closed, Output.SendBinary("{}"u8.ToArray(), new byte[3]));

        Assert.Contains("between a binary header and its frame", Link.Closed, StringComparison.Ordinal);
    }

    [Fact]
    public void A_binary_frame_does_not_overtake_frames_that_wait()
    {
        Link.Room = 0;
        Send("1");
        Link.Room = int.MaxValue;

        Assert.Equal(SendOutcome.Full, Output.SendBinary("{}"u8.ToArray(), new byte[3]));
        Assert.Empty(Link.Sent);
    }

    [Fact]
    public void Control_frames_overtake_messages_and_messages_overtake_streams()
    {
        Link.Room = 0;
        Output.Writable += () => Output.SendChunk("chunk"u8.ToArray(), new byte[3]);
        Output.SendChunk("chunk"u8.ToArray(), new byte[3]);
        Output.SendBroadcast("broadcast"u8.ToArray());
        Output.Send("control"u8.ToArray(), isControl: true);

        Link.Room = int.MaxValue;
        _bench.Clock.Advance(_bench.Mesh.Settings.Link.DrainInterval);

        Assert.Equal(["control", "broadcast", "chunk"], Link.Texts);
    }

    [Fact]
    public void Frame_above_the_size_limit_of_the_link_is_dropped_and_counted()
    {
        Link.MaxFrameBytes = 2;

        Assert.False(Send("123"));
        Assert.Equal(1, _bench.Mesh.Counters.Drops(DropReason.FrameTooLarge));
    }

    [Fact]
    public void Waiting_file_does_not_hold_up_the_other_flows_of_a_closing_link()
    {
        Link.Room = 0;
        Output.SendChunk("chunk"u8.ToArray(), new byte[3]);
        Output.SendBulk(new byte[2000]);
        Output.Leave();
        Link.Room = int.MaxValue;

        _bench.Clock.Advance(_bench.Mesh.Settings.Link.DrainInterval);

        Assert.Single(Link.Texts, text => text.Length == 2000);
        Assert.Single(_bench.Ends);
    }

    [Fact]
    public void Graceful_close_waits_for_queued_frames()
    {
        Link.Room = 0;
        Send("1");
        Output.Leave();
        Assert.Empty(_bench.Ends);
        Link.Room = int.MaxValue;

        _bench.Clock.Advance(_bench.Mesh.Settings.Link.DrainInterval);

        Assert.Equal(["1"], Link.Texts);
        Assert.Equal(new(LinkReasons.LeftNetwork, OnPurpose: true), Assert.Single(_bench.Ends));
    }

    [Fact]
    public void Blocked_link_is_closed_when_the_leave_timeout_expires()
    {
        Link.Room = 0;
        Send("1");
        Output.Leave();

        _bench.Clock.Advance(Timeout - TimeSpan.FromTicks(1));
        Assert.Empty(_bench.Ends);
        _bench.Clock.Advance(TimeSpan.FromTicks(1));

        Assert.Single(_bench.Ends);
    }

    [Fact]
    public void Link_that_replaces_a_closing_one_is_closed_instead()
    {
        Link.Room = 0;
        Send("1");
        Output.Leave();
        Output.OnLinkEnded(isReplaced: true);
        _bench.Open();

        _bench.Clock.Advance(Timeout);

        Assert.Single(_bench.Ends);
    }

    private bool Send(string text) => Output.Send(System.Text.Encoding.UTF8.GetBytes(text), isControl: false);
}
