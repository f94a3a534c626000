using System.Text;

namespace PeerPigeon.Hub.Tests;

/// <summary>Batched messages have the same effect as messages that arrive one by one.</summary>
public sealed class BatchedMessagesSpecs
{
    private const string Ping = """{"type":"ping"}""";

    [Fact]
    public void Signals_around_an_announce_each_stay_in_their_network()
    {
        using VirtualHub hub = new();
        VirtualClient old = hub.Join(HubClient.Name(1), "den"), next = hub.Join(HubClient.Name(2), "garden");
        VirtualClient mover = hub.Join(HubClient.Name(3), "den");

        SendBatch(
            hub, mover, Offer(old, "a"), Offer(next, "too early"), Offer(old, "b"),
            $$"""{"type":"announce","data":{"peerId":"{{mover.Id}}"},"networkName":"garden"}""", Offer(old, "too late"), Offer(next, "c"));

        Assert.Equal(["a", "b"], Offers(old));
        Assert.Equal(["c"], Offers(next));
        Assert.Equal(2, hub.Gate.Counters.Of(Refusal.UnknownTarget));
    }

    [Fact]
    public void A_goodbye_comes_after_the_signals_before_it()
    {
        using VirtualHub hub = new();
        VirtualClient friend = hub.Join(HubClient.Name(1), "den"), leaver = hub.Join(HubClient.Name(2), "den");
        friend.Frames.Clear();

        SendBatch(hub, leaver, Offer(friend, "a"), "not JSON", Offer(friend, "b"), """{"type":"goodbye"}""", Offer(friend, "too late"));

        Assert.Equal(["a", "b"], Offers(friend));
        Assert.Contains("\"goodbye\"", friend.Frames[2], StringComparison.Ordinal);
        Assert.Equal((1, 1), (hub.Gate.Counters.Of(Refusal.Malformed), hub.Gate.Counters.Of(Refusal.NotAnnounced)));
    }

    [Fact]
    public void Each_message_of_a_batch_counts_against_the_rate_limit()
    {
        using VirtualHub hub = new("limits { messages-per-second = 1, message-burst = 20 }");
        VirtualClient client = hub.Connect(HubClient.Name(1));
        var session = (HubSession)client.Session;

        SendBatch(hub, client, [.. Enumerable.Repeat(Ping, 30)]);

        Assert.Equal(30, client.Of("pong").Count());
        hub.Time.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal(0, session.RemainingCapacity);
        hub.Time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(hub.Gate.Settings.Limits.InboundMessages, session.RemainingCapacity);
    }

    [Fact]
    public void Flooding_session_is_closed_once_and_its_remaining_messages_are_not_read()
    {
        using VirtualHub hub = new("limits { messages-per-second = 1, message-burst = 20 }, bans.flood-time = 10s");
        VirtualClient client = hub.Connect(HubClient.Name(1));
        string[] refusedAnnounces = [.. Enumerable.Repeat($$$"""{"type":"announce","data":{"peerId":"{{{HubClient.Name(2)}}}"}}""", 5)];
        SendBatch(hub, client, refusedAnnounces);
        hub.Time.Advance(TimeSpan.FromSeconds(11));

        SendBatch(hub, client, refusedAnnounces);

        Assert.Equal((1008, "Sends too fast for too long"), client.Closed);
        Assert.Equal(1, hub.Gate.Counters.Of(Refusal.Flood));
        Assert.Equal(refusedAnnounces.Length + 1, hub.Gate.Counters.Of(Refusal.ForgedId));
    }

    private static void SendBatch(VirtualHub hub, VirtualClient client, params string[] messages)
    {
        ((HubSession)client.Session).OnMessages([.. messages.Select(Encoding.UTF8.GetBytes)]);
        hub.Time.RunUntilIdle();
    }

    private static string Offer(VirtualClient target, string sdp) =>
        $$"""{"type":"offer","data":{"type":"offer","sdp":"{{sdp}}"},"targetPeerId":"{{target.Id}}"}""";

    private static IEnumerable<string?> Offers(VirtualClient client) => client.Of("offer").Select(offer => (string?)offer["data"]!["sdp"]);
}
