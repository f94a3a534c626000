using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab.Programs;

namespace PeerPigeon.Lab.Managed;

/// <summary>
/// Creates a managed network and its invitations in the first admin's state directory, before any process starts. The admin's program therefore
/// needs no administrative interface.
/// </summary>
internal static class NetworkFounder
{
    // An invitation outlasts the longest possible lab.
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(365);

    /// <exception cref="CliException">The policy or a role is invalid.</exception>
    public static async Task CreateAsync(LabNetwork network, LabPlan plan, PeerEnvironments environments, CancellationToken stop)
    {
        // The invitations name no hub, because its URL depends on the member's machine. Each member is given its own.
        string state = environments.StatePathOf(network.Admin.Name);
        MeshRoster.CreateNetwork(new() { StatePath = state, NetworkName = network.Name.Value, Name = network.Admin.Name, LanDiscovery = true });

        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddPeerPigeon(mesh =>
        {
            mesh.StatePath = state;
            mesh.RequireManagedNetwork = true;
            mesh.AutoConnect = false;
            mesh.LanDiscovery = false;
        });
        using IHost host = builder.Build();
        await host.StartAsync(stop);
        string subject = "the policy";
        try
        {
            MeshRoster roster = host.Services.GetRequiredService<IPeerPigeonMesh>().Roster;
            if (network.Policy is not null)
                await roster.SetPolicyAsync(network.Policy, stop);
            foreach (LabPeer peer in plan.Peers.Where(peer => peer.Network == network.Name))
            {
                subject = $"the roles of {peer.Name}";
                if (peer.Name != network.Admin.Name)
                    environments.Invitations[peer.Name] = await roster.InviteAsync(peer.Name, peer.Roles, Lifetime, replace: false, stop);
                else if (peer.Roles.Count > 0)
                    await roster.SetRolesAsync(To.Parse(peer.Name), ["admin", .. peer.Roles], stop);
            }
        }
        catch (MeshException refused)
        {
            throw network.Fields.Fault($"cannot be created with {subject}: {refused.Message}");
        }
        finally
        {
            await host.StopAsync(CancellationToken.None);
        }
    }
}
