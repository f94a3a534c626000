using System.Collections.Immutable;

namespace PeerPigeon.Core;

/// <summary>The settings of peer scoring.</summary>
internal sealed record ScoringRules
{
    /// <summary>Whether scoring is enabled.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>The penalties for a native peer, indexed by <see cref="Misbehaviour"/>.</summary>
    public ImmutableArray<double> Costs { get; init; } = [5, 10, 20, 0.2];

    /// <summary>The penalties for other peers: lower or zero for violations that a correct legacy peer can commit.</summary>
    public ImmutableArray<double> CostsElsewhere { get; init; } = [1, 10, 0, 0];

    /// <summary>The reward for a frame that a neighbour delivered first, and the cap on accumulated rewards.</summary>
    public double Credit { get; init; } = 0.05;

    /// <inheritdoc cref="Credit" />
    public double CreditCap { get; init; } = 10;

    /// <summary>The half-life of a score, positive or negative.</summary>
    public TimeSpan HalfLife { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The negative score below which a neighbour's gossip is ignored.</summary>
    public double NoGossip { get; init; } = -20;

    /// <summary>The score below which the link is closed; less than <see cref="NoGossip"/>. The lowest possible score is twice this.</summary>
    public double Close { get; init; } = -50;

    /// <summary>How long such a peer is banned; doubles each time, up to <see cref="RefuseCap"/>.</summary>
    public TimeSpan RefuseFor { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Longest time of refusal.</summary>
    public TimeSpan RefuseCap { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The maximum number of scores kept; the least recently updated is evicted first.</summary>
    public int Remembered { get; init; } = 1024;
}
