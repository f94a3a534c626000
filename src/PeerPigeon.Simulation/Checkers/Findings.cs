using System.Collections.Immutable;

namespace PeerPigeon.Simulation;

/// <summary>A violation of an invariant.</summary>
/// <param name="Checker">The name of the invariant.</param>
/// <param name="Detail">A human-readable description.</param>
public sealed record Violation(string Checker, string Detail);

/// <summary>Collects the violations of one run, without duplicates and up to a limit.</summary>
internal sealed class Findings(SimulatedWorld world)
{
    /// <summary>The maximum number of violations that are kept.</summary>
    public const int MaxViolations = 50;

    private readonly HashSet<string> _known = new(StringComparer.Ordinal);

    public ImmutableArray<(Violation Violation, DateTimeOffset At)>.Builder All { get; } =
        ImmutableArray.CreateBuilder<(Violation Violation, DateTimeOffset At)>();

    /// <summary>The last trace lines before the first violation.</summary>
    public ImmutableArray<string> Before { get; private set; } = [];

    /// <param name="checker">The name of the invariant.</param>
    /// <param name="detail">A human-readable description.</param>
    public void Add(string checker, string key, string detail)
    {
        if (All.Count >= MaxViolations || !_known.Add($"{checker} {key}"))
            return;
        if (All.Count == 0)
            Before = [.. world.Trace.Last];
        All.Add((new(checker, detail), world.Now));
    }
}

/// <summary>Base class of observers that check an invariant during a run. Violations are reported under the name of the derived class.</summary>
internal abstract class Checker(SimulatedWorld world, Findings findings) : WorldObserver
{
    protected SimulatedWorld World => world;

    protected DateTimeOffset Now => world.Now;

    protected void Report(string key, string detail) => findings.Add(GetType().Name, key, detail);
}
