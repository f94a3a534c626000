using static PeerPigeon.Core.Tests.Fallback.FallbackScenario;

namespace PeerPigeon.Core.Tests.Fallback;

public sealed class FallbackPolicyTests
{
    private static FallbackHealth Global => Alone with { HasGlobalLink = true };

    private static FallbackHealth Company => Global with { HomePeers = 1, ReturnPeers = 1 };

    [Fact]
    public void Peer_without_home_peers_falls_back_exactly_after_the_delay()
    {
        FallbackScenario scenario = new FallbackScenario().Wait(1).Then(Alone).Wait(9.9);
        Assert.Equal(FallbackPhase.Thin, scenario.State.Phase);
        Assert.Empty(scenario.Effects);

        scenario.Wait(0.2);

        Assert.Equal(FallbackPhase.Fallback, scenario.State.Phase);
        Assert.Equal(["EnterGlobal"], scenario.Names);
        Assert.False(scenario.State.IsInGlobal);
    }

    [Fact]
    public void Active_network_switches_at_the_first_global_link() => Assert.Equal(
        ["EnterGlobal", "ActivateGlobal"], new FallbackScenario().Wait(1).Then(Alone).Wait(11).Then(Global).Names);

    [Fact]
    public void Without_a_link_in_global_a_peer_switches_when_the_drain_ends()
    {
        FallbackScenario scenario = new FallbackScenario().Wait(1).Then(Alone).Wait(24);
        Assert.False(scenario.State.IsInGlobal);

        scenario.Wait(2);

        Assert.True(scenario.State.IsInGlobal);
        Assert.Equal(TimeSpan.FromSeconds(15), scenario.Effects[1].At - scenario.Effects[0].At);
    }

    [Fact]
    public void Home_peer_arriving_before_the_switch_cancels_the_fallback()
    {
        FallbackScenario scenario = new FallbackScenario().Wait(1).Then(Alone).Wait(11).Then(Alone with { HomePeers = 1, ReturnPeers = 1 });

        Assert.Equal(FallbackPhase.Home, scenario.State.Phase);
        Assert.Equal(["EnterGlobal", "EnterHome", "ActivateHome"], scenario.Names);
        Assert.False(scenario.State.IsInGlobal);
    }

    [Fact]
    public void Return_requires_enough_home_peers_for_the_whole_dwell_time()
    {
        FallbackScenario scenario = new FallbackScenario().Wait(1).Then(Alone).Wait(11).Then(Global).Wait(60).Then(Company).Wait(4.9);
        Assert.Equal(FallbackPhase.Returning, scenario.State.Phase);
        Assert.DoesNotContain("EnterHome", scenario.Names);

        scenario.Wait(0.4).Then(Company with { HasHomeLink = true });

        Assert.Equal(FallbackPhase.Home, scenario.State.Phase);
        Assert.Equal(["EnterGlobal", "ActivateGlobal", "EnterHome", "ActivateHome"], scenario.Names);
    }

    [Fact]
    public void Brief_visit_does_not_trigger_return_from_fallback()
    {
        FallbackScenario scenario = new FallbackScenario().Wait(1).Then(Alone).Wait(11).Then(Global).Wait(60).Then(Company).Wait(4).Then(Global)
            .Wait(100);

        Assert.Equal(FallbackPhase.Fallback, scenario.State.Phase);
        Assert.DoesNotContain("EnterHome", scenario.Names);
    }

    [Fact]
    public void Peer_goes_back_to_global_when_home_empties_during_the_return()
    {
        FallbackScenario scenario = new FallbackScenario().Wait(1).Then(Alone).Wait(11).Then(Global).Wait(60).Then(Company).Wait(6).Then(Global);

        Assert.Equal(FallbackPhase.Fallback, scenario.State.Phase);
        Assert.Equal(["EnterGlobal", "ActivateGlobal", "EnterHome", "EnterGlobal"], scenario.Names);
        Assert.True(scenario.State.IsInGlobal);
    }

    [Fact]
    public void Unknown_home_is_not_treated_as_empty_and_pauses_the_delay()
    {
        FallbackScenario scenario = new FallbackScenario().Wait(1).Then(Alone).Wait(5).Then(Alone with { IsKnown = false }).Wait(3600);
        Assert.Equal(FallbackPhase.Thin, scenario.State.Phase);

        scenario.Then(Alone).Wait(4.5);
        Assert.Empty(scenario.Effects);

        scenario.Wait(1);
        Assert.Equal(["EnterGlobal"], scenario.Names);
    }

