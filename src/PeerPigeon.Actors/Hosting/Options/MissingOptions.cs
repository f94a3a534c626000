using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Hosting;

/// <summary>Refuses a start at which a missing name, key or secret would lower the protection of a peer.</summary>
internal static class MissingOptions
{
    /// <summary>Keeps a peer from making the public network "global" its home by mistake.</summary>
    /// <param name="home">The network that the options and the saved preferences select.</param>
    /// <exception cref="InvalidDataException">The preferences are lost, and the options name no network.</exception>
    /// <exception cref="ValidationException">The options name no network, although they show that the public one is not meant.</exception>
    public static void RequireName(PeerOptions options, NetworkName home, IPreferenceStore? state)
    {
        if (options.NetworkName is not null || !home.IsGlobal)
            return;
        if (state is { HasLostPreferences: true })
        {
            throw new InvalidDataException(
                $"{PeerState.PreferencesFileName} in '{options.StatePath}' is damaged or missing, so this peer's network is unknown; "
                + "set NetworkName (to 'global' for the public network), or restore a backup");
        }

        string? reason = options switch
        {
            { WasNetworkNameNull: true } => "is null",
            { AllowGlobalFallback: false } => "is missing, although AllowGlobalFallback is false",
            { NetworkSecret: not null } => "is missing, although NetworkSecret is set",
            { Unlisted: true } => "is missing, although Unlisted is true",
            _ => null,
        };
        if (reason is not null)
        {
            throw new ValidationException(
                $"NetworkName {reason}, so this peer would join the public network 'global'; "
                + "name its network, or set it to 'global' if that is meant");
        }
    }

    /// <summary>A peer without a state directory has no other sign that its network was meant to be closed.</summary>
    /// <exception cref="ValidationException">Null was assigned to a secret, and nothing else gives the network that protection.</exception>
    public static void RequireAssignedSecrets(PeerOptions options, bool isManaged)
    {
        if (isManaged || options.NetworkKey is not null)
            return;
        ImmutableHashSet<string> missing =
            options.NetworkSecret is null ? options.NullSecrets : options.NullSecrets.Remove(nameof(options.NetworkSecret));
        if (missing.Order(StringComparer.Ordinal).FirstOrDefault() is { } option)
        {
            throw new ValidationException(
                $"{option} is null, so anyone who knows the name '{options.NetworkNameOrDefault}' could join the network; "
                + "supply the value, or leave the option unassigned if the network is meant to be open");
        }
    }

    /// <exception cref="ValidationException">The state directory has been used with a key or a secret that the options lack.</exception>
    public static void RequireProtection(PeerOptions options, PeerPreferences saved)
    {
        if (ProtectionOf(options) >= saved.Protection)
            return;
        string missing = saved.Protection == NetworkProtection.Key ? "NetworkKey (--network-key-file)" : "NetworkSecret (--network-secret-file)";
        throw new ValidationException(
            $"{missing} is missing, but the state directory '{options.StatePath}' has been used with one; "
            + "set it, or use a new state directory to join an open network");
    }

    /// <summary>Only the state directory says that a network is managed, so the options must be able to notice its loss.</summary>
    /// <exception cref="ValidationException">Without its directory, this member of a managed network would start in another network.</exception>
    public static void RequireManagedOption(PeerOptions options)
    {
        if (options.RequireManagedNetwork || !string.IsNullOrWhiteSpace(options.Invitation))
            return;
        throw new ValidationException(
            $"the state directory '{options.StatePath}' belongs to the managed network '{options.NetworkNameOrDefault}', and without that "
            + "directory these options would join an unmanaged one; set RequireManagedNetwork (--require-managed)");
    }

    public static NetworkProtection ProtectionOf(PeerOptions options) =>
        options.NetworkKey is not null ? NetworkProtection.Key
        : options.NetworkSecret is not null ? NetworkProtection.Secret
        : NetworkProtection.None;
}
