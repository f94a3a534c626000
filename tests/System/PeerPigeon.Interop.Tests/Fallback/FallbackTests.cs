using Newtonsoft.Json.Linq;
using Xunit.Abstractions;

namespace PeerPigeon.Interop.Tests;

/// <summary>
/// Real processes, on direct links and on WebRTC: two peers in "gaming" and two in "global". One peer in "gaming" is killed, so that the other falls
/// back, and is restarted, so that the other returns. The surviving peer sends a line every 100 ms throughout.
/// </summary>
[Collection(ProcessCollection.Name)]
public sealed class FallbackTests(OriginalHub original, ITestOutputHelper output) : IClassFixture<OriginalHub>
{
    /// <summary>The documented limit for the fallback and for the return, without a margin.</summary>
    private const int PromisedMilliseconds = 15_000;

    /// <summary>The fallback delay is 2 s here, less up to a fifth of jitter. No message that is sent earlier can reach global.</summary>
    private const int ShortestDelay = 1_600;

    /// <summary>How long after a kill the link to the killed process may still accept messages. The margin allows for a busy machine.</summary>
    private const int LostWithTheKilled = 3_000;

    [Theory]
    [InlineData("direct", false)]
    [InlineData("direct", true)]
    [InlineData("webrtc", false)]
    [InlineData("webrtc", true)]
    public async Task With_carry_over_no_message_is_lost_or_duplicated_or_sent_in_the_wrong_network(string link, bool onOriginalHub)
    {
        await using FallbackRun scenario = await FallbackRun.BeginAsync(onOriginalHub ? original.Address : null, link, carryOver: true);
        await scenario.PlayAsync();

        Assert.All(scenario.SentLines, line => Assert.Null(line.Error));
        AssertTimes(scenario);
        AssertRightNetworks(scenario);
        Assert.All(scenario.A.Events.Where(line => (string?)line["event"] == "peer-connected"), line => Assert.Equal(link, (string?)line["link"]));
        int lastBeforeTheKill = scenario.SentLines.FindLastIndex(line => FallbackRun.TimesReceived(scenario.KilledB, line) > 0);
        foreach ((int number, PeriodicSender.SentLine line) in scenario.SentLines.Index())
        {
            if (line.NetworkName == "global")
                Assert.True(
                    FallbackRun.TimesReceived(scenario.C, line) == 1 && FallbackRun.TimesReceived(scenario.D, line) == 1,
                    $"{line}: C {FallbackRun.TimesReceived(scenario.C, line)}, D {FallbackRun.TimesReceived(scenario.D, line)}");
            else if (line.SentAt > scenario.InGlobalAt)
                Assert.True(FallbackRun.TimesReceived(scenario.B, line) == 1, $"{line}: B heard it {FallbackRun.TimesReceived(scenario.B, line)} times");
            else if (number <= lastBeforeTheKill)
                Assert.True(
                    FallbackRun.TimesReceived(scenario.KilledB, line) == 1,
                    $"{line}: B heard it {FallbackRun.TimesReceived(scenario.KilledB, line)} times before it was killed");
            else
                Assert.True(line.SentAt < scenario.KilledAt + LostWithTheKilled, $"{line} went to nobody; the kill was at {scenario.KilledAt}");
        }
    }

    [Theory]
    [InlineData("direct", false)]
    [InlineData("direct", true)]
    [InlineData("webrtc", false)]
    [InlineData("webrtc", true)]
    public async Task Without_carry_over_global_receives_nothing_that_was_sent_in_gaming(string link, bool onOriginalHub)
    {
        await using FallbackRun scenario = await FallbackRun.BeginAsync(onOriginalHub ? original.Address : null, link, carryOver: false);
        await scenario.PlayAsync();

        AssertTimes(scenario);
        AssertRightNetworks(scenario);
        Assert.All(scenario.A.Events.Where(line => (string?)line["event"] == "peer-connected"), line => Assert.Equal(link, (string?)line["link"]));
        PeriodicSender.SentLine[] early = [.. scenario.SentLines.Where(line => line.SentAt < scenario.KilledAt + ShortestDelay)];
        Assert.NotEmpty(early);
        Assert.All(early, line => Assert.Equal((0, 0), (FallbackRun.TimesReceived(scenario.C, line), FallbackRun.TimesReceived(scenario.D, line))));
        Assert.All(
            scenario.SentLines.Where(line => line.NetworkName == "global"),
            line => Assert.Equal((1, 1), (FallbackRun.TimesReceived(scenario.C, line), FallbackRun.TimesReceived(scenario.D, line))));
    }

    private void AssertTimes(FallbackRun scenario)
    {
        output.WriteLine($"{scenario.InGlobalAt - scenario.KilledAt} ms to global, {scenario.HomeAgainAt - scenario.BackAt} ms home; "
            + string.Join(", ", scenario.SentLines.GroupBy(line => line.NetworkName ?? line.Error).Select(lines => $"{lines.Count()} lines {lines.Key}")));
        Assert.True(scenario.InGlobalAt - scenario.KilledAt < PromisedMilliseconds, $"{scenario.InGlobalAt - scenario.KilledAt} ms to global");
        Assert.True(scenario.HomeAgainAt - scenario.BackAt < PromisedMilliseconds, $"{scenario.HomeAgainAt - scenario.BackAt} ms home");
    }

    // Asserts that no peer receives a line twice, outside its own network, or from another network.
    private static void AssertRightNetworks(FallbackRun scenario)
    {
        Dictionary<string, PeriodicSender.SentLine> lines = scenario.SentLines.ToDictionary(line => line.Content);
        foreach ((PigeonProcess peer, string home) in ((PigeonProcess, string)[])[
            (scenario.KilledB, "gaming"), (scenario.B, "gaming"), (scenario.C, "global"), (scenario.D, "global")])
        {
            JObject[] received = [.. peer.Events.Where(line => (string?)line["event"] == "message" && lines.ContainsKey((string)line["content"]!))];
            Assert.Equal(received.Length, received.Select(message => (string?)message["content"]).Distinct().Count());
            Assert.All(received, message => Assert.Equal((string?)message["networkName"], lines[(string)message["content"]!].NetworkName));
            if (home == "global")
                Assert.All(received, message => Assert.Equal("global", (string?)message["networkName"]));
        }
    }
}
