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

    /// <summary>Copies the options that were set. The target shares no collection with the source.</summary>
    public static void Apply(MeshOptions given, MeshOptions target)
    {
        ApplyHubs(given, target);
        if (given.GivenNetworkName is { } network)
            target.NetworkName = network;
        target.WasNetworkNameNull |= given.WasNetworkNameNull;
        target.TakeChoicesOf(given);
        target.SetSecrets(given.NetworkKey, given.NetworkSecret, given.Invitation);
        target.NullSecrets = target.NullSecrets.Union(given.NullSecrets);
        target.RequireManagedNetwork |= given.RequireManagedNetwork;
        target.Unlisted = given.Unlisted ?? target.Unlisted;
        target.LanDiscovery = given.LanDiscovery ?? target.LanDiscovery;
        target.PeerId = given.PeerId ?? target.PeerId;
        target.StatePath = given.StatePath ?? target.StatePath;
        target.ShareStatePath = given.ShareStatePath ?? target.ShareStatePath;
        target.Name = given.Name ?? target.Name;
        target.Serializer = given.Serializer ?? target.Serializer;
        target.EnableDetailedErrors = given.EnableDetailedErrors ?? target.EnableDetailedErrors;
        target.NodeType = given.NodeType ?? target.NodeType;
        target.IsTemporary |= given.IsTemporary;
        target.Buckets = given.Buckets?.ToArray() ?? target.Buckets;
        target.RoomNetworkName = given.RoomNetworkName ?? target.RoomNetworkName;
        target.NetworkPin = given.NetworkPin;
        target.IsRoom = true;
        foreach ((string key, string value) in given.Tags)
            target.Tags[key] = value;
    }

    /// <summary>For a room outside a managed network: uses its name, unless the options choose the network.</summary>
    /// <exception cref="ValidationException">The room's name is needed, and no network can have it.</exception>
    public static void ChooseNetwork(MeshOptions options)
    {
        if (options is not { RoomNetworkName: { } name, GivenNetworkName: null })
            return;
        if (!NetworkName.TryParse(name, out NetworkName network, out string? error))
            throw CannotNameNetwork(name, error);
        if (string.IsNullOrWhiteSpace(name))
            throw CannotNameNetwork(name, "it has only white space");
        if (network == NetworkName.HubMesh)
            throw CannotNameNetwork(name, "it is reserved for hubs");
        if (network.IsGlobal)
            throw CannotNameNetwork(name, "it selects the public network");

        options.NetworkName = name;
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

    private static void ApplyHubs(MeshOptions given, MeshOptions target)
    {
        // The token of the default hubs must not go to another one.
        bool namesOtherHub = !target.Hubs.IsEmpty && given.Hubs.Except(target.Hubs).Any();
        bool hasToken = given.HubToken is not null || given.HubTokenProvider is not null;
        if (namesOtherHub || hasToken)
        {
            target.HubToken = given.HubToken;
            target.HubTokenProvider = given.HubTokenProvider;
        }

        if (given.Hubs.IsEmpty)
            return;
        target.SignalingUrl = given.SignalingUrl;
        target.SignalingUrls = [.. given.SignalingUrls];
    }
}
