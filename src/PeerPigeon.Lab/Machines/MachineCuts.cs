namespace PeerPigeon.Lab.Machines;

/// <summary>The packets that a cut drops, seen from the machines that it names.</summary>
[Flags]
internal enum CutDirections
{
    None = 0,
    Outgoing = 1,
    Incoming = 2,
    Both = Outgoing | Incoming,
}

/// <summary>A cut between two sets of machines.</summary>
/// <param name="Machines">The machines that are cut off, and that the report paints.</param>
/// <param name="From">The other side.</param>
internal sealed record MachineCut(IReadOnlyList<string> Machines, IReadOnlyList<string> From, CutDirections Directions)
{
    /// <summary>The number of the fault that it belongs to; 0 for a step's. Cuts with different numbers do not heal each other.</summary>
    public int Fault { get; init; }
}

/// <summary>The table of the cuts that are in force.</summary>
/// <param name="machines">The names of all machines, in the order of the lab file.</param>
internal sealed class MachineCuts(IReadOnlyList<string> machines)
{
    private readonly HashSet<Block> _blocks = [];

    public void Add(MachineCut cut) => _blocks.UnionWith(BlocksOf(cut));

    /// <summary>Restores traffic, whichever side its cut has named.</summary>
    public void Heal(MachineCut cut)
    {
        HashSet<(string, string)> healed = [.. BlocksOf(cut).Select(block => (block.Sender, block.Receiver))];
        _blocks.RemoveWhere(block => block.Fault == cut.Fault && healed.Contains((block.Sender, block.Receiver)));
    }

    /// <summary>Whether the packets from one machine to another are dropped.</summary>
    public bool Drops(string sender, string receiver) => Has(sender, receiver, named: sender) || Has(sender, receiver, named: receiver);

    /// <summary>Lists the other sides of the cuts that name this machine; empty if there are none.</summary>
    public string Describe(string machine) => string.Join(", ", machines.Select(other => Describe(machine, other)).OfType<string>());

    private static IEnumerable<Block> BlocksOf(MachineCut cut)
    {
        foreach (string named in cut.Machines)
        {
            foreach (string other in cut.From.Where(other => other != named))
            {
                if (cut.Directions.HasFlag(CutDirections.Outgoing))
                    yield return new(named, other, named, cut.Fault);
                if (cut.Directions.HasFlag(CutDirections.Incoming))
                    yield return new(other, named, named, cut.Fault);
            }
        }
    }

    private string? Describe(string machine, string other) => (Has(machine, other, named: machine), Has(other, machine, named: machine)) switch
    {
        (true, true) => other,
        (true, false) => $"{other} (outgoing)",
        (false, true) => $"{other} (incoming)",
        _ => null,
    };

    private bool Has(string sender, string receiver, string named) =>
        _blocks.Any(block => block.Sender == sender && block.Receiver == receiver && block.Named == named);

    private sealed record Block(string Sender, string Receiver, string Named, int Fault);
}
