using Newtonsoft.Json.Linq;
using PeerPigeon.Hocon;
using PeerPigeon.Lab;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Lab;

public class DeliveryTrackerTests
{
    private static readonly NetworkName Gaming = NetworkName.Parse("gaming");

    [Fact]
    public void Duplicate_delivery_is_a_violation_unless_the_peer_restarted()
    {
        DeliveryTracker tracker = TrackerWith("hello", "gaming");
        Deliver(tracker.CreateHandler("ada"), "hello", "gaming");
        Deliver(tracker.CreateHandler("ada"), "hello", "gaming");
        Assert.Empty(tracker.Violations());

        Action<JObject> handler = tracker.CreateHandler("bob");
        Deliver(handler, "hello", "gaming");
        Deliver(handler, "hello", "gaming");

        Assert.Equal(["bob received 'hello' from ada more than once"], tracker.Violations());
        Assert.Equal((1, 4), tracker.Totals);
    }

    [Theory]
    [InlineData("gaming", "gaming", "bob", false, null)]
    [InlineData("global", "global", "bob", false, null)]        // both fell back
    [InlineData("gaming", "global", "bob", false, "was sent in gaming, and bob received it in global")]
    [InlineData("gaming", "global", "bob", true, null)]         // it was carried over with its sender
    [InlineData("gaming", "gaming", "worker", true, "reached worker (home network work) in gaming")]
    [InlineData("global", "global", "worker", false, "reached worker (home network work) in global")]      // it is strict
    public void Delivery_in_the_wrong_network_is_a_violation(
        string sent, string received, string by, bool carriesOver, string? violation)
    {
        DeliveryTracker tracker = TrackerWith("hello", sent, carriesOver);
        Deliver(tracker.CreateHandler(by), "hello", received);

        if (violation is null)
            Assert.Empty(tracker.Violations());
        else
            Assert.Contains(violation, Assert.Single(tracker.Violations()), StringComparison.Ordinal);
    }

    [Fact]
    public void Message_counts_once_for_several_receivers_and_unknown_messages_are_ignored()
    {
        DeliveryTracker tracker = TrackerWith("hello", "gaming");
        tracker.Begin("lost", "ada");
        Deliver(tracker.CreateHandler("bob"), "hello", "gaming");
        Deliver(tracker.CreateHandler("ada"), "hello", "gaming");
        Deliver(tracker.CreateHandler("bob"), "who is this?", "elsewhere");

        Assert.Equal(1, tracker.Received(["hello", "lost"], "ada", "bob"));
        Assert.Equal(0, tracker.Received(["hello", "lost"], "worker"));
        Assert.Empty(tracker.Violations());
    }

    private static DeliveryTracker TrackerWith(string text, string network, bool carriesOver = false)
    {
        LabPeer ada = new("ada", Gaming, IsStrict: false, 3, "direct", KeepsState: false);
        DeliveryTracker tracker = new(new(
            "lab", "", HoconValue.Parse($"peerpigeon.fallback.carry-over = {(carriesOver ? "on" : "off")}"),
            [ada, ada with { Name = "bob" }, ada with { Name = "worker", Network = NetworkName.Parse("work"), IsStrict = true }], []));
        tracker.Begin(text, "ada");
        tracker.Accept(text, network);
        return tracker;
    }

    private static void Deliver(Action<JObject> handler, string text, string network) => handler(new() { ["content"] = text, ["networkName"] = network });
}
