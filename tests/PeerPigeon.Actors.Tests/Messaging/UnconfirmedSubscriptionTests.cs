using Akka.Event;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Members that <c>WaitUntilKnownAsync</c> cannot ask. The small views stand for a large network.</summary>
public abstract class UnconfirmedSubscriptionTests(ulong seed)
    : MessagingSpec("akka.loglevel = WARNING\npeerpigeon.members { ring = 4, sample = 1 }", seed)
{
    [Fact, Trait("Category", "Long")]
    public void Unlisted_publisher_that_learns_of_a_subscription_late_still_replays()
    {
        Listener log = new();
        World.System.EventStream.Subscribe(log, typeof(Warning));
        TestPeer subscriber = Add("subscriber");
        TestPeer[] nameless =
            [.. Enumerable.Range(0, 16).Select(_ => World.AddPeer(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback) = ("fleet", false)))];
        Pass(120);
        var listed = ((PeerPigeonMesh)subscriber.Mesh).View.Overlay.MembersOf(subscriber.Mesh.OriginalNetworkName)!.Members;
        TestPeer publisher = nameless.First(peer => !listed.Any(member => member.Id.SameBytes(peer.Id)));

        // The announcement waits behind a large broadcast on a slow line.
        World.Links.LimitBandwidth(publisher.Id, 10_000, 10_000);
        World.Run(() => subscriber.Mesh.SendMessageAsync(new string('x', 250_000)));
        Pass(1);
        List<TopicMessage<int>> rows = Subscribe<int>(subscriber, "rows");
        World.Run(() => subscriber.Mesh.WaitUntilKnownAsync());
        Publish(publisher, "rows", 1, 2, 3);
        double waited = SecondsOf(() => World.WaitUntil(() => rows.Count == 3, TimeSpan.FromMinutes(5)));

        Assert.InRange(waited, 15, 300);
        Assert.Single(log.Messages, line => $"{line}".Contains("are listed here", StringComparison.Ordinal));
    }

    public sealed class UsualEstimate() : UnconfirmedSubscriptionTests(seed: 52);

    /// <summary>The subscriber estimates no more members than it lists.</summary>
    public sealed class LowEstimate() : UnconfirmedSubscriptionTests(seed: 59);
}
