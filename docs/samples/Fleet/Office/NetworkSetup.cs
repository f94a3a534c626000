using PeerPigeon.Actors;

namespace Fleet;

/// <summary>Completes a new network, whose first member is only an admin, and which has no policy yet.</summary>
internal sealed class NetworkSetup(IPeerPigeonMesh mesh) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        MeshRoster roster = mesh.Roster;
        await roster.WaitUntilAdmittedAsync(stoppingToken);
        if (!roster.Roles.Contains("admin"))
            return;
        if (!roster.Roles.Contains("office"))
            await roster.SetRolesAsync(mesh.PeerId, [.. roster.Roles, "office"], stoppingToken);
        if (roster.GetSnapshot().Policy is null)
        {
            string policy = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "policy.json"), stoppingToken);
            await roster.SetPolicyAsync(policy, stoppingToken);
        }
    }
}
