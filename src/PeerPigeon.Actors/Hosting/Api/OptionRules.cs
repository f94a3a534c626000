using System.ComponentModel.DataAnnotations;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Hosting;

/// <summary>The ranges of the options, and the combinations that contradict each other.</summary>
internal static class OptionRules
{
    /// <inheritdoc cref="MeshOptions.Validate" />
    public static void Validate(PeerOptions options)
    {
        MeshOptions annotated = options.ToMeshOptions();
        Validator.ValidateObject(annotated, new ValidationContext(annotated), validateAllProperties: true);
        EffectiveMeshOptions.Of(options, PeerPreferences.Empty);
        if (annotated.MinPeers > annotated.MaxPeers)
            throw new ValidationException($"MinPeers ({annotated.MinPeers}) must be at most MaxPeers ({annotated.MaxPeers})");
        if (options.NodeType is { } type && !Enum.IsDefined(type))
            throw new ValidationException($"NodeType ({type}) must be Member, Server or Leaf");
        if (options.PeerId is not null && !PeerId.TryParse(options.PeerId, out _))
            throw new ValidationException($"PeerId: '{options.PeerId}' must be {PeerId.TextLength} hexadecimal characters");
        if (options.StatePath is not null && UserPath.ValidateDirectory(options.StatePath) is { } badPath)
            throw new ValidationException($"StatePath {badPath}, or omit it");
        if (options.Name is not null && Labels.ValidateName(options.Name) is { } badName)
            throw new ValidationException($"Name: {badName}");
        if (Labels.ValidateTags([.. options.Tags]) is { } badTags)
            throw new ValidationException($"Tags: {badTags}");
        if (options.Buckets is not null && BucketSettings.Validate(options.Buckets) is { } badBuckets)
            throw new ValidationException($"Buckets: {badBuckets}");
        if (options.PeerId is not null && (options.Name is not null || options.Tags.Count > 0))
            throw new ValidationException("Name and Tags are signed, and a peer with an explicit PeerId has no key; omit PeerId");
        if (!string.IsNullOrWhiteSpace(options.Invitation))
            ValidateInvitation(options);
        if (options.HasSharedStatePath)
            ValidateSharedStatePath(options);
        if (options.NetworkSecret is { Length: 0 })
            throw new ValidationException("NetworkSecret is empty; omit it, or give the members of the network a secret that cannot be guessed");
        if (options.LanDiscovery == true && LanSettings.Validate(options) is { } badLan)
            throw new ValidationException($"LanDiscovery: {badLan}");
        if (options.HubToken is not null && options.HubTokenProvider is not null)
            throw new ValidationException("HubToken and HubTokenProvider cannot be used together; use only one");
        if (options.HubToken is not null && (options.HubToken.Length == 0 || options.HubToken.Any(static c => c is <= ' ' or >= '\x7f')))
            throw new ValidationException("HubToken is empty, or contains white space or non-ASCII characters; give the hub's token as it is");
    }

    private static void ValidateInvitation(PeerOptions options)
    {
        if (!Invitation.TryParse(options.Invitation!, out _, out string? error))
            throw new ValidationException($"Invitation: {error}");
        if (options.StatePath is null || options.PeerId is not null)
            throw new ValidationException("Invitation: it admits one identity key, which has to be kept; set StatePath, and omit PeerId");
        if (options.IsTemporary == true)
            throw new ValidationException("IsTemporary: an invited member stays in the roster until an admin removes it; omit IsTemporary");
    }

    private static void ValidateSharedStatePath(PeerOptions options)
    {
        if (options.PeerId is not null)
            throw new ValidationException("ShareStatePath: replicas cannot have the same PeerId; omit PeerId");
        if (options.IsManaged || options.RequireManagedNetwork)
        {
            throw new ValidationException(
                "ShareStatePath: each member of a managed network needs its own invitation; omit ShareStatePath, and give each its own StatePath");
        }

        if (options.Name is not null && Labels.ValidateName(SharedStatePath.NameOf(options.Name, SharedStatePath.MaxReplicas)) is not null)
        {
            throw new ValidationException(
                $"Name: '{options.Name}' leaves no room for the number that ShareStatePath appends; use at most 59 characters");
        }
    }
}
