using System.ComponentModel.DataAnnotations;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// The network, fallback mode and hub that a mesh starts with. Each comes from the options, else the state directory, else the default.
/// </summary>
internal sealed record EffectiveMeshOptions(NetworkName Network, bool AllowGlobalFallback, Uri? Hub)
{
    /// <exception cref="ValidationException">An option is invalid.</exception>
    public static EffectiveMeshOptions Of(PeerOptions options, PeerPreferences saved)
    {
        if (!NetworkName.TryParse(options.NetworkNameOrDefault, out NetworkName network, out string? error))
            throw new ValidationException($"NetworkName: {error}");
        if (network == NetworkName.HubMesh)
            throw new ValidationException($"NetworkName: '{network}' is reserved for hubs; choose another");
        if (options.SignalingUrl is { } url && !PeerPreferences.IsHub(url))
            throw new ValidationException($"SignalingUrl: {PeerPreferences.DescribeInvalidHub(url)}");
        if (options.SignalingUrls.FirstOrDefault(other => !PeerPreferences.IsHub(other)) is { } unusable)
            throw new ValidationException($"SignalingUrls: {PeerPreferences.DescribeInvalidHub(unusable)}");
        if (options.NetworkName is null && saved.Networks is [var last, ..])
            network = last.Name;

        Uri? hub = options.Hubs.FirstOrDefault() ?? saved.Hubs.FirstOrDefault();
        bool allowsUnlessPrivate = saved.AllowGlobalFallback ?? options.RoomNetworkName is null;
        bool allowsByDefault = options.NetworkKey is null && allowsUnlessPrivate;
        bool allowsFallback = options.AllowGlobalFallback ?? allowsByDefault;
        if (options.NetworkKey is not null)
            network = KeyOf(options).NameOf(network);
        return new EffectiveMeshOptions(network, allowsFallback, hub);
    }

    /// <summary>The options with the saved hub ahead of the failover hubs, if <see cref="PeerOptions.AddsToSavedHubs"/> asks for that.</summary>
    public static PeerOptions WithSavedHub(PeerOptions options, PeerPreferences saved)
    {
        bool addsFailoverHubs = options is { AddsToSavedHubs: true, SignalingUrl: null, SignalingUrls.Count: > 0 };
        return addsFailoverHubs && saved.Hubs is [var hub, ..] ? options with { SignalingUrl = hub } : options;
    }

    /// <summary>The options with the environment's default hub, if they name no hub.</summary>
    public static PeerOptions WithDefaultHub(PeerOptions options, Uri? hub) =>
        hub is not null && options.Hubs.IsEmpty ? options with { SignalingUrl = hub } : options;

    /// <summary>The key of the private network.</summary>
    /// <exception cref="ValidationException">The options are not valid for a private network.</exception>
    public static NetworkKey KeyOf(PeerOptions options)
    {
        if (!NetworkKey.TryParse(options.NetworkKey, out NetworkKey? key, out string? error))
            throw new ValidationException($"NetworkKey: {error}");
        if (options.NetworkName is null || NetworkName.Parse(options.NetworkNameOrDefault).IsGlobal)
            throw new ValidationException("NetworkKey: the network 'global' is public; give the private network a name of its own in NetworkName");
        if (options.PeerId is not null)
        {
            throw new ValidationException(
                "NetworkKey: members of a private network must prove their ids, and an explicit id has no key; omit PeerId");
        }

        return key;
    }
}
