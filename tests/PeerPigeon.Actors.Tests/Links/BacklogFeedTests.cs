using PeerPigeon.Actors.Links;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Tests;

public sealed class BacklogFeedTests
{
    private static readonly MonotonicTime Start = MonotonicTime.Start;

    [Fact]
    public void Link_keeps_fetching_if_its_report_crossed_the_answer_that_unblocked_it()
    {
        Listener router = new();
        BacklogFeed feed = new(VirtualActors.Peer(1), router);
        feed.OnWaiting(sent: 0, Start);
        feed.OnDrained(queued: 0, window: 0);

        // The router finds its backlog empty, and then reads the second report, which makes it queue broadcasts again.
        feed.OnWaiting(sent: 0, Start + TimeSpan.FromSeconds(1));
        feed.OnFetched(isBlocked: false);
        feed.OnDrained(queued: 0, window: 0);

        Assert.Equal(
            [typeof(LinkBlocked), typeof(FetchBacklog), typeof(LinkBlocked), typeof(FetchBacklog)],
            router.Messages.Select(message => message.GetType()));
        feed.OnFetched(isBlocked: false);
        Assert.False(feed.IsBlocked);
    }
}
