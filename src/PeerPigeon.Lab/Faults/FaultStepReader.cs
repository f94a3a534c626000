using System.Collections.Immutable;
using PeerPigeon.TestKit;

namespace PeerPigeon.Lab.Faults;

/// <summary>Reads a <c>faults</c> step, and draws its schedule.</summary>
/// <param name="lab">Everything in the lab.</param>
/// <param name="seed">Replaces the seed of every step; null to use those in the file.</param>
internal sealed class FaultStepReader(FaultTargets lab, int? seed)
{
    private const int DefaultCount = 8, MaxCount = 1000;
    private static readonly TimeSpan DefaultDuration = TimeSpan.FromMinutes(1), MinDuration = TimeSpan.FromSeconds(2);
    private static readonly FaultKinds[] SingleKinds = FaultDraws.Split(FaultKinds.All);

    /// <param name="on">The peers that the faults may hit.</param>
    public LabStep.InjectFaults Read(string text, LabFileSection fields, ImmutableArray<string> on)
    {
        FaultTargets targets = lab with { Peers = [.. lab.AllPeers.Where(peer => on.Contains(peer.Name) || on.Contains(LabPlan.AllPeers))] };
        FaultKinds kinds = fields.Texts("faults").Aggregate(FaultKinds.None, (all, name) => all | ReadKinds(name, fields, targets));
        TimeSpan duration = fields.Time("for", DefaultDuration, MinDuration, TimeSpan.FromHours(1));
        int count = fields.Number("count", DefaultCount, 1, MaxCount);
        int ownSeed = fields.Number("seed", 1, 0, int.MaxValue);
        int usedSeed = seed ?? ownSeed;
        return new(text, usedSeed, duration, new LabFaultSchedule(targets, (ulong)usedSeed, duration).Draw(kinds, count));
    }

    // The names are those of FaultKinds. A lab file may also write SlowLine as slow-line.
    private static FaultKinds ReadKinds(string name, LabFileSection fields, FaultTargets targets)
    {
        string plain = name.Replace("-", "", StringComparison.Ordinal);
        if (plain.Equals(nameof(FaultKinds.All), StringComparison.OrdinalIgnoreCase))
            return SingleKinds.Where(kind => targets.FindObstacle(kind) is null).Aggregate((all, kind) => all | kind);
        FaultKinds named = Array.Find(SingleKinds, kind => plain.Equals($"{kind}", StringComparison.OrdinalIgnoreCase));
        if (named == FaultKinds.None)
            throw fields.UnknownValue("faults", name, [.. SingleKinds.Except([FaultKinds.ClockJump]).Select(kind => $"{kind}"), "All"]);
        return targets.FindObstacle(named) is { } obstacle ? throw fields.Fault("faults", $"has {named}, which {obstacle}") : named;
    }
}
