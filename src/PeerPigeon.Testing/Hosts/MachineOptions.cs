using Microsoft.Extensions.Options;
using PeerPigeon.Actors;

namespace PeerPigeon.TestKit;

/// <summary>Applies a machine's disk and managed network to a program that sets its options in code, and so ignores the configuration.</summary>
internal sealed class MachineOptions(string disk, string? statePath, string? invitation, bool requiresManaged) : IPostConfigureOptions<MeshOptions>
{
    public void PostConfigure(string? name, MeshOptions options)
    {
        // Each machine has its own disk and its own name, so there is nothing to number.
        options.ShareStatePath = null;
        bool isDefault = string.IsNullOrEmpty(name);
        if (isDefault && !string.IsNullOrEmpty(invitation))
            options.Invitation = invitation;
        options.RequireManagedNetwork |= isDefault && requiresManaged;
        if (options.StatePath?.StartsWith(disk + Path.DirectorySeparatorChar, StringComparison.Ordinal) == true)
            return;

        // A path in the program's code would be shared by all machines, and may hold the state of a real peer.
        bool needsState = isDefault && (options.Invitation is not null || Directory.Exists(statePath));
        if (options.StatePath is not null || needsState)
            options.StatePath = isDefault && statePath is not null ? statePath : Path.Combine(disk, $"state-{Uri.EscapeDataString(name ?? "")}");
    }
}
