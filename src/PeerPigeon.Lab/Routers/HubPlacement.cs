using System.Collections.Immutable;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Lab.Routers;

/// <summary>Checks that each hub has a port of its own on its machine, and an address that every machine can connect to.</summary>
internal sealed class HubPlacement(ImmutableArray<LabHub> hubs, ImmutableArray<LabMachine> machines)
{
    /// <summary>The hubs that run on a machine.</summary>
    public IEnumerable<LabHub> On(LabMachine machine) => hubs.Where(hub => machine.Runs.Contains(hub.Name));

    public void Check(LabFileSection root)
    {
        foreach ((LabMachine machine, (_, LabFileSection fields)) in machines.Zip(root.Objects("machines")))
        {
            if (On(machine).GroupBy(hub => LabHubs.PortOf(hub, hubs, machine)).FirstOrDefault(port => port.Count() > 1) is { } shared)
            {
                throw fields.Fault(
                    $"runs {string.Join(" and ", shared.Select(hub => hub.Name))} on port {shared.Key}; give each hub its own machine or port");
            }

            if (machine.Router is not { } router)
                continue;
            if (router.Kind != RouterKind.Public && On(machine).FirstOrDefault() is { } hub)
                throw fields.Fault("behind", $"'{router.Name}' blocks connections to {hub.Name}; put the hub behind a router with kind = public");
            CheckReachable(router, fields, "behind");
        }
    }

    /// <summary>Refuses a router, named by the field <paramref name="name"/>, that shares no address family with one of the hubs.</summary>
    public void CheckReachable(LabRouter router, LabFileSection fields, string name)
    {
        if (machines.FirstOrDefault(host => On(host).Any() && (host.Router!.Families & router.Families) == IpFamilies.None) is { } host)
        {
            throw fields.Fault(
                name,
                $"'{router.Name}' has {router.FamilyNames}, and {On(host).First().Name} has {host.Router!.FamilyNames}; "
                + $"set ip = both for {host.Router.Name}");
        }
    }
}
