using System.Collections.Immutable;

namespace PeerPigeon.Lab.Machines;

/// <summary>What a fault does to a line. It never improves the line.</summary>
/// <param name="BitsPerSecond">The highest bandwidth; null for no limit.</param>
/// <param name="Loss">The lowest share of lost packets.</param>
internal sealed record LineLimit(long? BitsPerSecond, double Loss)
{
    public NetworkImpairment Apply(NetworkImpairment line) =>
        line with { BitsPerSecond = new[] { line.BitsPerSecond, BitsPerSecond }.Min(), Loss = Math.Max(line.Loss, Loss) };
}

/// <summary>The current line of each machine: the one that the lab file has set, under the limits of the faults that are in force.</summary>
/// <param name="apply">Changes the line of a machine.</param>
internal sealed class MachineLines(ImmutableArray<LabMachine> machines, Action<string, NetworkImpairment> apply, LabEventLog eventLog)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, NetworkImpairment> _changed = new(StringComparer.Ordinal);
    private readonly List<(string Machine, LineLimit Limit)> _limits = [];

    /// <summary>Changes the line of a machine in <see cref="LabPlan.ChangingLines"/>.</summary>
    public void Change(string machine, NetworkImpairment line) => Update(machine, () => _changed[machine] = line);

    public void AddLimit(string machine, LineLimit limit) => Update(machine, () => _limits.Add((machine, limit)));

    public void RemoveLimit(string machine, LineLimit limit) => Update(machine, () => _limits.Remove((machine, limit)));

    private void Update(string machine, Action change)
    {
        lock (_gate)
        {
            change();
            NetworkImpairment atStart = machines.First(other => other.Name == machine).Impairment;
            NetworkImpairment line = _changed.GetValueOrDefault(machine, atStart);
            foreach ((_, LineLimit limit) in _limits.Where(entry => entry.Machine == machine))
                line = limit.Apply(line);
            apply(machine, line);
            LabEventKind kind = line == atStart ? LabEventKind.LineRestored : LabEventKind.LineChanged;
            eventLog.Add(machine, kind, line.IsNone ? "no limits" : $"{line}");
        }
    }
}
