using System.Collections.Immutable;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Lab.Routers;

/// <summary>Reads the steps <c>move</c> and <c>renumber</c>.</summary>
internal sealed class RouterStepReader(HubPlacement hubs, ImmutableArray<LabMachine> machines, ImmutableArray<LabRouter> routers)
{
    public LabStep.Move Move(string text, LabFileSection fields)
    {
        if (routers.IsEmpty)
            throw fields.Fault("move", "needs routers; describe them in lab.routers");
        LabMachine machine = fields.Choice("move", [.. machines.Select(machine => (machine.Name, machine))]);
        LabRouter router = LabRouterReader.Named(fields, "to", routers);
        if (hubs.On(machine).FirstOrDefault() is { } hub)
            throw fields.Fault("move", $"'{machine.Name}' runs {hub.Name}, whose address must not change; move a machine without a hub");
        hubs.CheckReachable(router, fields, "to");
        return new(text, machine, router);
    }

    public LabStep.Renumber Renumber(string text, LabFileSection fields)
    {
        LabRouter router = LabRouterReader.Named(fields, "renumber", routers);
        return router.Kind != RouterKind.Public && router.Has(IpFamilies.IPv4) ? new(text, router) : throw fields.Fault(
            "renumber",
            $"'{router.Name}' ({router.KindName}, {router.FamilyNames}) has no NAT; name a router that is not public and has ip = 4 or both");
    }
}
