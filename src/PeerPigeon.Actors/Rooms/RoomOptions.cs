using System.ComponentModel.DataAnnotations;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Rooms;

/// <summary>Combines the options that a room is opened with, and the defaults of its host.</summary>
internal static class RoomOptions
{
    private const int MaxFolderLetters = 64, HashDigits = 32;

    /// <summary>The options that were set, and the defaults for the others.</summary>
    public static PeerOptions Combine(PeerOptions given, PeerOptions defaults) => WithHubsOf(given, defaults) with
    {
        NetworkName = given.NetworkName ?? defaults.NetworkName,
        WasNetworkNameNull = given.WasNetworkNameNull || defaults.WasNetworkNameNull,
        AllowGlobalFallback = given.AllowGlobalFallback ?? defaults.AllowGlobalFallback,
        NetworkKey = given.NetworkKey ?? DefaultSecret(given, defaults.NetworkKey, nameof(given.NetworkKey)),
        NetworkSecret = given.NetworkSecret ?? DefaultSecret(given, defaults.NetworkSecret, nameof(given.NetworkSecret)),
        Invitation = given.Invitation ?? defaults.Invitation,
        Unlisted = given.Unlisted ?? defaults.Unlisted,
        LanDiscovery = given.LanDiscovery ?? defaults.LanDiscovery,
        AutoConnect = given.AutoConnect ?? defaults.AutoConnect,
        PeerId = given.PeerId ?? defaults.PeerId,
        StatePath = given.StatePath ?? defaults.StatePath,
        ShareStatePath = given.ShareStatePath ?? defaults.ShareStatePath,
        Name = given.Name ?? defaults.Name,
        Serializer = given.Serializer ?? defaults.Serializer,
        EnableDetailedErrors = given.EnableDetailedErrors ?? defaults.EnableDetailedErrors,
        NodeType = given.NodeType ?? defaults.NodeType,
        Buckets = given.Buckets ?? defaults.Buckets,
        MaxPeers = given.MaxPeers ?? defaults.MaxPeers,
        MinPeers = given.MinPeers ?? defaults.MinPeers,
        RoomNetworkName = given.RoomNetworkName ?? defaults.RoomNetworkName,
        NullSecrets = defaults.NullSecrets.Union(given.NullSecrets),
        Tags = defaults.Tags.SetItems(given.Tags),
        RequireManagedNetwork = given.RequireManagedNetwork || defaults.RequireManagedNetwork,
        IsTemporary = given.IsTemporary ?? defaults.IsTemporary,
        NetworkPin = given.NetworkPin,
        IsRoom = true,
    };

    /// <summary>For a room outside a managed network: uses its name, unless the options choose the network.</summary>
    /// <exception cref="ValidationException">The room's name is needed, and no network can have it.</exception>
    public static PeerOptions WithNetwork(PeerOptions options)
    {
        if (options is not { RoomNetworkName: { } name, NetworkName: null })
            return options;
        if (!NetworkName.TryParse(name, out NetworkName network, out string? error))
            throw CannotNameNetwork(name, error);
        if (string.IsNullOrWhiteSpace(name))
            throw CannotNameNetwork(name, "it has only white space");
        if (network == NetworkName.HubMesh)
            throw CannotNameNetwork(name, "it is reserved for hubs");
        if (network.IsGlobal)
            throw CannotNameNetwork(name, "it selects the public network");

        return options with { NetworkName = name };
    }

    /// <summary>Reads the defaults of a room from a section that all rooms share.</summary>
    /// <exception cref="ValidationException">A value is invalid, or cannot apply to several rooms.</exception>
    public static void Bind(MeshConfiguration section, string room, MeshOptions options)
    {
        string network = options.NetworkName;
        section.Bind(options);
        options.NetworkName = network;
        if (options.PeerId is not null || !string.IsNullOrWhiteSpace(options.Invitation))
        {
            throw new ValidationException(
                "PeerId and Invitation belong to one peer, so rooms cannot share them; give WithPeerPigeonRooms a section without them, "
                + "and pass them to OpenAsync");
        }

        if (!string.IsNullOrWhiteSpace(options.StatePath))
            options.StatePath = Path.Combine(options.StatePath, "rooms", FolderOf(room));
    }

    /// <summary>A folder name that is valid on every file system, and distinct also where case is ignored. Stored state depends on it.</summary>
    public static string FolderOf(string room)
    {
        string letters = string.Concat(room.ToLowerInvariant().Where(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_').Take(MaxFolderLetters));
        if (letters == room)
            return $"room-{room}";
        string hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(room)));
        return $"room-{letters}.{hash[..HashDigits]}";
    }

    private static ValidationException CannotNameNetwork(string room, string reason) => new(
        $"the room '{room}' has no NetworkName, and its own name cannot be a network's: {reason}; set MeshOptions.NetworkName, or rename the room");

    // A tenant whose own secret is missing must not get one that other rooms share.
    private static string? DefaultSecret(PeerOptions given, string? secret, string option) =>
        given.NetworkKey is null && given.NullSecrets.Contains(option) ? null : secret;

    private static PeerOptions WithHubsOf(PeerOptions given, PeerOptions defaults)
    {
        // The token of the default hubs must not go to another one.
        bool namesOtherHub = !defaults.Hubs.IsEmpty && given.Hubs.Except(defaults.Hubs).Any();
        bool hasToken = given.HubToken is not null || given.HubTokenProvider is not null;
        PeerOptions token = namesOtherHub || hasToken ? given : defaults;
        PeerOptions hubs = given.Hubs.IsEmpty ? defaults : given;
        return defaults with
        {
            HubToken = token.HubToken,
            HubTokenProvider = token.HubTokenProvider,
            SignalingUrl = hubs.SignalingUrl,
            SignalingUrls = hubs.SignalingUrls,
        };
    }
}
