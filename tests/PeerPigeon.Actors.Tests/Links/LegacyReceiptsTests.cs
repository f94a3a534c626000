using PeerPigeon.Actors.Legacy;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class LegacyReceiptsTests
{
    private readonly LinkBench _bench = new("link.queue-bytes = 1 KiB");
    private readonly LegacyReceipts _receipts;

    public LegacyReceiptsTests() => _receipts = new(_bench.Mesh, _bench.Remote, _bench.Output, _bench.Router, _bench.Clock);

    [Fact]
    public void Answer_confirms_only_its_own_message_and_not_older_ones()
    {
        FrameId older = Send("older"), newer = Send("newer");

        Assert.True(_receipts.TryTake(Answer(newer)));
        Assert.False(_receipts.TryTake(Answer(older)));
        Assert.Equal(newer, _bench.Router.Only<NetworkRouterProtocol.MessageReceived>().Message);
    }

    [Fact]
    public void Answer_confirms_nothing_after_earlier_frames_were_dropped()
    {
        _bench.Link.Room = 0;
        FrameId message = Send("first");
        for (var i = 0; i < 3; i++)
            _bench.Output.Send(new byte[600], isControl: false);

        Assert.False(_receipts.TryTake(Answer(message)));
    }

    [Fact]
    public void Native_peer_is_sent_only_the_message()
    {
        _bench.Remote.MarkNative();
        Send("message");

        Assert.Single(_bench.Link.Sent);
    }

    private FrameId Send(string name)
    {
        FrameId message = FrameId.FromText(name);
        _receipts.Send("{}"u8.ToArray(), message);
        return message;
    }

    private static DhtMessage.Response Answer(FrameId message) => new(message.ToString(), Found: null);
}
