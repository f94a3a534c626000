using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Reports calls that address a role outside a managed network. They reach nobody, and often mean a lost state directory.</summary>
internal static class UnmanagedRoles
{
    public static Diagnosis Explain(string role) => new(
        $"no member has the role '{role}', because this peer is not in a managed network",
        "restore its state directory and set RequireManagedNetwork, or address members by name or tag");

    /// <summary>Raises a problem if a call has a role, and the peer has no roster. Any thread may call it.</summary>
    public static void Check(MeshContext? mesh, string? role)
    {
        if (role is not null && mesh is { Ports.Managed: null })
            mesh.Monitor?.Tell(new MonitorProtocol.RoleUnmanaged(role), ActorRefs.NoSender);
    }
}
