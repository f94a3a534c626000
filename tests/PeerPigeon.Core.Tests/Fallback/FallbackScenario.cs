using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests.Fallback;

/// <summary>Runs one peer's fallback policy over time and records its effects. Time advances in steps, like the supervisor's timer.</summary>
internal sealed class FallbackScenario(FallbackRules? rules = null, Random? random = null)
{
    public static readonly MonotonicTime Start = MonotonicTime.Start;

    private readonly Random _random = random ?? new Median();
    private MonotonicTime? _deadline;

    public FallbackRules Rules { get; } = rules ?? new();

    public FallbackState State { get; private set; } = FallbackState.Start(Start);

    public MonotonicTime Now { get; private set; } = Start;

    public FallbackHealth Health { get; set; } = new(
        IsKnown: true, HomePeers: 1, ReturnPeers: 1, MayFallBack: true, HasHomeLink: true, HasGlobalLink: false);

    public List<(MonotonicTime At, FallbackEffect Effect)> Effects { get; } = [];

    public IReadOnlyList<string> Names => [.. Effects.Select(entry => entry.Effect.GetType().Name)];

    /// <summary>A home network with no other peers.</summary>
    public static FallbackHealth Alone { get; } = new(IsKnown: true, 0, 0, MayFallBack: true, HasHomeLink: false, HasGlobalLink: false);

    public FallbackScenario Then(FallbackHealth health)
    {
        Health = health;
        return Decide();
    }

    /// <summary>Advances time, and evaluates the policy at each deadline that it requests.</summary>
    public FallbackScenario Wait(double seconds)
    {
        MonotonicTime end = Now + TimeSpan.FromSeconds(seconds);
        while (_deadline <= end)
        {
            Now = _deadline.Value;
            Decide();
        }

        Now = end;
        return Decide();
    }

    private FallbackScenario Decide()
    {
        (State, ImmutableArray<FallbackEffect> effects, _deadline) = FallbackPolicy.Evaluate(State, Health, Rules, _random, Now);
        Effects.AddRange(effects.Select(effect => (Now, effect)));
        return this;
    }

    /// <summary>No jitter.</summary>
    private sealed class Median : Random
    {
        public override double NextDouble() => 0.5;
    }
}
