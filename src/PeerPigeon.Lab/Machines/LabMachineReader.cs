using System.Collections.Immutable;
using PeerPigeon.Lab.Routers;

namespace PeerPigeon.Lab.Machines;

/// <summary>Reads the machines of a lab file.</summary>
internal static class LabMachineReader
{
    /// <param name="root">The <c>lab</c> object.</param>
    /// <param name="names">Resolves names to processes. The machines' names are added to it.</param>
    /// <param name="peers">All peers.</param>
    /// <param name="processes">All hubs and peers: each runs on one machine.</param>
    /// <param name="routers">All routers. If there are any, each machine is behind one.</param>
    public static ImmutableArray<LabMachine> Read(
        LabFileSection root, NameResolver names, IEnumerable<string> peers, IEnumerable<string> processes, ImmutableArray<LabRouter> routers)
    {
        ImmutableArray<LabMachine> machines = [
            .. root.Objects("machines").Select((machine, index) => Read(index + 1, machine.Name, machine.Fields, names, peers, routers))];
        if (machines.IsEmpty)
            return routers.IsEmpty ? machines : throw root.Fault("routers", "need machines behind them; describe those in lab.machines");
        if (machines.Length > LabMachines.Max)
            throw root.Fault("machines", $"defines {machines.Length} machines; there must be at most {LabMachines.Max}");
        foreach (string process in processes)
        {
            string[] on = [.. machines.Where(machine => machine.Runs.Contains(process)).Select(machine => machine.Name)];
            if (on.Length != 1)
            {
                throw root.Fault(
                    "machines", on.Length == 0 ? $"do not run {process}; add it to 'runs' of one machine" : $"run {process} twice, on {on[0]} and {on[1]}");
            }

        }

        return machines;
    }

    private static LabMachine Read(
        int number, string name, LabFileSection fields, NameResolver names, IEnumerable<string> peers, ImmutableArray<LabRouter> routers)
    {
        fields.RejectUnknown(["runs", .. LineReader.Fields, "behind"]);
        ImmutableArray<string> runs = [
            .. names.Read(fields, "runs").SelectMany(one => one == LabPlan.AllPeers ? peers : [one]).Distinct(StringComparer.Ordinal)];
        names.Machine(name, runs, fields);
        NetworkImpairment line = LineReader.Read(fields, NetworkImpairment.None);
        LabRouter? router = fields.Has("behind") || !routers.IsEmpty ? LabRouterReader.Named(fields, "behind", routers) : null;
        return new(number, name, runs, line, router);
    }
}