    [Fact]
    public void Peer_stays_at_home_when_home_becomes_unknown() =>
        Assert.Equal(FallbackPhase.Home, new FallbackScenario().Wait(1).Then(Alone with { IsKnown = false }).Wait(3600).State.Phase);

    [Fact]
    public void Strict_peer_never_falls_back()
    {
        FallbackScenario scenario = new FallbackScenario().Wait(1).Then(Alone with { MayFallBack = false }).Wait(86_400);

        Assert.Equal(FallbackPhase.Thin, scenario.State.Phase);
        Assert.Empty(scenario.Effects);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Disallowing_ends_every_global_link_in_the_same_step(bool returning)
    {
        FallbackScenario scenario = new FallbackScenario().Wait(1).Then(Alone).Wait(11).Then(Global).Wait(1);
        if (returning)
            scenario.Then(Company).Wait(1);

        scenario.Then(scenario.Health with { MayFallBack = false });

        Assert.Equal((FallbackPhase.Thin, false, null), (scenario.State.Phase, scenario.State.IsInGlobal, scenario.State.FlipBy));
        Assert.Equal("EndGlobal", scenario.Names[^1]);
        Assert.Equal(scenario.Now, scenario.Effects[^1].At);
    }

    [Fact]
    public void Each_departure_doubles_the_next_delay_up_to_the_maximum()
    {
        FallbackScenario scenario = new FallbackScenario().Wait(1);
        List<double> delays = [];
        for (var i = 0; i < 7; i++)
        {
            scenario.Then(Alone).Wait(400);
            delays.Add(scenario.State.Delay.TotalSeconds);
            scenario.Then(Global).Wait(1).Then(Company).Wait(6).Then(Company with { HasHomeLink = true }).Wait(1);
            Assert.Equal(FallbackPhase.Home, scenario.State.Phase);
        }

        Assert.Equal([10, 20, 40, 80, 160, 300, 300], delays);
    }

    [Fact]
    public void Departure_count_decays_by_one_per_flap_window()
    {
        FallbackScenario scenario = new FallbackScenario().Wait(1).Then(Alone).Wait(11).Then(Global).Wait(1).Then(Company).Wait(6).Then(Company with
        {
            HasHomeLink = true
        });

        scenario.Wait(15 * 60).Then(Alone).Wait(1);

        Assert.Equal(10, scenario.State.Delay.TotalSeconds);
    }

    [Fact]
    public void Without_a_window_departures_are_not_remembered()
    {
        FallbackScenario scenario = new FallbackScenario(new() { FlapWindow = TimeSpan.Zero }).Wait(1);
        for (var i = 0; i < 5; i++)
        {
            scenario.Then(Alone).Wait(11).Then(Global).Wait(1).Then(Company).Wait(6).Then(Company with { HasHomeLink = true }).Wait(1);
            Assert.Equal(10, scenario.State.Delay.TotalSeconds);
        }
    }

    [Theory]
    [InlineData(0.0, 8.0), InlineData(0.999999, 12.0)]
    public void Jitter_changes_the_delay_by_at_most_a_fifth(double draw, double seconds)
    {
        FallbackScenario scenario = new FallbackScenario(random: new Fixed(draw)).Wait(1).Then(Alone).Wait(1);

        Assert.Equal(seconds, scenario.State.Delay.TotalSeconds, 3);
    }

    [Theory]
    [InlineData(2, 1, 10, 300, 900, "return-threshold (1) must be at least threshold (2)")]
    [InlineData(1, 1, 400, 300, 900, "max-delay")]
    [InlineData(1, 1, 10, 300, 305, "flap-window")]
    [InlineData(1, 1, 10, 300, 0, null)]
    [InlineData(1, 2, 10, 300, 900, null)]
    public void Conflicting_settings_are_reported(int threshold, int back, int delay, int most, int window, string? named)
    {
        var rules = new FallbackRules
        {
            Threshold = threshold,
            ReturnThreshold = back,
            Delay = TimeSpan.FromSeconds(delay),
            MaxDelay = TimeSpan.FromSeconds(most),
            FlapWindow = TimeSpan.FromSeconds(window),
        };

        if (named is null)
            Assert.Null(rules.Contradiction);
        else
            Assert.Contains(named, rules.Contradiction, StringComparison.Ordinal);
    }

    private sealed class Fixed(double draw) : Random
    {
        public override double NextDouble() => draw;
    }
}
