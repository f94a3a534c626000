using System.Text;

namespace PeerPigeon.Hub.Tests;

/// <summary>Floods in virtual time. The effect on other clients is measured in the steps that the hub takes before it serves them.</summary>
public sealed class FloodSpecs
{
    private const int Sessions = 25, Allowed = 200, Read = 32;
    private const string Flooding = "198.51.100.7", Limits =
        "introductions.top-up = 0, limits { messages-per-second = 100, message-burst = 100, messages-per-address = 200 }, bans { flood-time = 10s, duration = 1m }";

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);

    [Fact]
    public void Flood_from_one_address_is_cut_off_and_does_not_slow_the_signals_of_others()
    {
        using VirtualHub hub = new(Limits);
        (VirtualClient one, VirtualClient two) = Others(hub);
        long calm = StepsOfOffer(hub, one, two);
        Flooder[] flood = [.. Enumerable.Range(100, Sessions).Select(i => new Flooder(hub.Connect(HubClient.Name(i), Flooding)))];

        List<long> steps = [];
        DateTimeOffset start = hub.Time.Now;
        while (flood.Any(session => session.Client.Closed is null))
        {
            Assert.True(hub.Time.Now - start < TimeSpan.FromSeconds(30), "nobody ends the flood");
            steps.Add(StepsOfOffer(hub, one, two, flood));
            hub.Time.Advance(Moment);
        }

        // It got the allowance of one address, plus the messages already read.
        Assert.InRange(flood.Sum(session => session.Sent), 1, (Allowed * (10 + (hub.Time.Now - start).TotalSeconds)) + (Sessions * Read));
        Assert.Equal(calm, steps.Order().ElementAt(steps.Count / 2));
        Assert.Contains(hub.Gate.Bans, ban => ban is { Address: Flooding, PeerId: null });

        // It keeps trying to connect, which costs the hub's actors nothing.
        long before = hub.Time.Steps;
        VirtualClient[] again = [.. Enumerable.Range(500, 1_000).Select(i => hub.Connect(HubClient.Name(i), Flooding))];
        Assert.Equal(before, hub.Time.Steps);
        Assert.All(again, client => Assert.StartsWith("banned until 20", client.Closed?.Reason, StringComparison.Ordinal));
        Assert.Equal(1_000, hub.Gate.Counters.Of(Refusal.Banned));
        Assert.Equal(calm, StepsOfOffer(hub, one, two));

        hub.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Single(hub.Connect(HubClient.Name(100), Flooding).Of("connected"));
    }

    [Fact]
    public void Flooding_id_is_banned_only_at_its_address_and_other_ids_there_are_not()
    {
        using VirtualHub hub = new(Limits);
        VirtualClient neighbour = hub.Join(HubClient.Name(2), "den", address: Flooding);
        Flooder flood = new(hub.Connect(HubClient.Name(1), Flooding));
        while (flood.Client.Closed is null)
        {
            flood.Pump();
            hub.Time.Advance(Moment);
            Assert.True(flood.Sent < 10_000, "nobody ends the flood");
        }

        Assert.Equal((1008, "Sends too fast for too long"), flood.Client.Closed);
        Assert.Equal(1, hub.Gate.Counters.Of(Refusal.Flood));
        Assert.Equal(1008, hub.Connect(HubClient.Name(1), Flooding).Closed?.Code);
        Assert.Null(neighbour.Closed);
        Assert.Single(hub.Connect(HubClient.Name(1), "192.0.2.9").Of("connected"));
    }

    [Fact]
    public void Burst_is_throttled_without_loss()
    {
        using VirtualHub hub = new(Limits);
        Flooder rush = new(hub.Connect(HubClient.Name(1), Flooding));
        while (rush.Sent < 900)      // eight seconds' worth beyond the burst
        {
            rush.Pump();
            hub.Time.Advance(Moment);
        }

        hub.Time.Advance(TimeSpan.FromSeconds(5));
        rush.Pump();
        hub.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Null(rush.Client.Closed);
        Assert.Equal(rush.Sent, rush.Client.Of("pong").Count());
    }

    [Fact]
    public void Flood_is_throttled_indefinitely_when_automatic_bans_are_off()
    {
        using VirtualHub hub = new($"{Limits}, bans.automatic = off");
        Flooder flood = new(hub.Connect(HubClient.Name(1), Flooding));
        for (var i = 0; i < 300; i++)
        {
            flood.Pump();
            hub.Time.Advance(Moment);
        }

        Assert.Null(flood.Client.Closed);
        Assert.Empty(hub.Gate.Bans);
        Assert.InRange(flood.Sent, 2_900, 3_300);
    }

    private static (VirtualClient One, VirtualClient Two) Others(VirtualHub hub) =>
        (hub.Join(HubClient.Name(1), "den", address: "192.0.2.1"), hub.Join(HubClient.Name(2), "den", address: "192.0.2.2"));

    /// <summary>The number of hub steps from an offer to its delivery, after a flood has used up its allowance.</summary>
    private static long StepsOfOffer(VirtualHub hub, VirtualClient from, VirtualClient to, params Flooder[] flood)
    {
        foreach (Flooder session in flood)
            session.Pump();
        int frames = to.Frames.Count;
        long start = hub.Time.Steps;
        Task said = from.Session.OnMessageAsync(
            Encoding.UTF8.GetBytes(
                $$"""{"type":"offer","data":{"type":"offer","sdp":"v=0"},"networkName":"den","targetPeerId":"{{to.Id}}"}"""),
            isBinary: false).AsTask();
        while (to.Frames.Count == frames)
            Assert.Equal(1, hub.Time.RunUntilIdle(maxSteps: 1));
        long steps = hub.Time.Steps - start;
        hub.Time.RunUntilIdle();
        Assert.True(said.IsCompleted);
        return steps;
    }
}
